package dev.cairn.member.snapshot;

import dev.cairn.config.Release;
import dev.cairn.loops.Duty;
import dev.cairn.member.loop.LogLoop;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.ConfStateFormat;
import dev.cairn.member.membership.V2StoreFormat;
import dev.cairn.mvcc.Flusher;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalDirectory;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a Raft snapshot whenever enough entries have been applied since the last one, or large entries have filled
 * more segments than are to be kept, and then releases the log before it.
 *
 * <p>The apply loop marks an index. This duty, on the housekeeping thread, waits until the store is durable up to that
 * index, writes the {@code .snap} file, and only then has the log record it. So the log never starts after the durable
 * state of the store: whenever the process crashes, each entry is in the log or in the store.
 */
public final class SnapshotDuty implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotDuty.class);
    private static final long PURGE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** The segment with a new snapshot's index stays, and so does the one that is being written. */
    private static final int UNRELEASABLE_SEGMENTS = 2;

    private record Mark(long index, long term, Cluster.View cluster, boolean forced) {}

    private final Cluster cluster;
    private final Flusher flusher;
    private final SnapStore snapshots;
    private final LogLoop log;
    private final long entriesBetween;
    private final int filesKept;
    private final Path walDirectory;
    private final WalWriter wal;
    private final int segmentsKept;
    private final LongSupplier firstNeeded;
    private final long neededBytesMax;
    /**
     * The snapshot to write. Set by the apply loop while it is null; cleared by this duty when the snapshot is written.
     */
    private volatile @Nullable Mark mark;

    private volatile boolean forced;
    private volatile long lastIndex;
    private long nextPurgeNanos;

    /** Set when the log has released segments. Deleting them soon keeps a fast log from piling up gigabytes. */
    private final AtomicBoolean recorded = new AtomicBoolean();

    /**
     * @param entriesBetween a snapshot is written when more than this many entries have been applied since the last
     * @param filesKept how many {@code .snap} files to keep; 0 for all
     * @param wal used only to find the segments that it still holds
     * @param segmentsKept how many log segments to keep; 0 for all
     * @param firstNeeded returns the first entry that the receiver of a snapshot needs. Its segments are kept in
     *     addition, unless they take more than {@code neededBytesMax}
     * @param lastIndex the index of the newest snapshot
     */
    public SnapshotDuty(
            Cluster cluster,
            Flusher flusher,
            SnapStore snapshots,
            LogLoop log,
            long entriesBetween,
            int filesKept,
            Path walDirectory,
            WalWriter wal,
            int segmentsKept,
            LongSupplier firstNeeded,
            long neededBytesMax,
            long lastIndex,
            long nowNanos) {
        this.cluster = cluster;
        this.flusher = flusher;
        this.snapshots = snapshots;
        this.log = log;
        this.entriesBetween = entriesBetween;
        this.filesKept = filesKept;
        this.walDirectory = walDirectory;
        this.wal = wal;
        this.segmentsKept = segmentsKept;
        this.firstNeeded = firstNeeded;
        this.neededBytesMax = neededBytesMax;
        this.lastIndex = lastIndex;
        this.nextPurgeNanos = nowNanos + PURGE_INTERVAL_NANOS;
    }

    /**
     * Requests a snapshot at the entry that is being applied, regardless of how few entries there are since the last.
     * Apply loop only.
     */
    public void force() {
        forced = true;
    }

    /**
     * A snapshot from the leader has replaced the store. It is already on disk and recorded in the log. Apply loop
     * only.
     */
    public void onInstalled(long index) {
        lastIndex = index;
        mark = null;
    }

    /** An entry has been applied. Apply loop only. */
    public void onApplied(long index, long term) {
        if ((forced || index - lastIndex > entriesBetween || holdsTooManySegments()) && mark == null) {
            LOG.atInfo()
                    .setMessage("triggering snapshot")
                    .addKeyValue("local-member-applied-index", index)
                    .addKeyValue("local-member-snapshot-index", lastIndex)
                    .addKeyValue("local-member-snapshot-count", entriesBetween)
                    .addKeyValue("snapshot-forced", forced)
                    .log();
            mark = new Mark(index, term, cluster.view(), forced);
            forced = false;
        }
    }

    private boolean holdsTooManySegments() {
        return segmentsKept > 0 && wal.heldSegments() - UNRELEASABLE_SEGMENTS > segmentsKept;
    }

    private long firstKeptSequence() throws IOException {
        // In this order: a snapshot that is sent later is at least as new as the first segment that is held now.
        long held = wal.firstHeldSequence();
        long needed = firstNeeded.getAsLong();
        return needed == Long.MAX_VALUE
                ? held
                : Math.min(held, WalDirectory.firstSequenceFor(walDirectory, needed, neededBytesMax));
    }

    @Override
    public int doWork(long nowNanos) throws IOException {
        if (recorded.getAndSet(false) || nowNanos - nextPurgeNanos >= 0) {
            nextPurgeNanos = nowNanos + PURGE_INTERVAL_NANOS;
            snapshots.purge(filesKept);
            // A received database is no longer needed once the store is durable beyond its index.
            snapshots.purgeDatabases(flusher.durableIndex() + 1);
            WalDirectory.purge(walDirectory, segmentsKept, firstKeptSequence());
        }
        Mark due = mark;
        if (due == null || flusher.durableIndex() < due.index()) {
            return 0;
        }
        SnapshotMetadata metadata =
                new SnapshotMetadata(ConfStateFormat.confState(due.cluster()), due.index(), due.term());
        snapshots.save(new Snapshot(V2StoreFormat.encode(due.cluster()), metadata));
        log.markSnapshot(metadata, () -> {
            recorded.set(true);
            LOG.atInfo()
                    .setMessage("saved snapshot to disk")
                    .addKeyValue("snapshot-index", due.index())
                    .log();
            String target = due.cluster().downgradeTarget();
            if (due.forced() && target != null) {
                // The older release starts at this snapshot, after the entries that it cannot apply.
                LOG.atInfo()
                        .setMessage("The server is ready to downgrade")
                        .addKeyValue("target-version", target)
                        .addKeyValue("server-version", Release.ETCD_VERSION)
                        .log();
            }
        });
        lastIndex = Math.max(lastIndex, due.index());
        mark = null;
        return 1;
    }
}
