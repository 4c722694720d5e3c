package dev.cairn.server.meter;

import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.server.apply.LeaseMemory;
import dev.cairn.server.metrics.CairnMetrics;
import dev.cairn.server.thread.QueueView;
import dev.cairn.watch.WatchHub;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;

/** Metrics of the sizes of queues and storage, read at each scrape. Thread-safe. */
public final class QueueMetrics {
    private final CairnMetrics metrics;

    public QueueMetrics(CairnMetrics metrics) {
        this.metrics = metrics;
    }

    public void register(String name, QueueView queue) {
        if (queue.sizeMax() < Integer.MAX_VALUE) {
            metrics.queueEntries.with(name).follow(queue::size);
            metrics.queueEntriesMax.with(name).set(queue.sizeMax());
        }
        if (queue.bytesMax() < Long.MAX_VALUE) {
            metrics.queueBytes.with(name).follow(queue::bytes);
            metrics.queueBytesMax.with(name).set(queue.bytesMax());
        }
    }

    /** The queue of a thread pool. */
    public void register(String name, ExecutorService pool) {
        if (pool instanceof ThreadPoolExecutor threads) {
            metrics.queueEntries.with(name).follow(() -> threads.getQueue().size());
            metrics.queueEntriesMax
                    .with(name)
                    .set(threads.getQueue().size() + threads.getQueue().remainingCapacity());
        }
    }

    public void register(LeaseMemory leases) {
        metrics.queueBytes.with("leases").follow(leases::bytes);
        metrics.queueBytesMax.with("leases").set(leases.bytesMax());
    }

    public void register(WatchHub watches) {
        metrics.queueEntries.with("watch-events").follow(watches::eventsPending);
        metrics.queueBytes.with("watch-events").follow(watches::bytesPending);
        metrics.queueBytesMax.with("watch-events").set(watches.bytesPendingMax());
    }

    public void register(MvccStore store) {
        metrics.queueBytes.with("store-overlay").follow(store::overlayBytes);
        metrics.queueBytesMax.with("store-overlay").set(store.overlayBytesMax());
        metrics.compressionSavedBytes.follow(store::savedBytes);
        metrics.lmdbPageSizeBytes.follow(() -> store.storage().pageBytes());
        metrics.lmdbPages.follow(() -> store.storage().pages());
        metrics.lmdbPagesFree.follow(() -> store.storage().pagesFree());
        metrics.lmdbMapSizeBytes.follow(() -> store.storage().mapBytes());
        metrics.lmdbReaders.follow(() -> store.storage().readers());
        metrics.lmdbReadersMax.follow(() -> store.storage().readersMax());
    }
}
