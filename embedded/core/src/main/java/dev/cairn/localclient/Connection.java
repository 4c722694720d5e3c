package dev.cairn.localclient;

import dev.cairn.client.EtcdException;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.transport.inprocess.InProcessPort;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads of the clients of one member or cluster, the way to its services, and all that is open. Thread-safe. */
public final class Connection implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);
    private static final int CALLBACK_THREADS_MAX = 256;
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    /** Between two attempts. They cost little without a network, and an election takes few of these. */
    static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Supplier<Optional<InProcessPort>> ports;
    private final boolean failsOver;
    private final long responseBytesMax;
    private final ThreadOwner threads = new ThreadOwner();
    private final ScheduledThreadPoolExecutor clientThread =
            new ScheduledThreadPoolExecutor(1, task -> threads.newThread("etcd-client", task));
    private final ForkJoinPool callbacks = newCallbackPool();

    /** Held by each task of the client thread. Tasks that come after its end run on their callers' threads. */
    private final Object turn = new Object();

    private final Set<Runnable> open = ConcurrentHashMap.newKeySet();
    private final Set<RenewedLease> leases = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /**
     * @param ports returns the port for the next attempt; none while no member serves clients
     * @param failsOver whether that may be the port of another member
     * @param heapBytes the member's memory budget
     */
    public Connection(Supplier<Optional<InProcessPort>> ports, boolean failsOver, long heapBytes) {
        this.ports = ports;
        this.failsOver = failsOver;
        this.responseBytesMax = heapBytes / 4;
        clientThread.setRemoveOnCancelPolicy(true);
        clientThread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** A callback that waits for another future makes this kind of pool add a thread, instead of a deadlock. */
    private static ForkJoinPool newCallbackPool() {
        ClassLoader application = Thread.currentThread().getContextClassLoader();
        ForkJoinPool.ForkJoinWorkerThreadFactory factory = pool -> {
            ForkJoinWorkerThread thread = new ForkJoinWorkerThread(pool) {};
            thread.setName("etcd-callback");
            thread.setContextClassLoader(application);
            return thread;
        };
        int parallelism =
                Math.min(CALLBACK_THREADS_MAX, Math.max(4, Runtime.getRuntime().availableProcessors()));
        return new ForkJoinPool(
                parallelism, factory, null, true, 0, CALLBACK_THREADS_MAX, 1, pool -> true, 1, TimeUnit.MINUTES);
    }

    Optional<InProcessPort> port() {
        return ports.get();
    }

    boolean failsOver() {
        return failsOver;
    }

    long responseBytesMax() {
        return responseBytesMax;
    }

    /** Runs a task on the client thread. */
    void execute(Runnable task) {
        try {
            clientThread.execute(() -> runInTurn(task));
        } catch (RejectedExecutionException e) {
            runInTurn(task);
        }
    }

    /** Runs a task on the client thread after a delay, unless the connection is closed by then. */
    Future<?> schedule(long nanos, Runnable task) {
        try {
            return clientThread.schedule(() -> runInTurn(task), nanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.completedFuture(null);
        }
    }

    private void runInTurn(Runnable task) {
        synchronized (turn) {
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.error("task of the client failed", e);
            }
        }
    }

    /** Runs code of the application. After {@link #close}, only its own threads have any to run. */
    void callback(Runnable task) {
        try {
            callbacks.execute(task);
        } catch (RejectedExecutionException e) {
            task.run();
        }
    }

    /** Like {@link #callback}, for code that is likely to block for long. It does not take a thread from others. */
    public void notifyListener(Runnable listener) {
        callback(() -> {
            try {
                ForkJoinPool.managedBlock(new ForkJoinPool.ManagedBlocker() {
                    @Override
                    public boolean block() {
                        listener.run();
                        return true;
                    }

                    @Override
                    public boolean isReleasable() {
                        return false;
                    }
                });
            } catch (InterruptedException e) {
                // A pool that is shutting down may refuse to wait.
                listener.run();
            }
        });
    }

    /** Runs the action when the connection ends, unless it is {@linkplain #forget forgotten} before. */
    void atEnd(Runnable action) {
        open.add(action);
        if (closed && open.remove(action)) {
            action.run();
        }
    }

    void forget(Runnable action) {
        open.remove(action);
    }

    /** The number of calls, watches and contenders. */
    int openCount() {
        return open.size();
    }

    /** Those whose revocation has not ended. */
    Set<RenewedLease> leases() {
        return leases;
    }

    boolean isClosed() {
        return closed;
    }

    static EtcdException closedError() {
        return new EtcdException(EtcdException.Reason.CLOSED, "the member is closed");
    }

    /** Ends all calls, watches, leases and locks. The leases are revoked if that takes less than a second. */
    public void endAll() {
        runEndActions();
        CompletableFuture<?>[] revocations =
                leases.stream().map(RenewedLease::lose).toArray(CompletableFuture<?>[]::new);
        try {
            CompletableFuture.allOf(revocations).get(CLOSE_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("leases are left to expire", e);
        }
    }

    /** In one turn, so that no contender wins a lock that another one gives up here. */
    private void runEndActions() {
        synchronized (turn) {
            for (Runnable action : List.copyOf(open)) {
                if (open.remove(action)) {
                    action.run();
                }
            }
        }
    }

    /** Callbacks that are due still run. This waits a second for them. Idempotent. */
    @Override
    public void close() {
        endAll();
        closed = true;
        runEndActions();
        leases.forEach(RenewedLease::lose);
        clientThread.shutdown();
        threads.awaitEnd(CLOSE_LIMIT);
        callbacks.shutdown();
        if (ForkJoinTask.getPool() != callbacks) {
            try {
                callbacks.awaitTermination(CLOSE_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
