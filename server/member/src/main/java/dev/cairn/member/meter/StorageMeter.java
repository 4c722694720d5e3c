package dev.cairn.member.meter;

import dev.cairn.member.snapshot.ReceivedStores;
import dev.cairn.mvcc.StoreMeter;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.wal.SnapListener;
import dev.cairn.wal.WalListener;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts what the log, the store and the snapshot files report. Thread-safe. */
public final class StorageMeter implements StoreMeter, WalListener, SnapListener, ReceivedStores.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(StorageMeter.class);
    private static final double NANOS_PER_MILLI = TimeUnit.MILLISECONDS.toNanos(1);

    private final Metrics metrics;

    public StorageMeter(Metrics metrics) {
        this.metrics = metrics;
    }

    @Override
    public void onPut(long bytes) {
        metrics.mvcc.putTotal.increment();
        metrics.mvcc.totalPutSizeInBytes.add(bytes);
    }

    @Override
    public void onDelete() {
        metrics.mvcc.deleteTotal.increment();
    }

    @Override
    public void onRange() {
        metrics.mvcc.rangeTotal.increment();
    }

    @Override
    public void onTxn() {
        metrics.mvcc.txnTotal.increment();
    }

    @Override
    public void onCommit(long durationNanos, long operations) {
        metrics.disk.backendCommitDurationSeconds.observeNanos(durationNanos);
    }

    @Override
    public void onBackendCommit(long durationNanos) {
        metrics.disk.backendCommitWriteDurationSeconds.observeNanos(durationNanos);
    }

    @Override
    public void onDefragmenting(boolean running) {
        metrics.disk.defragInflight.set(running);
    }

    @Override
    public void onCompactionStep(long durationNanos, long revisionsRemoved) {
        metrics.mvcc.dbCompactionKeysTotal.add(revisionsRemoved);
        metrics.mvcc.dbCompactionPauseDurationMilliseconds.observe(durationNanos / NANOS_PER_MILLI);
    }

    @Override
    public void onCompactionScheduled(long durationNanos) {
        metrics.mvcc.indexCompactionPauseDurationMilliseconds.observe(durationNanos / NANOS_PER_MILLI);
    }

    @Override
    public void onHash(long durationNanos) {
        metrics.mvcc.hashDurationSeconds.observeNanos(durationNanos);
    }

    @Override
    public void onHashKv(long durationNanos) {
        metrics.mvcc.hashRevDurationSeconds.observeNanos(durationNanos);
    }

    @Override
    public void onCompactionFinished(long revision, long durationNanos, long revisionsRemoved) {
        LOG.atInfo()
                .setMessage("finished scheduled compaction")
                .addKeyValue("compact-revision", revision)
                .addKeyValue("took", Duration.ofNanos(durationNanos))
                .addKeyValue("number-of-keys-compacted", revisionsRemoved)
                .log();
        metrics.mvcc.dbCompactionTotalDurationMilliseconds.observe(durationNanos / NANOS_PER_MILLI);
        metrics.mvcc.dbCompactionLast.set(TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis()));
    }

    @Override
    public void onDefragment(long durationNanos, long blockingNanos) {
        metrics.disk.backendDefragBlockingDurationSeconds.observeNanos(blockingNanos);
        metrics.disk.backendDefragDurationSeconds.observeNanos(durationNanos);
    }

    @Override
    public void written(long bytes, long nanos) {
        metrics.disk.walWriteBytesTotal.add(bytes);
        metrics.disk.walWriteDurationSeconds.observeNanos(nanos);
    }

    @Override
    public void synced(long nanos) {
        metrics.disk.walFsyncDurationSeconds.observeNanos(nanos);
    }

    @Override
    public void snapshotEncoded(long nanos) {
        metrics.disk.snapSaveMarshallingDurationSeconds.observeNanos(nanos);
    }

    @Override
    public void snapshotSynced(long nanos) {
        metrics.disk.snapFsyncDurationSeconds.observeNanos(nanos);
    }

    @Override
    public void snapshotSaved(long nanos) {
        metrics.disk.snapSaveTotalDurationSeconds.observeNanos(nanos);
    }

    @Override
    public void databaseSynced(long nanos) {
        metrics.disk.snapDbFsyncDurationSeconds.observeNanos(nanos);
    }

    @Override
    public void databaseSaved(long nanos) {
        metrics.disk.snapDbSaveTotalDurationSeconds.observeNanos(nanos);
    }
}
