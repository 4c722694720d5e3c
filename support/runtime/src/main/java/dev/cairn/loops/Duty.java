package dev.cairn.loops;

/**
 * The work of an event loop, separate from the thread that runs it: a {@link DutyThread} in production, the simulator
 * in tests. Confined to the thread that runs it.
 */
public interface Duty {
    /**
     * Does a bounded portion of the pending work.
     *
     * @param nowNanos the time, on a clock that never goes back
     * @return the amount of work done; 0 when there was none
     */
    int doWork(long nowNanos) throws Exception;

    /**
     * Writes data whose writing was postponed, before the loop ends. Called once, when no duty of the thread has work
     * left.
     */
    default void onStop() throws Exception {}

    /**
     * Prepares for a move to another thread, which runs this duty from its next turn on. Called by the current thread,
     * between two turns.
     */
    default void onHandOver() {}

    /**
     * The time at which this duty has work even without new input; {@link Long#MAX_VALUE} when only input creates work.
     */
    default long nextDeadlineNanos() {
        return Long.MAX_VALUE;
    }
}
