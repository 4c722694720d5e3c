package dev.cairn.loops;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Lets a thread that has queued input for a duty run it, which saves waking the duty's own thread. One thread runs the
 * duty at a time, and sees what the earlier ones have written. Thread-safe.
 *
 * <p>The duty must not block, and must not move its deadline to an earlier time, because its own thread sleeps until
 * then. That thread also reports failures; the duty never runs again after one.
 *
 * <p>No input is left behind: a caller sets {@code requested} before it tries the lock, and the holder reads it after
 * the release.
 */
public final class SharedDuty implements Duty {
    /** After this many turns a caller returns to its own work, and the duty's thread continues. */
    static final int TURNS_MAX = 4;

    private final Duty duty;
    private final Runnable wake;

    /** Not reentrant: input that a turn creates waits for the next turn. */
    private final Semaphore lock = new Semaphore(1);

    private volatile boolean requested;
    private volatile long deadlineNanos = Long.MAX_VALUE;
    private volatile @Nullable Throwable failure;
    private boolean stopped;

    /** Written under the lock. */
    private final AtomicLong turns = new AtomicLong();

    /** @param wake wakes the duty's own thread */
    public SharedDuty(Duty duty, Runnable wake) {
        this.duty = duty;
        this.wake = wake;
    }

    /** Runs the duty, or leaves that to the thread that runs it now. Never waits. The caller must hold no lock. */
    public void runOnCaller() {
        for (int turn = 0; turn < TURNS_MAX; turn++) {
            requested = true;
            if (!lock.tryAcquire() || !runAndRelease()) {
                return;
            }
        }
        wake.run();
    }

    @Override
    public int doWork(long nowNanos) throws ExecutionException {
        lock.acquireUninterruptibly();
        boolean again = runAndRelease();
        if (failure != null) {
            throw new ExecutionException(failure);
        }
        return again ? 1 : 0;
    }

    /** Returns whether another turn is needed. Reads the clock under the lock, so the duty's time never goes back. */
    private boolean runAndRelease() {
        boolean worked = false;
        try {
            requested = false;
            if (!stopped && failure == null) {
                worked = duty.doWork(System.nanoTime()) > 0;
                deadlineNanos = duty.nextDeadlineNanos();
                turns.lazySet(turns.get() + 1);
            }
        } catch (Throwable e) {
            failure = e;
            wake.run();
        } finally {
            lock.release();
        }
        return worked || requested;
    }

    /** Counts the turns on all threads. While callers keep the duty busy, its own thread may not get one. */
    public long turns() {
        return turns.get();
    }

    @Override
    public long nextDeadlineNanos() {
        return deadlineNanos;
    }

    @Override
    public void onStop() throws Exception {
        lock.acquireUninterruptibly();
        try {
            stopped = true;
            duty.onStop();
        } finally {
            lock.release();
        }
    }
}
