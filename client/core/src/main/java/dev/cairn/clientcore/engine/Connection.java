package dev.cairn.clientcore.engine;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Lease;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.clientcore.port.EndpointChooser;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.threads.ThreadOwner;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads of the clients of one member or cluster, the way to its services, and all that is open. The public
 * methods and {@link #open} are for any thread; the rest is confined to the client thread.
 */
public final class Connection {
    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);
    private static final Duration THREADS_LIMIT = Duration.ofSeconds(1);

    private static final long ROOT_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final Duration REVOCATION_LIMIT = Duration.ofSeconds(3);

    private final ThreadOwner threads = new ThreadOwner();
    public final ClientThread thread;
    public final CallbackPool callbacks;

    /**
     * This pool reads long responses from the store, in order. Its queue holds the responses of the open calls and
     * watches.
     */
    final ThreadPoolExecutor decoder = new ThreadPoolExecutor(
            0, 1, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> threads.newThread("etcd-decode", task));

    public final LeaseRevocations revocations = new LeaseRevocations();
    public final ExpiryLeases expiryLeases;
    public final Contenders contenders;
    public final QuorumMonitor quorum;
    public final Counters counters = new Counters();
    public final UpdateQueues updates = new UpdateQueues();

    /** The heap that the keys of all unfinished listings take. */
    public long listedBytes;

    /** The number of asynchronous calls whose stages have not returned. */
    final AtomicInteger asyncCalls = new AtomicInteger();

    /** The size of the values that asynchronous calls have yet to write. */
    final AtomicLong asyncBytes = new AtomicLong();

    public final EndpointChooser endpoints;
    public final boolean failsOver;

    /** The size limit of one response, and of the values of all asynchronous writes together. */
    public final long bytesMax;

    private final Consumer<Throwable> onFailure;

    /** The open activities, each with the scope of the client that has opened it. */
    private final Map<Activity, Scope> activities = new LinkedHashMap<>();

    /** The scope of activities that serve several clients. */
    private final Scope shared = Scope.newRoot();

    private boolean watchesRoot;

    /**
     * The activity that is being registered. It is noted here first, because adding it to the map may run out of
     * memory.
     */
    private @Nullable Activity arriving;

    private boolean closed;

    private final AtomicInteger generation = new AtomicInteger();
    private int tokenGeneration;

    /** Whether the member waits for its first quorum. Any thread may read this. */
    private volatile boolean starting;

    /** The failure for which activities are aborted, unless the application has asked for that. */
    private @Nullable Throwable failure;

    /** The handler of failures is created in advance, because no memory may be left when it is needed. */
    private final Consumer<Throwable> recovery = this::abortAfter;

    /**
     * Starts the client thread.
     *
     * @param failsOver whether the next attempt may reach another member
     * @param heapBytes the memory budget
     * @param clock monotonic, in nanoseconds
     * @param onFailure is told when the client's own code has thrown, which ends all open activities. It must not block
     */
    public Connection(
            EndpointChooser endpoints,
            boolean failsOver,
            long heapBytes,
            LongSupplier clock,
            Consumer<Throwable> onFailure) {
        this(endpoints, failsOver, heapBytes, clock, onFailure, null);
        thread.start();
    }

    /**
     * Creates a connection without threads. A simulation runs the callbacks, and calls {@link ClientThread#runNext}
     * itself.
     */
    public Connection(
            EndpointChooser endpoints,
            boolean failsOver,
            long heapBytes,
            LongSupplier clock,
            Consumer<Throwable> onFailure,
            @Nullable Executor simulation) {
        this.endpoints = endpoints;
        this.failsOver = failsOver;
        this.bytesMax = heapBytes / 4;
        this.onFailure = onFailure;
        thread = new ClientThread(threads, clock, this::recover);
        callbacks = new CallbackPool(threads, thread, simulation);
        expiryLeases = new ExpiryLeases(thread);
        contenders = new Contenders(thread);
        quorum = new QuorumMonitor(this);
        Consumer<Throwable> recoveryLater = cause -> thread.execute(() -> recover(cause));
        threads.onError(cause -> OutOfMemory.outlast(recoveryLater, cause));
    }

    /** Runs a listener of the application on the callback pool. */
    public void notifyListener(Runnable listener) {
        thread.execute(() -> callbacks.enqueue(listener));
    }

    /**
     * Logs on a callback thread, because the cause's methods may be code of the application. Any thread may call this.
     */
    public void warn(String message, Throwable cause) {
        notifyListener(() -> {
            try {
                LOG.warn("{}: {}", message, cause.toString(), cause);
            } catch (RuntimeException e) {
                LOG.warn("{}: {}", message, cause.getClass().getName());
            }
        });
    }

    /** Starts the activity on the client thread. */
    void open(Activity activity) {
        thread.execute(() -> start(activity));
    }

    /** Starts the activity. It is aborted with the connection, unless it is {@linkplain #forget forgotten} before. */
    public void start(Activity activity) {
        start(activity, shared);
    }

    /** Starts the activity, which is also aborted when this scope is closed. */
    public void start(Activity activity, Scope scope) {
        arriving = activity;
        register(activity, scope);
        arriving = null;
        if (closed || scope.isClosed()) {
            activity.abort();
        } else {
            activity.start();
        }
    }

    private void register(Activity activity, Scope scope) {
        if (activities.putIfAbsent(activity, scope) == null) {
            counters.countActivity(activity, 1);
        }
    }

    /** Lets an activity that has been started end with this scope. */
    void assign(Activity activity, Scope scope) {
        activities.replace(activity, scope);
    }

    public void forget(Activity activity) {
        if (activities.remove(activity) != null) {
            counters.countActivity(activity, -1);
        }
    }

    private void recover(Throwable cause) {
        OutOfMemory.outlast(recovery, cause);
    }

    /**
     * Aborts all activities after a task has thrown. The task may have left anything half done, so no activity can be
     * trusted to go on.
     */
    private void abortAfter(Throwable cause) {
        onFailure.accept(cause);
        if (arriving != null) {
            register(arriving, shared);
        }
        Throwable before = failure;
        failure = cause;
        // Any other failure is a fault of the client, which would return. A member in the process ends with its client.
        boolean passes = cause instanceof OutOfMemoryError && endpoints.isRemote() && !closed;
        try {
            EtcdException full = new EtcdException(Reason.UNAVAILABLE, "the heap was full");
            endAll(passes ? activity -> activity.restart(full) : Activity::abort);
        } finally {
            failure = before;
        }
        String rest = passes ? ", but its kept keys, caches and quorum listeners go on" : "";
        callbacks.runNow(
                () -> LOG.error("the client has failed; its calls, watches and locks have ended{}", rest, cause));
    }

    /** Aborts all activities in one task, so that no contender wins a lock that another contender gives up here. */
    private void endAll(Consumer<Activity> end) {
        for (Activity activity : List.copyOf(activities.keySet())) {
            try {
                end.accept(activity);
            } catch (RuntimeException | LinkageError e) {
                // The other activities must still be told of their end.
                forget(activity);
                callbacks.runNow(() -> LOG.error("failed to end {}", activity, e));
            }
        }
    }

    /**
     * Ends all calls, watches, leases and locks, and waits this long for the revocations. The connection then accepts
     * new work.
     */
    public void reset(Duration limit) {
        CountDownLatch revoked = new CountDownLatch(1);
        thread.execute(() -> {
            endAll(Activity::abort);
            revocations.whenNoneLeft(revoked::countDown);
        });
        awaitRevocations(revoked, limit);
    }

    private static void awaitRevocations(CountDownLatch revoked, Duration limit) {
        if (!Uninterruptibles.awaitUninterruptibly(revoked, limit.toNanos(), TimeUnit.NANOSECONDS)) {
            LOG.debug("leases may be left to expire");
        }
    }

    /** Refuses new work, and then ends the open activities as {@link #reset} does. Idempotent. */
    public void close(Duration limit) {
        thread.execute(() -> closed = true);
        reset(limit);
        thread.execute(() -> {
            thread.stop();
            revocations.cancel();
            decoder.setKeepAliveTime(0, TimeUnit.NANOSECONDS);
            callbacks.close();
        });
    }

    /**
     * Closes a remote client for the application. A client in the process ends with its member instead. Any thread may
     * call this.
     */
    public void closeIfRemote(Scope scope) {
        if (!endpoints.isRemote()) {
            return;
        }
        if (scope.isRoot()) {
            disconnect();
        } else {
            scope.close().ifPresent(this::endClosedScopes);
        }
    }

    private void disconnect() {
        close(REVOCATION_LIMIT);
        endpoints.close();
        awaitThreads();
    }

    private void endClosedScopes(Scope root) {
        CountDownLatch revoked = new CountDownLatch(1);
        thread.execute(() -> {
            List<Activity> ending = activities.entrySet().stream()
                    .filter(entry -> entry.getValue().isClosed())
                    .map(Map.Entry::getKey)
                    .toList();
            ending.forEach(Activity::abort);
            quorum.dismissClosed();
            if (ending.isEmpty()) {
                revoked.countDown();
            } else {
                revocations.whenNoneLeft(revoked::countDown);
            }
            if (!watchesRoot) {
                watchesRoot = true;
                disconnectWhenCollected(new WeakReference<>(root));
            }
        });
        awaitRevocations(revoked, REVOCATION_LIMIT);
    }

    /**
     * A program that closes only {@code connect().withTimeout(t)} has no reference to the owner of the connection. Only
     * the garbage collector can tell it from a program that goes on using that owner.
     */
    private void disconnectWhenCollected(WeakReference<Scope> root) {
        if (root.refersTo(null)) {
            callbacks.runNow(this::disconnect);
        } else {
            thread.newTimer(() -> disconnectWhenCollected(root)).set(ROOT_CHECK_NANOS);
        }
    }

    /** Notes whether the member has yet to meet a quorum, which takes as long as the other instances need to start. */
    public void setStarting(boolean withoutFirstQuorum) {
        starting = withoutFirstQuorum;
    }

    public boolean isStarting() {
        return starting;
    }

    /**
     * Notes that the cluster's clock has jumped: a lease that keys share may then have less time left than it seems.
     */
    public void clockHasJumped() {
        thread.execute(expiryLeases::forget);
    }

    /**
     * Another cluster has replaced the client's, so leases are lost, and revisions and tokens mean nothing any more.
     * The transport must have ended the streams of the former cluster, and offer no member until {@code then} runs.
     */
    public void leaveCluster(Runnable then) {
        thread.execute(() -> {
            generation.incrementAndGet();
            tokenGeneration++;
            expiryLeases.forget();
            // The revocations go to the new cluster, which may have restored these leases from a backup.
            List.copyOf(activities.keySet()).stream()
                    .filter(Lease.class::isInstance)
                    .forEach(Activity::abort);
        });
        thread.execute(then);
    }

    /**
     * Returns how often the cluster has been replaced. A revision is valid within one generation. Any thread may call
     * this.
     */
    public int generation() {
        return generation.get();
    }

    /**
     * Returns whether a remote client no longer uses the connection over which it has read something. The cluster may
     * have been restored in between.
     */
    public boolean hasLeft(Optional<Endpoint> member) {
        return endpoints.isRemote() && !member.equals(endpoints.current());
    }

    /** Makes all users log in again before their next call. */
    public void forgetTokens() {
        thread.execute(() -> tokenGeneration++);
    }

    /** A token is valid while this number stays the same. */
    int tokenGeneration() {
        return tokenGeneration;
    }

    /** Sets the cause that calls report if they are aborted from now on. */
    public void explain(Throwable cause) {
        thread.execute(() -> failure = cause);
    }

    String closedText() {
        String text = endpoints.isRemote()
                ? "the client is closed, or the one from which it was derived"
                : "the member is closed";
        return failure == null ? text : text + ": " + failure;
    }

    /** Returns whether activities now end by a failure of the member or the client, instead of in order. */
    boolean hasFailed() {
        return failure != null;
    }

    /** Waits a second for the callbacks that are due after {@link #close}. An interrupt stays pending. */
    public void awaitThreads() {
        boolean interrupted = Thread.interrupted();
        threads.awaitEnd(THREADS_LIMIT);
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
