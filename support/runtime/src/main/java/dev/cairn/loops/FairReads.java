package dev.cairn.loops;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.threads.ThreadOwner;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Runs long reads so that neither a busy connection nor a very long read keeps the others waiting. Thread-safe.
 *
 * <p><b>Connections take turns</b> by start-time fair queueing: each has a clock that advances by the time its reads
 * take, and the connection with the earliest clock begins its next read. One that has read little therefore goes first.
 *
 * <p><b>Reads take turns</b> too. Up to {@value #THREADS} are in progress, each on its own thread, but only
 * {@value #RUNNING_MAX} run, so that the event loops keep their share of the cores. A read passes its turn on by
 * calling {@link #endSlice}.
 */
public final class FairReads implements Executor, QueueView {
    static final int THREADS = 8;
    static final int RUNNING_MAX = 2;

    /** The most reads of one connection that are in progress. */
    static final int SHARE_MAX = THREADS / 2;

    /** As many as there may be linearizable reads. Further ones are rejected. */
    static final int QUEUED_MAX = 20_000;

    /** The clocks of idle connections are forgotten when there are more of them than this. */
    private static final int IDLE_MAX = 4096;

    /** The executor whose turn the thread has. */
    private static final ThreadLocal<@Nullable FairReads> CURRENT = new ThreadLocal<>();

    /** Stands for the connection of the reads that run one at a time. */
    private static final Object SERIAL = new Object();

    /** The reads of one connection. Guarded by the lock; its clock and number change only while it is not ready. */
    private static final class Lane {
        final ArrayDeque<Runnable> waiting = new ArrayDeque<>(2);
        final int shareMax;
        int inProgress;
        long clockNanos;

        /** Orders lanes with the same clock by their arrival. */
        long number;

        Lane(int shareMax) {
            this.shareMax = shareMax;
        }

        boolean isIdle() {
            return waiting.isEmpty() && inProgress == 0;
        }
    }

    /** Lets threads run in the order of their arrival. Fray, which explores this class, cannot run a fair semaphore. */
    private static final class Turns {
        private final ReentrantLock lock = new ReentrantLock();
        private final Condition oneEnded = lock.newCondition();

        @GuardedBy("lock")
        private long asked;

        @GuardedBy("lock")
        private long ended;

        void await() {
            lock.lock();
            try {
                long number = asked++;
                while (number >= ended + RUNNING_MAX) {
                    oneEnded.awaitUninterruptibly();
                }
            } finally {
                lock.unlock();
            }
        }

        void end() {
            lock.lock();
            try {
                ended++;
                oneEnded.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }

    private final ExecutorService pool;
    private final NanoClock clock;
    private final Turns turns = new Turns();
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Map<Object, Lane> lanes = new HashMap<>();

    /** The lanes that may begin a read. */
    @GuardedBy("lock")
    private final NavigableSet<Lane> ready = new TreeSet<>(
            Comparator.<Lane>comparingLong(lane -> lane.clockNanos).thenComparingLong(lane -> lane.number));

    /** The clock of the lane that began a read last. No lane that becomes ready is earlier. */
    @GuardedBy("lock")
    private long nowNanos;

    @GuardedBy("lock")
    private long lastNumber;

    @GuardedBy("lock")
    private int queued;

    @GuardedBy("lock")
    private int workers;

    @GuardedBy("lock")
    private int idleLanes;

    public FairReads(ThreadOwner threads, NanoClock clock) {
        this.pool = threads.newPool("etcd-read", THREADS);
        this.clock = clock;
    }

    /**
     * The executor for the reads of a connection.
     *
     * @param connection equal for all calls of one connection; null for work of the member itself
     */
    public Executor of(@Nullable Object connection) {
        return connection == null ? this : read -> submit(connection, read);
    }

    /** The executor for reads of which only one may be in progress. They take turns with all others. */
    public Executor serial() {
        return of(SERIAL);
    }

    /** Runs work that belongs to no connection. */
    @Override
    public void execute(Runnable read) {
        submit(this, read);
    }

    /** Lets the other reads in progress run for one slice each. Only a read of this executor may call it. */
    public void endSlice() {
        turns.end();
        turns.await();
    }

    /** As {@link #endSlice}, for a read that also runs on other threads, where this does nothing. */
    public static void endSliceIfReader() {
        FairReads readers = CURRENT.get();
        if (readers != null) {
            readers.endSlice();
        }
    }

    /** Rejects further reads. Those that were accepted still run. */
    public void shutdown() {
        pool.shutdown();
    }

    private void submit(Object connection, Runnable read) {
        synchronized (lock) {
            if (queued == QUEUED_MAX || pool.isShutdown()) {
                throw new RejectedExecutionException("too many reads, or the member stops");
            }
            if (workers < THREADS) {
                pool.execute(this::work);
                workers++;
            }
            Lane lane = lanes.get(connection);
            if (lane == null) {
                lane = new Lane(SERIAL.equals(connection) ? 1 : SHARE_MAX);
                lanes.put(connection, lane);
            } else if (lane.isIdle()) {
                idleLanes--;
            }
            lane.waiting.add(read);
            queued++;
            if (lane.waiting.size() == 1) {
                offer(lane);
            }
        }
    }

    /** Makes a lane ready if it may begin a read. It must not be ready already. */
    @GuardedBy("lock")
    private void offer(Lane lane) {
        if (!lane.waiting.isEmpty() && lane.inProgress < lane.shareMax) {
            lane.clockNanos = Math.max(lane.clockNanos, nowNanos);
            lane.number = ++lastNumber;
            ready.add(lane);
        }
    }

    private void work() {
        while (true) {
            Lane lane;
            Runnable read;
            synchronized (lock) {
                lane = ready.pollFirst();
                if (lane == null) {
                    workers--;
                    return;
                }
                nowNanos = lane.clockNanos;
                read = lane.waiting.remove();
                queued--;
                lane.inProgress++;
                offer(lane);
            }
            run(lane, read);
        }
    }

    private void run(Lane lane, Runnable read) {
        turns.await();
        long begun = clock.nanos();
        try {
            CURRENT.set(this);
            read.run();
        } catch (RuntimeException | Error e) {
            // The thread must go on: other reads may be waiting for it.
            Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), e);
        } finally {
            CURRENT.remove();
            turns.end();
        }
        finished(lane, clock.nanos() - begun);
    }

    private void finished(Lane lane, long tookNanos) {
        synchronized (lock) {
            ready.remove(lane);
            lane.inProgress--;
            lane.clockNanos += tookNanos;
            offer(lane);
            if (lane.isIdle() && ++idleLanes > IDLE_MAX) {
                lanes.values().removeIf(Lane::isIdle);
                idleLanes = 0;
            }
        }
    }

    @Override
    public int size() {
        synchronized (lock) {
            return queued;
        }
    }

    @Override
    public int sizeMax() {
        return QUEUED_MAX;
    }

    @Override
    public long bytes() {
        return 0;
    }

    @Override
    public long bytesMax() {
        return Long.MAX_VALUE;
    }
}
