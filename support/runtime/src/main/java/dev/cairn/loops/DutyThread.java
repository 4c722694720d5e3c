package dev.cairn.loops;

import dev.cairn.threads.ThreadOwner;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A thread that runs one or more duties in turn and sleeps while none of them has work. Any thread may call
 * {@link #wake}; the other methods are for the thread that starts and stops the server.
 *
 * <p>No wake-up is lost: the thread announces that it is about to sleep before it checks for work a last time, and
 * {@link #wake} reads the announcement after the new work was queued.
 *
 * <p>An exception in a duty ends the thread, because the state of the duty can no longer be trusted. The failure
 * handler then stops the process.
 */
public final class DutyThread implements Runnable {
    private static final int RUNNING = 0;
    private static final int ABOUT_TO_SLEEP = 1;

    /** A duty runs at most this much after its deadline in order to share a wake-up, and at most half its wait. */
    private static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final ThreadOwner owner;
    private final String name;
    private volatile List<Duty> duties = List.of();
    private final BiConsumer<String, Throwable> onFailure;
    private final AtomicInteger state = new AtomicInteger(RUNNING);
    private volatile boolean stopping;

    /** Set after each turn of a duty, cleared by the watchdog. */
    private volatile boolean advanced = true;

    private volatile @Nullable Thread thread;

    /**
     * @param name the thread's name, at most 15 characters so that the kernel shows all of it
     * @param onFailure receives the thread's name and the exception that a duty has thrown
     */
    public DutyThread(ThreadOwner owner, String name, BiConsumer<String, Throwable> onFailure) {
        this.owner = owner;
        this.name = name;
        this.onFailure = onFailure;
    }

    /**
     * Starts the thread with these duties. They are not constructor parameters, because most duties need {@link #wake}
     * for their own construction.
     */
    public void start(List<Duty> work) {
        duties = List.copyOf(work);
        Thread started = owner.newThread(name, this);
        thread = started;
        started.start();
    }

    /** Runs only these duties from the next round on. Called by the last duty of the round, on this thread. */
    public void keep(List<Duty> work) {
        duties = List.copyOf(work);
    }

    /** Signals that there may be new work. Cheap while the thread is awake. */
    public void wake() {
        if (state.get() == ABOUT_TO_SLEEP && state.compareAndSet(ABOUT_TO_SLEEP, RUNNING)) {
            LockSupport.unpark(thread);
        }
    }

    /** This thread for the {@link Watchdog}. It advances with each turn of a duty, and while it is not started. */
    public WatchedLoop watched() {
        return new WatchedLoop(name, () -> {
            boolean result = advanced || thread == null;
            advanced = false;
            wake();
            return result;
        });
    }

    /**
     * Like {@link #watched()}, for a thread that does long work or waits for it.
     *
     * @param steps counts the steps of the work that concerns a thread
     */
    public WatchedLoop watched(ToLongFunction<Thread> steps) {
        return watched().orWhenChanged(() -> {
            Thread running = thread;
            return running == null ? 0 : steps.applyAsLong(running);
        });
    }

    /** Lets the duties finish their pending work and waits until the thread has ended. */
    public void stop() {
        stopping = true;
        Thread running = thread;
        if (running == null || running == Thread.currentThread()) {
            return;
        }
        LockSupport.unpark(running);
        boolean interrupted = false;
        while (running.isAlive()) {
            try {
                running.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void run() {
        try {
            while (true) {
                if (round() > 0) {
                    continue;
                }
                if (stopping) {
                    for (Duty duty : duties) {
                        duty.onStop();
                    }
                    return;
                }
                state.set(ABOUT_TO_SLEEP);
                if (round() == 0 && !stopping) {
                    sleep();
                }
                state.set(RUNNING);
            }
        } catch (Throwable failure) {
            onFailure.accept(name, failure);
        }
    }

    private int round() throws Exception {
        owner.pausePoint();
        int work = 0;
        for (Duty duty : duties) {
            work += duty.doWork(System.nanoTime());
            if (!advanced) {
                advanced = true;
            }
        }
        return work;
    }

    /**
     * The time until the first deadline, or until the last of those that follow it closely. On an idle machine a
     * wake-up costs more than most duties, and periodic duties that have once run together stay together.
     */
    static long waitNanos(List<Duty> duties, long nowNanos) {
        long first = Long.MAX_VALUE;
        for (Duty duty : duties) {
            first = Math.min(first, waitNanos(duty, nowNanos));
        }
        long last = first;
        for (int i = 0; duties.size() > 1 && first > 0 && i < duties.size(); i++) {
            long wait = waitNanos(duties.get(i), nowNanos);
            if (wait - first <= Math.min(first / 2, SLACK_NANOS)) {
                last = Math.max(last, wait);
            }
        }
        return last;
    }

    private static long waitNanos(Duty duty, long nowNanos) {
        long deadline = duty.nextDeadlineNanos();
        return deadline == Long.MAX_VALUE ? deadline : deadline - nowNanos;
    }

    private void sleep() {
        long wait = waitNanos(duties, System.nanoTime());
        if (wait <= 0 || state.get() != ABOUT_TO_SLEEP) {
            return;
        }
        if (wait == Long.MAX_VALUE) {
            LockSupport.park(this);
        } else {
            LockSupport.parkNanos(this, wait);
        }
    }
}
