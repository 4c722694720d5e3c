package dev.cairn.clientcore.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.threads.ThreadOwner;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The threads {@code etcd-callback}, which run the application's code. The pool grows while they block: at once up to
 * {@value #EAGER_WORKERS}, and then slowly, so that a burst of slow callbacks queues but never deadlocks. A callback
 * whose time limit has come goes first, and makes the pool grow quickly. Confined to the client thread, except for
 * {@link #runNow}.
 */
public final class CallbackPool {
    private static final int EAGER_WORKERS = 256;
    private static final long GROWTH_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Quick growth ends at this number of workers, because a JVM without threads could not even report a loss. */
    private static final int QUICK_WORKERS = 2048;

    /** The pause between two new workers during quick growth. It leaves the client thread time for renewals. */
    private static final long QUICK_GROWTH_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    /** A callback is due after this time, unless its own time limit is shorter. */
    private static final long DELAY_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    private static final long IDLE_SECONDS = 10;

    private record Due(long nanos, long sequence) implements Comparable<Due> {
        @Override
        public int compareTo(Due other) {
            return nanos != other.nanos ? Long.compare(nanos, other.nanos) : Long.compare(sequence, other.sequence);
        }
    }

    private final ClientThread clientThread;
    private final ThreadPoolExecutor threads;
    private final Executor executor;
    private final ClientThread.Timer growth;

    /** The queued callbacks: at most one for each asynchronous call, each watch and each new metric. */
    @GuardedBy("waiting")
    private final TreeMap<Due, Runnable> waiting = new TreeMap<>();

    private final AtomicInteger workers = new AtomicInteger();
    private long enqueued;
    private boolean closed;

    /** @param simulation runs the callbacks in place of the threads */
    CallbackPool(ThreadOwner owner, ClientThread clientThread, @Nullable Executor simulation) {
        this.clientThread = clientThread;
        ClassLoader application = Thread.currentThread().getContextClassLoader();
        threads = new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), task -> {
                    Thread thread = owner.newThread("etcd-callback", task);
                    thread.setContextClassLoader(application);
                    return thread;
                });
        executor = simulation == null ? threads : simulation;
        growth = clientThread.newTimer(this::grow);
    }

    /** Runs the callback at once, on an idle thread or a new one. News of a loss or a failure must not queue. */
    public void runNow(Runnable callback) {
        executor.execute(callback);
    }

    public void enqueue(Runnable callback) {
        enqueue(Long.MAX_VALUE, callback);
    }

    /** @param dueNanos the time limit of the callback, by the client's clock */
    public void enqueue(long dueNanos, Runnable callback) {
        long now = clientThread.now();
        Due due = new Due(Math.max(now, Math.min(dueNanos, now + DELAY_NANOS_MAX)), enqueued++);
        synchronized (waiting) {
            waiting.put(due, callback);
        }
        if (closed || workers.get() < EAGER_WORKERS) {
            addWorker();
        } else if (!growth.isSet()) {
            growth.set(GROWTH_NANOS);
        }
    }

    /**
     * Returns a task for this pool that passes the callback on. The application's executor may block or run the
     * callback in place, so the client thread must not call it.
     */
    static Runnable passingTo(Executor application, Runnable callback) {
        AtomicBoolean begun = new AtomicBoolean();
        Runnable once = () -> {
            if (!begun.getAndSet(true)) {
                callback.run();
            }
        };
        return () -> {
            try {
                application.execute(once);
            } catch (RuntimeException | OutOfMemoryError rejected) {
                once.run();
            }
        };
    }

    private void grow() {
        if (backlog() > 0) {
            // The timer is also set in advance, in case no thread can be started.
            growth.set(GROWTH_NANOS);
            addWorker();
            if (workers.get() < QUICK_WORKERS && lastOverdue() != null) {
                growth.set(QUICK_GROWTH_NANOS);
            }
        }
    }

    private int backlog() {
        synchronized (waiting) {
            return waiting.size();
        }
    }

    private @Nullable Due lastOverdue() {
        synchronized (waiting) {
            return waiting.floorKey(new Due(clientThread.now(), Long.MAX_VALUE));
        }
    }

    /** Takes the next callback. Among overdue callbacks the latest goes first, because it can still be on time. */
    private @Nullable Runnable poll() {
        synchronized (waiting) {
            if (waiting.isEmpty()) {
                return null;
            }
            // Below that number of workers, each callback has a worker, which must find it even without memory.
            Due overdue = workers.get() < EAGER_WORKERS ? null : lastOverdue();
            return waiting.remove(overdue != null ? overdue : waiting.firstKey());
        }
    }

    private void addWorker() {
        runNow(this::work);
        workers.incrementAndGet();
    }

    private void work() {
        try {
            for (Runnable callback = poll(); callback != null; callback = poll()) {
                // A pending interrupt was meant for the previous callback.
                Thread.interrupted();
                callback.run();
            }
        } finally {
            workers.decrementAndGet();
        }
    }

    /** Closes the pool. Callbacks still run, but no thread stays idle. */
    void close() {
        closed = true;
        for (int left = backlog(); left > 0 && backlog() > 0; left--) {
            addWorker();
        }
        threads.setKeepAliveTime(0, TimeUnit.NANOSECONDS);
    }
}
