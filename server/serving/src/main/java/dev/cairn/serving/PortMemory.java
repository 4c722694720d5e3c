package dev.cairn.serving;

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

    /** The heap that a stream and its call take, without the response. */
    public static final int STREAM_BYTES = 2048;

    /** The flow-control window of a connection: what a client can send before it learns that it must wait. */
    public static final int WINDOW_BYTES = 1 << 20;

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

    /** Returns the memory that is counted for an HTTP body of this length. */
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

    /** Idle connections must leave room for streams. */
    boolean hasTooManyConnections() {
        return (long) connections.size() * CONNECTION_BYTES > FillLevel.ORDINARY.of(connections.account.capacity());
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
     * Whether a response may wait although its account is full. Only what connections hold without tickets counts
     * here, so that long reads cannot displace a response that cannot be built again, such as that of a write.
     */
    boolean hasSpareRoomForResponse() {
        return responses.heldBytes() < FillLevel.BULK.of(responses.account.reserve());
    }

    void report(OverloadListener.Loss loss, @Nullable SocketAddress client, long connectionBytes) {
        listener.onEachLoss();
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
