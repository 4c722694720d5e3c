package dev.cairn.clientcore.engine;

import dev.cairn.threads.ThreadOwner;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The thread {@code etcd-client}, with its tasks and timers. The JDK's executors do not fit: their callers take a lock,
 * which a {@link StackOverflowError} can leave locked, and their futures keep an {@link Error} to themselves.
 */
public final class ClientThread implements Executor {
    private static final long IDLE_NANOS = TimeUnit.HOURS.toNanos(1);

    private final Thread thread;
    private final Consumer<Throwable> onFailure;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final TreeSet<Timer> timers = new TreeSet<>();
    private final LongSupplier clock;
    private final long originNanos;
    private long timersSet;

    /** The running task holds this lock. It is contended only after {@link #stop}. */
    private final Object turn = new Object();

    private volatile boolean stopped;

    /** @param onFailure gets the exception that a task has thrown, before the next task runs */
    ClientThread(ThreadOwner owner, LongSupplier clock, Consumer<Throwable> onFailure) {
        this.thread = owner.newThread("etcd-client", this::loop);
        this.clock = clock;
        this.originNanos = clock.getAsLong();
        this.onFailure = onFailure;
    }

    void start() {
        thread.start();
    }

    /**
     * Queues a task, which runs exactly once. Any thread may call this. After {@link #stop}, the calling thread runs
     * the task, which then finds everything closed.
     */
    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (stopped) {
            drain();
        } else {
            LockSupport.unpark(thread);
        }
    }

    /** Stops the timers and ends the thread. Only a task may call this. */
    void stop() {
        stopped = true;
    }

    private void loop() {
        while (!stopped) {
            long idleNanos = runNext();
            if (idleNanos > 0) {
                LockSupport.parkNanos(this, idleNanos);
                Thread.interrupted();
            }
        }
        drain();
    }

    private void drain() {
        while (!Thread.holdsLock(turn) && !tasks.isEmpty()) {
            runNext();
        }
    }

    /**
     * Runs the next timer or task, and returns how long there is nothing to do. Timers run before tasks, so that
     * many calls cannot delay the notice that a lease or lock is lost.
     */
    public long runNext() {
        synchronized (turn) {
            try {
                long idleNanos = stopped || timers.isEmpty() ? IDLE_NANOS : timers.first().dueNanos - now();
                Runnable task = idleNanos <= 0 ? timers.first().expire() : tasks.poll();
                if (task == null) {
                    return idleNanos;
                }
                task.run();
            } catch (Throwable e) {
                onFailure.accept(e);
            }
            return 0;
        }
    }

    /** Returns the client's time in nanoseconds. Any thread may call this. */
    public long now() {
        return clock.getAsLong() - originNanos;
    }

    /** Returns a timer that is not set yet. Any thread may call this. */
    public Timer newTimer(Runnable task) {
        return new Timer(task);
    }

    /** A timer runs its task once each time it is set. Confined to the client thread. */
    public final class Timer implements Comparable<Timer> {
        private final Runnable task;
        private long dueNanos;
        private long sequence;

        private Timer(Runnable task) {
            this.task = task;
        }

        public void set(long delayNanos) {
            setAt(now() + delayNanos);
        }

        /**
         * Sets the timer, in place of an earlier setting. This reads no clock, so a pause of the thread cannot move the
         * deadline.
         */
        public void setAt(long deadlineNanos) {
            cancel();
            dueNanos = deadlineNanos;
            sequence = ++timersSet;
            timers.add(this);
        }

        public boolean isSet() {
            return timers.contains(this);
        }

        public void cancel() {
            timers.remove(this);
        }

        private Runnable expire() {
            cancel();
            return task;
        }

        @Override
        public int compareTo(Timer other) {
            int byTime = Long.compare(dueNanos, other.dueNanos);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }
}
