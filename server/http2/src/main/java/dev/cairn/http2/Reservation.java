package dev.cairn.http2;

import org.jspecify.annotations.Nullable;

/** The memory of one request, for which it can wait. Used once, and confined to the connection's event loop. */
public final class Reservation {
    private enum State {
        NEW,
        WAITING,
        GRANTED,
        RELEASED
    }

    private final ConnectionMemory connection;
    private final Admission.Lane lane;

    /** Counts a short request, which needs no ticket. */
    private final Holding direct;

    private Admission.@Nullable Ticket ticket;
    private State state = State.NEW;

    Reservation(ConnectionMemory connection, Admission.Lane lane, Holding direct) {
        this.connection = connection;
        this.lane = lane;
        this.direct = direct;
    }

    /**
     * Returns true if the bytes are granted at once. Otherwise the task runs on the event loop when they are, unless
     * the reservation is released before.
     */
    public boolean request(long bytes, Runnable whenGranted) {
        if (bytes <= Admission.SHORT_BYTES && !connection.isCrowdedWithRequests()) {
            state = State.GRANTED;
            direct.resize(bytes);
            return true;
        }
        state = State.WAITING;
        if (!connection.track(this)) {
            return false;
        }
        ticket = lane.newTicket(bytes, true, () -> connection.execute(() -> wake(whenGranted)));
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

    /** Returns the bytes, or ends the wait. Idempotent. */
    public void release() {
        state = State.RELEASED;
        direct.release();
        if (ticket != null) {
            connection.forget(this);
            ticket.release();
            ticket = null;
        }
    }
}
