package dev.cairn.member.meter;

import dev.cairn.loops.QueueView;
import dev.cairn.memory.FillLevel;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.store.StoreSpace;
import dev.cairn.telemetry.metrics.CairnMetrics;
import dev.cairn.watch.WatchHub;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.LongSupplier;

/** Metrics of the sizes of queues and storage, read at each scrape. Thread-safe. */
public final class QueueMetrics {
    private final CairnMetrics metrics;

    public QueueMetrics(CairnMetrics metrics) {
        this.metrics = metrics;
    }

    public void register(String name, QueueView queue) {
        if (queue.sizeMax() < Integer.MAX_VALUE) {
            metrics.queueEntries.with(name).setSupplier(queue::size);
            metrics.queueEntriesMax.with(name).set(queue.sizeMax());
        }
        if (queue.bytesMax() < Long.MAX_VALUE) {
            metrics.queueBytes.with(name).setSupplier(queue::bytes);
            metrics.queueBytesMax.with(name).set(queue.bytesMax());
        }
    }

    /** The queue of a thread pool. */
    public void register(String name, ExecutorService pool) {
        if (pool instanceof ThreadPoolExecutor threads) {
            metrics.queueEntries.with(name).setSupplier(() -> threads.getQueue().size());
            metrics.queueEntriesMax
                    .with(name)
                    .set(threads.getQueue().size() + threads.getQueue().remainingCapacity());
        }
    }

    /**
     * All accounts. Those that clients fill also appear as queues, which the alert and the doctor watch. The limit of
     * such a queue is the use at which clients begin to wait or to be refused.
     */
    public void register(MemoryPlan plan) {
        metrics.showAccounts(plan);
        for (MemoryUse use : List.of(MemoryUse.LEASES, MemoryUse.USERS)) {
            MemoryAccount account = plan.account(use);
            registerBytes(use.label(), account::used, account::capacityAtRest);
        }
        for (MemoryUse use : List.of(MemoryUse.REQUESTS, MemoryUse.RESPONSES)) {
            MemoryAccount account = plan.account(use);
            registerBytes(use.label(), account::used, () -> FillLevel.BULK.of(account.capacity()));
        }
        registerConnections(plan.account(MemoryUse.CONNECTIONS), plan.account(MemoryUse.WATCHERS));
    }

    /**
     * The queue is full when new connections or new watchers are refused. The ports keep the rest of their account for
     * streams. Bursts of other work do not change the limit.
     */
    private void registerConnections(MemoryAccount connections, MemoryAccount watchers) {
        registerBytes(
                "connections",
                () -> connections.used() + watchers.used(),
                () -> Math.min(
                        FillLevel.ORDINARY.of(connections.capacityAtRest()) + watchers.used(),
                        watchers.capacityAtRest() + connections.used()));
    }

    private void registerBytes(String name, LongSupplier used, LongSupplier limit) {
        metrics.queueBytes.with(name).setSupplier(used::getAsLong);
        metrics.queueBytesMax.with(name).setSupplier(limit::getAsLong);
    }

    public void register(WatchHub watches) {
        metrics.queueEntries.with("watch-events").setSupplier(watches::eventsPending);
        metrics.queueBytes.with("watch-events").setSupplier(watches::bytesPending);
        metrics.queueBytesMax.with("watch-events").set(watches.bytesPendingMax());
    }

    public void register(StoreSpace store) {
        metrics.queueBytes.with("store-overlay").setSupplier(store::overlayBytes);
        metrics.queueBytesMax.with("store-overlay").set(store.overlayBytesMax());
        metrics.compressionSavedBytes.setSupplier(store::savedBytes);
        metrics.slowReadersDropped.setSupplier(store::droppedReaders);
        metrics.lmdbPageSizeBytes.setSupplier(() -> store.backendStats().pageBytes());
        metrics.lmdbPages.setSupplier(() -> store.backendStats().pages());
        metrics.lmdbPagesFree.setSupplier(() -> store.backendStats().pagesFree());
        metrics.lmdbMapSizeBytes.setSupplier(() -> store.backendStats().mapBytes());
        metrics.lmdbReaders.setSupplier(() -> store.backendStats().readers());
        metrics.lmdbReadersMax.setSupplier(() -> store.backendStats().readersMax());
    }
}
