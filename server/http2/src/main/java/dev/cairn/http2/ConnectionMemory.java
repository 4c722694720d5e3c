package dev.cairn.http2;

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
 * What one connection holds of its {@link PortMemory}. While others lack room, it closes a connection that holds long
 * requests or responses and stalls or trickles. Confined to the connection's event loop, except where a method says
 * otherwise.
 */
public final class ConnectionMemory {
    /** Call attribute: the memory of the connection on which the call arrived. */
    public static final Attributes.Key<ConnectionMemory> KEY = Attributes.Key.create("dev.cairn.connection-memory");

    /** The end of a call whose response found no memory. The request may have taken effect, which this leaves open. */
    public static final Status RESPONSE_DROPPED = Status.INTERNAL.withDescription("client does not take the response");

    /** The interval of the checks for stalls. Counting them keeps a pause of this process from harming a client. */
    static final long CHECK_MILLIS = 1000;

    /** A client that has taken nothing of a response for more checks has stopped reading. */
    static final int READER_CHECKS = 3;

    /** The same for responses with tickets. These only make others wait, so a pause of their client may be longer. */
    private static final int TICKETED_READER_CHECKS = 10;

    /** A client that owes a part of a request, and makes no progress for more checks, has stalled. */
    static final int SENDER_CHECKS = 4;

    /** The same for a complete request that lasts, but has no room among the long-lived data. */
    static final int HOLDER_CHECKS = 30;

    /** Less traffic between two checks is no progress. One full TCP segment is more. */
    static final int PROGRESS_BYTES = 512;

    /** The rate of a client is measured over this many checks, during all of which another one has waited for room. */
    static final int RATE_CHECKS = 10;

    /** A client trickles if its rate would not move the bytes of its tickets within this many checks. */
    private static final int COMPLETION_CHECKS = 60;

    /** This much traffic between two checks is no trickle, however much a burst on a slow link has reserved. */
    static final int SUFFICIENT_BYTES = 32 << 10;

    /** A client can send one window before it learns that it must wait, and a buffer takes up to twice its content. */
    private static final int PROMISED_BYTES = 2 * ReceiveWindows.CONNECTION_BYTES;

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

    /** The reservations that have a ticket, granted or not. */
    private final Set<RequestReservation> ticketed = new HashSet<>();

    /** The holdings of what is still arriving. */
    private long arrivingBytes;

    /** The holdings of what waits for the server. */
    private long bufferedBytes;

    /** The part of the waiting responses that belongs to calls with one response. It does not count against streams. */
    private volatile long singleResponseBytes;

    private boolean socketFull;
    private long trafficBytes;
    private int idleChecks;
    private long ratedBytes;
    private int ratedChecks;
    private boolean checkScheduled;
    private volatile boolean closed;

    ConnectionMemory(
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

    /** For a caller that no port has accepted. It never waits, and nothing is refused. */
    public static ConnectionMemory unlimited() {
        return PortMemory.unlimited().open(null, Runnable::run, check -> {}, () -> {});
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
     * The time for which the client had to wait is not held against it. The only ticket is granted even if the account
     * is full, so other connections may have to make room.
     */
    void onGranted() {
        port.requests.enforceLimit();
        idleChecks = 0;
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
        trafficBytes += bytes;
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
        boolean holdsRequests = owes || receiving.grantedBytes() + decoding.grantedBytes() > 0;
        if (closed || (!holdsRequests && responding.grantedBytes() == 0)) {
            idleChecks = 0;
            restartRate();
            return;
        }
        boolean idle = holdsRequests && trafficBytes < PROGRESS_BYTES && (owes || !responding.isKeptWaiting());
        idleChecks = idle ? idleChecks + 1 : 0;
        boolean trickles = checkRate(bytesInTheWay(owes));
        trafficBytes = 0;
        if (trickles || (port.lacksRoomForRequests() && idleChecks > (owes ? SENDER_CHECKS : HOLDER_CHECKS))) {
            evict();
        } else {
            scheduleCheck();
        }
    }

    /** The bytes of tickets that wait for this client, while other connections wait for such tickets. */
    private long bytesInTheWay(boolean owes) {
        boolean hasUnread = socketFull || responses.bytes() > 0;
        return (owes && port.requests.account.queue().isBlocked(Kind.MESSAGE) ? receiving.grantedBytes() : 0)
                + (hasUnread && port.keepsResponseWaiting() ? responding.grantedBytes() : 0);
    }

    /** Returns whether the client keeps others waiting because it sends or reads too slowly. */
    private boolean checkRate(long bytesInTheWay) {
        if (bytesInTheWay == 0) {
            restartRate();
            return false;
        }
        ratedBytes += trafficBytes;
        if (++ratedChecks < RATE_CHECKS) {
            return false;
        }
        long bytesPerCheck = ratedBytes / RATE_CHECKS;
        restartRate();
        return bytesPerCheck < Math.min(SUFFICIENT_BYTES, bytesInTheWay / COMPLETION_CHECKS);
    }

    private void restartRate() {
        ratedBytes = 0;
        ratedChecks = 0;
    }

    // Responses

    /** What a response counts that takes this much memory. */
    long countOfResponse(long bytes) {
        return ResponseReservation.countOfBuffers(port.responses.account, bytes);
    }

    /** Whether the connection should send what it holds before its streams add more. Thread-safe. */
    boolean holdsBackStreams() {
        return responses.isFull(FillLevel.ORDINARY, singleResponseBytes);
    }

    /** Whether it should do so before it starts a call. */
    boolean holdsBackCalls() {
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

    boolean hasStoppedReading(int checksWithoutReading) {
        return checksWithoutReading > (responding.grantedBytes() > 0 ? TICKETED_READER_CHECKS : READER_CHECKS);
    }

    /**
     * Counts more bytes for a client that has stopped reading. Returns false if it must be dropped instead.
     *
     * @param ticketed whether the response has a ticket. A client may read its streams one after the other, so that of
     *     a stream must not keep the others of its connection waiting
     */
    boolean keepUnread(long moreBytes, boolean single, boolean ticketed) {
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
