package dev.cairn.storage.scrub;

import java.util.concurrent.TimeUnit;

/**
 * Decides when the store is cleared of having ended the previous process, and tells {@link LastRun}. Confined to the
 * scrub's thread.
 */
final class Probation {
    /** A pass does not read LMDB's free list. Only writes do, so they get this long to run into damage there. */
    private static final long PROBATION_NANOS = TimeUnit.MINUTES.toNanos(1);

    private enum State {
        /** The previous process has ended abruptly, and no pass has been completed since. */
        SUSPECT,
        /** A pass has found no damage, but the time of the probation has not passed. */
        SCRUBBED,
        CLEARED
    }

    private final LastRun lastRun;
    private final long startedNanos;

    private State state;

    Probation(LastRun lastRun, long nowNanos) {
        this.lastRun = lastRun;
        startedNanos = nowNanos;
        state = lastRun.opened() ? State.SUSPECT : State.CLEARED;
    }

    boolean isCleared() {
        return state == State.CLEARED;
    }

    void passCompleted() {
        if (state == State.SUSPECT) {
            state = State.SCRUBBED;
        }
    }

    void update(long nowNanos) {
        if (state == State.SCRUBBED && nowNanos - startedNanos >= PROBATION_NANOS) {
            state = State.CLEARED;
            lastRun.verified();
        }
    }
}
