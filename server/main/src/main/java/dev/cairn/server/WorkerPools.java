package dev.cairn.server;

import dev.cairn.loops.FairReads;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.threads.ThreadOwner;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;

/**
 * The thread pools that the parts of a member share; see {@code docs/internals/threads.md}. Creating a pool also shows
 * its queue in the metrics and says how it ends. Created and shut down by one thread; the pools are thread-safe.
 */
final class WorkerPools {
    /** More than one, because one may wait for a long reader of an old store. */
    private static final int STORE_THREADS = 2;

    /** Enough for one login of each of many connections, besides those of a few that send a lot. */
    private static final int PASSWORDS_WAITING_MAX = 8192;

    /** What {@link #shutdown} does to a pool. */
    private enum End {
        /** Its tasks may finish. Closing the store waits for running reads, and admits no new ones. */
        DRAIN,
        INTERRUPT,
        /** The pool is still needed, and ends with the log. */
        WITH_LOG
    }

    final ExecutorService segments;
    final FairReads readers;
    final ExecutorService probes;
    final ExecutorService fullScans;
    final ExecutorService backups;
    final ExecutorService profiler;
    final ExecutorService scrapes;
    final ExecutorService storeWork;
    final ExecutorService passwords;

    private final QueueMetrics queues;
    private final ThreadOwner owner;
    private final List<Runnable> stops = new ArrayList<>();

    WorkerPools(ThreadOwner owner, QueueMetrics queues) {
        this.owner = owner;
        this.queues = queues;
        segments = pool("etcd-segment", 1, End.WITH_LOG);
        readers = readers();
        probes = pool("etcd-probe", 1, End.DRAIN);
        fullScans = pool("etcd-slow", 1, End.DRAIN);
        backups = pool("etcd-backup", 1, End.DRAIN);
        profiler = pool("etcd-profile", 1, End.INTERRUPT);
        scrapes = pool("etcd-scrape", 1, End.DRAIN);
        storeWork = pool("etcd-store", STORE_THREADS, End.DRAIN);
        passwords = passwords();
    }

    private FairReads readers() {
        FairReads reads = new FairReads(owner, NanoClock.SYSTEM);
        queues.register("etcd-read", reads);
        stops.add(reads::shutdown);
        return reads;
    }

    /** Hashing takes tens of milliseconds by design. Half of the cores stay free for all other work. */
    private ExecutorService passwords() {
        String name = "etcd-password";
        int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        return register(name, owner.newPool(name, threads, PASSWORDS_WAITING_MAX), End.DRAIN);
    }

    private ExecutorService pool(String name, int threads, End end) {
        return register(name, owner.newPool(name, threads), end);
    }

    private ExecutorService register(String name, ExecutorService pool, End end) {
        queues.register(name, pool);
        if (end != End.WITH_LOG) {
            stops.add(end == End.INTERRUPT ? pool::shutdownNow : pool::shutdown);
        }
        return pool;
    }

    /** Shuts down all pools but {@link #segments}. */
    void shutdown() {
        stops.forEach(Runnable::run);
    }
}
