package dev.cairn.serving;

import dev.cairn.memory.FillLevel;
import dev.cairn.memory.MemoryQueue;
import dev.cairn.memory.MemoryQueue.Kind;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import io.grpc.Attributes;
import io.grpc.Status;
import java.net.SocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * What one connection holds of its {@link PortMemory}. While it holds long requests or responses, its progress is
 * checked each second, and the {@link StallDetector} decides whether it is closed. Confined to the connection's event
 * loop, except where a method says otherwise.
 */
public final class ConnectionMemory {
    /** Call attribute: the memory of the connection on which the call arrived. */
    public static final Attributes.Key<ConnectionMemory> KEY = Attributes.Key.create("dev.cairn.connection-memory");

    /** The end of a call whose response found no memory. The request may have taken effect, which this leaves open. */
    public static final Status RESPONSE_DROPPED = Status.INTERNAL.withDescription("client does not take the response");

    /** The interval of the checks for stalls. */
    public static final long CHECK_MILLIS = 1000;

    /** Flow control has promised room for one window, and a buffer takes up to twice its content. */
    private static final int PROMISED_BYTES = 2 * PortMemory.WINDOW_BYTES;

    private final PortMemory port;
    private final @Nullable SocketAddress client;
    private final Executor eventLoop;
    private final Executor timer;
    private final Runnable disconnect;

    private final FairShares.Share streams;
    private final FairShares.Share requests;
    private final FairShares.Share responses;
    private final MemoryQueue.Lane receiving;
    private final MemoryQueue.Lane decoding;
    private final ResponseLanes responding;
    private final StallDetector stalls = new StallDetector();

    /** The reservations that have a ticket, granted or not. */
    private final Set<RequestReservation> ticketed = new HashSet<>();

    /** The bytes of incomplete frames and requests, which wait for the client. */
    private long arrivingBytes;

    /** The bytes of requests that wait for the server. */
    private long bufferedBytes;

    /** The part of the waiting responses that belongs to calls with one response. It does not count against streams. */
    private volatile long singleResponseBytes;

    private boolean socketFull;
    private boolean checkScheduled;
    private volatile boolean closed;

    private ConnectionMemory(
            PortMemory port, @Nullable SocketAddress client, Executor eventLoop, Executor timer, Runnable disconnect) {
        this.port = port;
        this.client = client;
        this.eventLoop = eventLoop;
        this.timer = timer;
        this.disconnect = disconnect;
        receiving = port.requests.account.queue().newLane(Kind.MESSAGE);
        decoding = port.requests.account.queue().newLane(Kind.DECODING);
        responding = ResponseLanes.ofConnection(port.responses.account);
        // An empty share is never the one that is evicted, so no other thread uses this object yet.
        Runnable evict = this::evict;
        streams = port.connections.open(evict);
        requests = port.requests.open(evict);
        responses = port.responses.open(evict);
    }

    /**
     * Counts a new connection.
     *
     * @param timer runs a task on the event loop after {@link #CHECK_MILLIS}
     * @param disconnect closes the connection, at once if there are too many; called on any thread
     */
    public static ConnectionMemory open(
            PortMemory port, @Nullable SocketAddress client, Executor eventLoop, Executor timer, Runnable disconnect) {
        ConnectionMemory memory = new ConnectionMemory(port, client, eventLoop, timer, disconnect);
        if (port.hasTooManyConnections()) {
            memory.evict();
        } else {
            memory.longLived().resize(PortMemory.CONNECTION_BYTES);
        }
        return memory;
    }

    /** For a caller that no port has accepted. It never waits, and nothing is refused. */
    public static ConnectionMemory unlimited() {
        return open(PortMemory.unlimited(), null, Runnable::run, check -> {}, () -> {});
    }

    public PortMemory port() {
        return port;
    }

    /** Where the responses of this connection wait for memory. Thread-safe. */
    public ResponseLanes responseLanes() {
        return responding;
    }

    /** For something that may last as long as the client likes, such as a stream. */
    public Holding longLived() {
        return new Holding(this, streams, Holding.Kind.OTHER);
    }

    /** For a buffer of what is still arriving, which the client should complete soon. */
    public Holding arriving() {
        return new Holding(this, requests, Holding.Kind.ARRIVING);
    }

    /** For bytes of a request that wait for the server. */
    public Holding buffered() {
        return new Holding(this, requests, Holding.Kind.BUFFERED);
    }

    /** For a request that the client has announced. */
    public RequestReservation toReceive() {
        return new RequestReservation(this, receiving, arriving());
    }

    /** For what a received request grows by when it is decompressed and decoded. */
    public RequestReservation toDecode() {
        return new RequestReservation(this, decoding, new Holding(this, requests, Holding.Kind.OTHER));
    }

    /**
     * Counts bytes of a request that the server holds already, perhaps beyond the end of its call or of this
     * connection. Later requests wait for them. Thread-safe.
     *
     * @return ends the count; idempotent
     */
    public Runnable countHeld(long bytes) {
        return receiving.grantNow(bytes)::release;
    }

    /** Whether a request of this size would fit if it were the only one. */
    public boolean fitsAlone(long bytes) {
        return bytes <= PortMemory.USUAL_BODY_BYTES || bytes <= port.requests.account.capacity();
    }

    /** The socket is closed. Nothing more is admitted, but the bytes count until the protocol has dropped them. */
    void retire() {
        closed = true;
        retireShares();
    }

    /** Returns all bytes. Afterwards, nothing is counted and nothing is admitted. Idempotent. */
    public void close() {
        closed = true;
        streams.close();
        requests.close();
        responses.close();
        List.copyOf(ticketed).forEach(RequestReservation::release);
    }

    /** Thread-safe. The bytes and tickets are released when the event loop closes the connection. */
    void evict() {
        report(OverloadListener.Loss.CONNECTION);
        retireShares();
        disconnect.run();
    }

    /** Whether the connection is evicted or closed. */
    boolean isRetired() {
        return requests.isRetired();
    }

    private void retireShares() {
        streams.retire();
        requests.retire();
        responses.retire();
    }

    void report(OverloadListener.Loss loss) {
        if (closed) {
            // The last frames of a client may be handled after its connection has ended. Memory is not the reason then.
            return;
        }
        long admitted = receiving.grantedBytes() + decoding.grantedBytes() + responding.grantedBytes();
        port.report(loss, client, streams.bytes() + requests.bytes() + responses.bytes() + admitted);
    }

    /** Runs the task on the event loop. Thread-safe. */
    void execute(Runnable task) {
        try {
            eventLoop.execute(task);
        } catch (RejectedExecutionException e) {
            // The event loop has ended, and every connection with it.
        }
    }

    // Requests

    boolean isFullOfRequests() {
        return requests.isFull(FillLevel.ORDINARY, 0);
    }

    /** Requests that last may fill half of the account of connections. */
    boolean fitsAsLongLived(long bytes) {
        return bytes <= FillLevel.BULK.room(port.connections.account);
    }

    /** Returns false if the connection has ended, so that nobody would release a ticket. */
    boolean track(RequestReservation reservation) {
        return !closed && ticketed.add(reservation);
    }

    void forget(RequestReservation reservation) {
        ticketed.remove(reservation);
    }

    /**
     * The time for which the client had to wait is not held against it. The queue grants a sole ticket even if the
     * account is full, so other connections may have to make room.
     */
    void onGranted() {
        port.requests.enforceLimit();
        stalls.restartIdleCount();
        scheduleCheck();
    }

    void onArriving(long moreBytes) {
        arrivingBytes += moreBytes;
        if (arrivingBytes > FairShares.LIGHT_BYTES) {
            scheduleCheck();
        }
    }

    void onBuffered(long moreBytes) {
        bufferedBytes += moreBytes;
    }

    /**
     * Counts buffered bytes that exceed the connection's fair share, if flow control has promised room for them. The
     * share shrinks when other accounts borrow the pool, which the client cannot foresee.
     */
    boolean tryOverdraw(long bytes) {
        return bufferedBytes + bytes <= PROMISED_BYTES && requests.tryOverdraw(bytes, PROMISED_BYTES);
    }

    /** The client has sent these bytes, or taken them. */
    void onTraffic(int bytes) {
        stalls.onTraffic(bytes);
    }

    void onSocketFull(boolean full) {
        socketFull = full;
        if (full && responding.grantedBytes() > 0) {
            scheduleCheck();
        }
    }

    private void scheduleCheck() {
        if (!checkScheduled) {
            checkScheduled = true;
            timer.execute(this::checkProgress);
        }
    }

    private void checkProgress() {
        checkScheduled = false;
        List.copyOf(ticketed).forEach(RequestReservation::onCheck);
        boolean owes =
                arrivingBytes > FairShares.LIGHT_BYTES || ticketed.stream().anyMatch(RequestReservation::awaitsClient);
        boolean holdsRequests = receiving.grantedBytes() + decoding.grantedBytes() > 0;
        if (closed || (!owes && !holdsRequests && responding.grantedBytes() == 0)) {
            stalls.reset();
        } else if (stalls.check(role(owes, holdsRequests), port.lacksRoomForRequests(), bytesInTheWay(owes))) {
            evict();
        } else {
            scheduleCheck();
        }
    }

    /** A client is not to blame for requests whose responses wait for the memory of other connections. */
    private StallDetector.Role role(boolean owes, boolean holdsRequests) {
        if (owes) {
            return StallDetector.Role.SENDER;
        }
        return holdsRequests && !responding.isKeptWaiting() ? StallDetector.Role.HOLDER : StallDetector.Role.NONE;
    }

    /** The bytes of tickets that wait for this client, while other connections wait for such tickets. */
    private long bytesInTheWay(boolean owes) {
        boolean hasUnread = socketFull || responses.bytes() > 0;
        return (owes && port.requests.account.queue().isBlocked(Kind.MESSAGE) ? receiving.grantedBytes() : 0)
                + (hasUnread && port.keepsResponseWaiting() ? responding.grantedBytes() : 0);
    }

    // Responses

    /** Returns the bytes that are counted for a response that takes this much memory. */
    public long countOfResponse(long bytes) {
        return ResponseReservation.countOfBuffers(port.responses.account, bytes);
    }

    /** Whether the connection should send what it holds before its streams add more. Thread-safe. */
    public boolean holdsBackStreams() {
        return responses.isFull(FillLevel.ORDINARY, singleResponseBytes);
    }

    /** Whether the connection should send what it holds before it starts another call. */
    public boolean holdsBackCalls() {
        return responses.isFull(FillLevel.ALL, 0);
    }

    /** Counts a response that begins to wait. Returns false if it must be dropped instead. */
    public boolean holdResponse(long bytes, boolean single) {
        if (!responses.tryTake(bytes, single ? 0 : singleResponseBytes)) {
            if (!port.hasSpareRoomForResponse()) {
                report(OverloadListener.Loss.RESPONSES);
                return false;
            }
            responses.add(bytes);
        }
        countSingle(bytes, single);
        if (responding.grantedBytes() > 0) {
            scheduleCheck();
        }
        return true;
    }

    public boolean hasStoppedReading(int checksWithoutReading) {
        return StallDetector.hasStoppedReading(checksWithoutReading, responding.grantedBytes() > 0);
    }

    /**
     * Counts more bytes for a client that has stopped reading. Returns false if it must be dropped instead.
     *
     * @param ticketed whether the response has a ticket. A client may read its streams one after the other, so the
     *     ticket of an unread stream must not keep the other streams of its connection waiting
     */
    public boolean keepUnread(long moreBytes, boolean single, boolean ticketed) {
        if (port.lacksRoomForResponses(moreBytes)
                || holdsBackStreams()
                || (ticketed && !single && responding.hasWaiting())) {
            report(OverloadListener.Loss.RESPONSES);
            return false;
        }
        return holdResponse(moreBytes, single);
    }

    public void releaseResponse(long bytes, boolean single) {
        responses.release(bytes);
        countSingle(-bytes, single);
    }

    private void countSingle(long bytes, boolean single) {
        if (single && bytes != 0) {
            long before = singleResponseBytes;
            singleResponseBytes = before + bytes;
        }
    }
}
