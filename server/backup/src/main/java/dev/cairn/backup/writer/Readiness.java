package dev.cairn.backup.writer;

import java.util.concurrent.TimeUnit;

/**
 * How well this member can write backups, as it tells its peers. One thread calls {@link #update}; any thread reads.
 * Reads no clock.
 *
 * <p>A member that has lost the role to a failure keeps retrying what has failed, and its level stays low until that
 * works. So if all members fail alike, each becomes the writer at most once, and the role then stays with the leader.
 */
public final class Readiness {
    /** The level without a fault. The lowest level is 1. */
    private static final int READY = 4;

    /** The writer and the leader keep their level during a shorter failure, because a change may cost a full backup. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** After a longer failure, a member must be healthy for this time before it takes the role from another one. */
    private static final long PROBATION_NANOS = TimeUnit.MINUTES.toNanos(2);

    private enum State {
        HEALTHY,
        FAILING,
        UNABLE,
        ON_PROBATION
    }

    /** The state of one part of the work. */
    private static final class Part {
        private State state = State.HEALTHY;
        private long sinceNanos;

        /** Returns whether the part lowers the level. */
        public boolean update(boolean fails, boolean writes, boolean leads, long nowNanos) {
            long lasted = nowNanos - sinceNanos;
            State next = fails ? afterFailure(lasted) : writes ? State.HEALTHY : afterSuccess(lasted);
            if (next != state) {
                state = next;
                sinceNanos = nowNanos;
            }
            return state == State.FAILING ? !writes && !leads : state != State.HEALTHY;
        }

        private State afterFailure(long lastedNanos) {
            return switch (state) {
                case HEALTHY -> State.FAILING;
                case FAILING -> lastedNanos < PATIENCE_NANOS ? State.FAILING : State.UNABLE;
                case UNABLE, ON_PROBATION -> State.UNABLE;
            };
        }

        private State afterSuccess(long lastedNanos) {
            return switch (state) {
                case HEALTHY, FAILING -> State.HEALTHY;
                case UNABLE -> State.ON_PROBATION;
                case ON_PROBATION -> lastedNanos < PROBATION_NANOS ? State.ON_PROBATION : State.HEALTHY;
            };
        }
    }

    private final Part directory = new Part();
    private final Part bucket = new Part();
    private volatile int level = READY;

    /** @param directoryFails also if the store cannot be read. It counts more, because nothing is left to upload. */
    public void update(boolean directoryFails, boolean bucketFails, boolean writes, boolean leads, long nowNanos) {
        level = READY
                - (directory.update(directoryFails, writes, leads, nowNanos) ? 2 : 0)
                - (bucket.update(bucketFails, writes, leads, nowNanos) ? 1 : 0);
    }

    public int level() {
        return level;
    }

    /** Whether a member that reports this level has no fault. */
    static boolean isReady(int level) {
        return level == READY;
    }
}
