package dev.cairn.serving;

import dev.cairn.memory.MemoryQueue;
import org.jspecify.annotations.Nullable;

/** The memory of one request, for which it can wait. Used once, and confined to the connection's event loop. */
public final class RequestReservation {
    /** A complete request that is open for more checks has outlasted the default timeout of a write. */
    private static final int LASTING_CHECKS = 7;

    private enum State {
        NEW,
        WAITING,
        GRANTED,
        RELEASED
    }

    private final ConnectionMemory connection;
    private final MemoryQueue.Lane lane;

    /** Counts a request that has no ticket: a short one, or one that has become long-lived. */
    private Holding direct;

    private MemoryQueue.@Nullable Ticket ticket;
    private State state = State.NEW;
    private int completeChecks;

    RequestReservation(ConnectionMemory connection, MemoryQueue.Lane lane, Holding direct) {
        this.connection = connection;
        this.lane = lane;
        this.direct = direct;
    }

    /**
     * Returns true if the bytes are granted at once. Otherwise the task runs on the event loop when they are, unless
     * the reservation is released before.
     */
    public boolean request(long bytes, Runnable whenGranted) {
        if (bytes <= MemoryQueue.SHORT_BYTES && !connection.isFullOfRequests()) {
            state = State.GRANTED;
            direct.resize(bytes);
            return true;
        }
        state = State.WAITING;
        if (!connection.track(this)) {
            return false;
        }
        ticket = lane.newTicket(bytes, () -> connection.execute(() -> wake(whenGranted)));
        if (ticket.request()) {
            onGranted();
        }
        return state == State.GRANTED;
    }

    private void wake(Runnable whenGranted) {
        if (state == State.WAITING) {
            onGranted();
            whenGranted.run();
        }
    }

    private void onGranted() {
        state = State.GRANTED;
        connection.onGranted();
    }

    public boolean isWaiting() {
        return state == State.WAITING;
    }

    boolean awaitsClient() {
        return state == State.GRANTED && direct.isArriving();
    }

    /** The request is complete, and takes no more than these bytes. */
    public void arrived(long bytes) {
        direct.arrived();
        if (ticket != null) {
            ticket.shrink(bytes);
        }
    }

    /**
     * Some requests, such as campaigns, stay open without limit. Others must not wait for their tickets, so such a
     * request is counted as long-lived data of its connection instead, if there is room.
     */
    void onCheck() {
        if (ticket == null || state != State.GRANTED || direct.isArriving() || ++completeChecks <= LASTING_CHECKS) {
            return;
        }
        long bytes = ticket.bytes();
        if (connection.fitsAsLongLived(bytes)) {
            direct = connection.longLived();
            direct.resize(bytes);
            releaseTicket();
        }
    }

    /** Returns the bytes, or ends the wait. Idempotent. */
    public void release() {
        state = State.RELEASED;
        direct.release();
        releaseTicket();
    }

    private void releaseTicket() {
        if (ticket != null) {
            connection.forget(this);
            ticket.release();
            ticket = null;
        }
    }
}
