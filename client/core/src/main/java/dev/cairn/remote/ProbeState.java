package dev.cairn.remote;

import org.jspecify.annotations.Nullable;

/**
 * The states of a {@link Probe}, by what it waits for. Each state sets a timer, which ends as the event {@code DATA} if
 * the connection has been delivering data meanwhile, and as {@code QUIET} otherwise.
 *
 * <p>The answer to a read can be late because it is queued behind other responses. But data alone does not show that
 * the member is well: one without a quorum still answers serializable reads. So the probe then sends an <i>echo</i>, a
 * request that needs no quorum. If the echo overtakes the read, the delay is the member's and not the connection's.
 *
 * <pre>
 * state      the probe                     event        next state
 * GREETING   asks for the cluster's ID     GREETED      READING
 *                                          QUIET, DATA  CLOSED
 * READING    makes a linearizable read     QUIET        OVERDUE
 *                                          DATA         BUSY
 * BUSY       sends one echo, and waits on  QUIET        OVERDUE
 *                                          DATA         BUSY
 *                                          ECHOED       OVERTAKEN
 * OVERTAKEN  gives the read a last moment  QUIET, DATA  OVERDUE
 * OVERDUE    reports a silent member       QUIET, DATA  CLOSED
 *                                          ECHOED       OVERDUE
 * any of these four                        ANSWERED     PAUSING
 * PAUSING    reports the read's result     QUIET, DATA  READING
 * any                                      ENDED        CLOSED
 * </pre>
 */
enum ProbeState {
    GREETING,
    READING,
    BUSY,
    OVERTAKEN,
    OVERDUE,
    PAUSING,
    CLOSED;

    enum Event {
        GREETED,
        ANSWERED,
        ECHOED,
        QUIET,
        DATA,
        ENDED
    }

    /** @throws IllegalStateException if the event cannot occur in this state */
    ProbeState after(Event event) {
        ProbeState next = switch (event) {
            case GREETED -> this == GREETING ? READING : null;
            case ANSWERED -> this == READING || this == BUSY || this == OVERTAKEN || this == OVERDUE ? PAUSING : null;
            case ECHOED -> this == BUSY ? OVERTAKEN : this == OVERDUE ? OVERDUE : null;
            case QUIET, DATA -> afterTimer(event);
            case ENDED -> CLOSED;
        };
        if (next == null) {
            throw new IllegalStateException("probe: " + event + " cannot occur in " + this);
        }
        return next;
    }

    private @Nullable ProbeState afterTimer(Event event) {
        return switch (this) {
            case GREETING, OVERDUE -> CLOSED;
            case READING, BUSY -> event == Event.DATA ? BUSY : OVERDUE;
            case OVERTAKEN -> OVERDUE;
            case PAUSING -> READING;
            case CLOSED -> null;
        };
    }
}
