package dev.cairn.threads;

import dev.cairn.incident.Incident;
import dev.cairn.incident.RecentIncidents;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates the daemon threads and pools of one member, so that they can be paused and awaited together. Thread-safe.
 */
public final class ThreadOwner {
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final Map<Thread, KernelThread> running = new ConcurrentHashMap<>();
    private final List<ExecutorService> pools = new CopyOnWriteArrayList<>();
    private final RecentIncidents incidents = new RecentIncidents();
    private final AtomicLong refusals = new AtomicLong();

    /** Completes when the latest pause ends; null before the first one. */
    private volatile @Nullable CompletableFuture<Void> pause;

    private volatile @Nullable Consumer<Throwable> onError;

    /**
     * Sets who hears of an {@link Error} that ends one of the threads, or that it passes to {@link OutOfMemory#check}.
     * The handler runs on that thread, which may hold any lock and have no memory.
     */
    public void onError(Consumer<Throwable> handler) {
        // Initializes the class while there is memory.
        OutOfMemory.check(null);
        onError = handler;
    }

    /** Returns whether the current thread has an owner that listens. Allocates nothing. */
    public static boolean reportToOwner(Error error) {
        Consumer<Throwable> handler = Thread.currentThread().getUncaughtExceptionHandler() instanceof Reporter reporter
                ? reporter.owner.onError
                : null;
        if (handler != null) {
            handler.accept(error);
        }
        return handler != null;
    }

    /**
     * Counts an incident for the member that owns the current thread, so that members in one JVM stay apart. Does
     * nothing on a thread without an owner.
     */
    public static void report(Incident incident, String detail) {
        if (Thread.currentThread().getUncaughtExceptionHandler() instanceof Reporter reporter) {
            reporter.owner.incidents.add(incident, detail, System.nanoTime());
        }
    }

    /** Counts a connection, call or response that a port of the current thread's owner gives up for lack of room. */
    public static void countRefusal() {
        if (Thread.currentThread().getUncaughtExceptionHandler() instanceof Reporter reporter) {
            reporter.owner.refusals.incrementAndGet();
        }
    }

    /** The number of {@linkplain #countRefusal refusals} so far. */
    public long refusals() {
        return refusals.get();
    }

    /** Forgets the {@linkplain #report reports} of an incident whose cause has ended. */
    public static void withdraw(Incident incident) {
        if (Thread.currentThread().getUncaughtExceptionHandler() instanceof Reporter reporter) {
            reporter.owner.incidents.remove(incident);
        }
    }

    /** What the threads of this owner have {@linkplain #report reported}. */
    public RecentIncidents incidents() {
        return incidents;
    }

    private record Reporter(ThreadOwner owner) implements Thread.UncaughtExceptionHandler {
        @Override
        public void uncaughtException(Thread thread, Throwable failure) {
            if (!(failure instanceof Error error && reportToOwner(error))) {
                thread.getThreadGroup().uncaughtException(thread, failure);
            }
        }
    }

    /** Returns a thread that is not started yet. */
    public Thread newThread(String name, Runnable task) {
        threads.removeIf(thread -> thread.getState() == Thread.State.TERMINATED);
        Thread thread = ThreadPools.daemon(name, () -> run(task));
        thread.setUncaughtExceptionHandler(new Reporter(this));
        threads.add(thread);
        return thread;
    }

    /**
     * Runs work that mostly waits for other members on a virtual thread, which counts as a thread of this owner. The
     * work must end by itself, in bounded time.
     */
    public <T> CompletableFuture<T> callOnVirtualThread(String name, Callable<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Thread thread = Thread.ofVirtual()
                .name(name)
                .inheritInheritableThreadLocals(false)
                .uncaughtExceptionHandler(new Reporter(this))
                .unstarted(() -> {
                    try {
                        result.complete(work.call());
                    } catch (Throwable failure) {
                        OutOfMemory.check(failure);
                        result.completeExceptionally(failure);
                    }
                });
        threads.removeIf(earlier -> earlier.getState() == Thread.State.TERMINATED);
        threads.add(thread);
        thread.start();
        return result;
    }

    private void run(Runnable task) {
        try {
            KernelThread self = KernelThread.current();
            if (self != null) {
                running.put(Thread.currentThread(), self);
            }
        } catch (OutOfMemoryError e) {
            // The task must still run: nobody else has it, and it may be the news that a lock is lost.
        }
        try {
            task.run();
        } finally {
            running.remove(Thread.currentThread());
        }
    }

    /**
     * The CPU time that a thread of this owner has used so far, if it runs or waits for a processor. Otherwise -1: it
     * sleeps or waits for a disk, or the system is not Linux. Java's own state of a thread does not tell these apart.
     */
    public long cpuNanosIfRunnable(Thread thread) {
        KernelThread known = running.get(thread);
        return known == null ? -1 : known.cpuNanosIfRunnable();
    }

    /** See {@link ThreadPools#create(String, int)}. */
    public ThreadPoolExecutor newPool(String name, int size) {
        return own(name, ThreadPools.create(name, size));
    }

    /** See {@link ThreadPools#create(String, int, int)}. */
    public ThreadPoolExecutor newPool(String name, int size, int queuedMax) {
        return own(name, ThreadPools.create(name, size, queuedMax));
    }

    private ThreadPoolExecutor own(String name, ThreadPoolExecutor pool) {
        pool.setThreadFactory(task -> newThread(name, task));
        pools.add(pool);
        return pool;
    }

    /** The threads that have started and not ended. */
    public List<Thread> alive() {
        return threads.stream().filter(Thread::isAlive).toList();
    }

    /** Makes {@link #pausePoint} block until the future completes. */
    public void pauseUntil(CompletableFuture<Void> end) {
        pause = end;
    }

    public boolean isPaused() {
        CompletableFuture<Void> end = pause;
        return end != null && !end.isDone();
    }

    /** Blocks during a pause. Loops call it between two rounds, where they hold no lock. */
    public void pausePoint() {
        CompletableFuture<Void> end = pause;
        if (end != null) {
            end.join();
        }
    }

    /**
     * Shuts the pools down and waits for all other threads. Those from {@link #newThread} must have been told to end.
     *
     * @return the names of the threads that still run after the limit, or after an interrupt of the caller
     */
    public List<String> awaitEnd(Duration limit) {
        pools.forEach(ExecutorService::shutdown);
        long deadline = System.nanoTime() + limit.toNanos();
        try {
            // A thread may start another before it ends.
            for (List<Thread> left = others(); !left.isEmpty() && deadline - System.nanoTime() > 0; left = others()) {
                TimeUnit.NANOSECONDS.timedJoin(left.getFirst(), deadline - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return others().stream().map(Thread::getName).toList();
    }

    private List<Thread> others() {
        return alive().stream()
                .filter(thread -> thread != Thread.currentThread())
                .toList();
    }
}
