package dev.cairn.http2;

import dev.cairn.memory.FillLevel;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryQueue;
import dev.cairn.memory.MemoryQueue.Kind;
import dev.cairn.memory.MemoryUse;
import io.grpc.Status;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The memory that the clients of a port make the server hold, in three accounts of a {@link MemoryPlan}: connections
 * with their streams, requests from their first byte to their response, and responses that wait for their clients.
 * {@link FairShares} divides each account, and long messages wait in its {@link MemoryQueue}. Thread-safe.
 */
public final class PortMemory {
    /** The status of a call that is refused for lack of room. */
    public static final Status NO_ROOM =
            Status.RESOURCE_EXHAUSTED.withDescription("too many requests are in progress at once; try again");

    /** The heap that an idle connection takes. */
    public static final int CONNECTION_BYTES = 5 << 10;

    /** The longest body that the default settings allow. */
    public static final int USUAL_BODY_BYTES = 4 << 20;

    /** A longer body counts this many times, for the copies that parsing makes. */
    public static final int LONG_BODY_COPIES = 3;

    private static final long LOG_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final Logger LOG = LoggerFactory.getLogger(PortMemory.class);

    final FairShares connections;
    final FairShares requests;
    final FairShares responses;
    private final OverloadListener listener;
    private final Map<OverloadListener.Loss, Long> loggedNanos = new ConcurrentHashMap<>();

    public PortMemory(MemoryPlan plan, OverloadListener listener) {
        this.listener = listener;
        connections = new FairShares(plan.account(MemoryUse.CONNECTIONS), () -> 0);
        // Tickets for decoding are not exempt, because a single one may take most of the account.
        MemoryAccount ofRequests = plan.account(MemoryUse.REQUESTS);
        requests = new FairShares(ofRequests, () -> ofRequests.queue().grantedBytes(Kind.MESSAGE));
        responses = new FairShares(plan.account(MemoryUse.RESPONSES), () -> 0);
    }

    /** For a connection that no port has accepted. */
    public static PortMemory unlimited() {
        return new PortMemory(MemoryPlan.ofHeap(1L << 50), OverloadListener.NONE);
    }

    /** What a body of HTTP counts. */
    public static long countOfBody(long bytes) {
        return bytes > USUAL_BODY_BYTES ? LONG_BODY_COPIES * bytes : bytes;
    }

    /** The limit of {@link #bytesTaken}. */
    public long bytesMax() {
        return connections.account.limit() + requests.account.limit();
    }

    /** The bytes of all connections, streams and requests. */
    public long bytesTaken() {
        return connections.account.used() + requests.account.used();
    }

    /** A request that takes more memory than this can never fit. */
    public long requestBytesMax() {
        return requests.account.limit();
    }

    /**
     * Counts a new connection. Idle connections must leave room for streams.
     *
     * @param timer runs a task on the event loop after {@link ConnectionMemory#CHECK_MILLIS}
     * @param disconnect closes the connection, at once if there are too many; called on any thread
     */
    public ConnectionMemory open(
            @Nullable SocketAddress client, Executor eventLoop, Executor timer, Runnable disconnect) {
        ConnectionMemory memory = new ConnectionMemory(this, client, eventLoop, timer, disconnect);
        if ((long) connections.size() * CONNECTION_BYTES > FillLevel.ORDINARY.of(connections.account.capacity())) {
            memory.evict();
        } else {
            memory.longLived().resize(CONNECTION_BYTES);
        }
        return memory;
    }

    /** Whether stalled senders are in the way of others. */
    boolean lacksRoomForRequests() {
        MemoryQueue queue = requests.account.queue();
        return queue.isBlocked(Kind.MESSAGE)
                || queue.isBlocked(Kind.DECODING)
                || FillLevel.BULK.room(requests.account) < 0;
    }

    /** Whether a response waits for memory that other connections hold. */
    boolean keepsResponseWaiting() {
        MemoryQueue queue = responses.account.queue();
        return queue.isBlocked(Kind.MESSAGE) || queue.isBlocked(Kind.LIST);
    }

    /** Whether unread responses, with these further bytes, are in the way of others. */
    boolean lacksRoomForResponses(long moreBytes) {
        return keepsResponseWaiting() || FillLevel.BULK.room(responses.account) < moreBytes;
    }

    /**
     * Whether a response may wait although its account is full. Those with tickets have bounds of their own,
     * and must not displace one that cannot be built again, such as that of a write.
     */
    boolean hasSpareRoomForResponse() {
        return responses.heldBytes() < FillLevel.BULK.of(responses.account.reserve());
    }

    void report(OverloadListener.Loss loss, @Nullable SocketAddress client, long connectionBytes) {
        long now = System.nanoTime();
        Long last = loggedNanos.get(loss);
        if (last != null && now - last < LOG_PAUSE_NANOS) {
            return;
        }
        loggedNanos.put(loss, now);
        listener.onLoss(loss, client);
        boolean ofResponses = loss == OverloadListener.Loss.RESPONSES;
        String message = switch (loss) {
            case REQUEST -> "refusing requests because they use too much memory";
            case RESPONSES -> "dropping responses that a client does not take in time";
            case CONNECTION -> "closing a connection because requests use too much memory";
        };
        LOG.atWarn()
                .setMessage(message)
                .addKeyValue("remote-addr", String.valueOf(client))
                .addKeyValue("connection-bytes", connectionBytes)
                .addKeyValue("total-bytes", ofResponses ? responses.account.used() : bytesTaken())
                .addKeyValue("limit-bytes", ofResponses ? responses.account.limit() : bytesMax())
                .log();
    }
}
