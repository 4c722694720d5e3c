package dev.cairn.member;

import dev.cairn.auth.AuthStore;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.lease.Lessor;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.snapshot.ReceivedStores;
import dev.cairn.member.snapshot.SnapshotDuty;
import dev.cairn.mvcc.backend.Retired;
import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.mvcc.store.StoreWrites;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.watch.WatchHub;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the store of a running member with that of a snapshot, and reloads all components that keep parts of the
 * store in memory. Confined to the apply loop, between two entries. The snapshot is already recorded in the log.
 *
 * <p>The order matters: leases are restored before the store attaches keys to them, and everything else before the
 * watchers are notified that the revision has jumped.
 */
final class SnapshotInstaller {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotInstaller.class);

    /** The components to restore from the new store. */
    record Parts(
            StoreWrites store,
            Lessor lessor,
            AuthStore users,
            Alarms alarms,
            Cluster cluster,
            WatchHub watches,
            SnapshotDuty snapshots) {}

    private final Parts parts;
    private final ReceivedStores incoming;
    private final Executor waiting;
    private final Runnable removedSelf;

    /**
     * @param waiting runs tasks that wait for the last readers of the old store
     * @param removedSelf runs when the snapshot shows that this member has been removed from the cluster
     */
    SnapshotInstaller(Parts parts, ReceivedStores incoming, Executor waiting, Runnable removedSelf) {
        this.parts = parts;
        this.incoming = incoming;
        this.waiting = waiting;
        this.removedSelf = removedSelf;
    }

    void install(Snapshot snapshot) throws IOException {
        long begun = System.nanoTime();
        long index = snapshot.metadata().index();
        long before = parts.store().currentRevision();
        FailPoint.APPLY_BEFORE_OPEN_SNAPSHOT.hit();
        try (StoreReplacement newer = incoming.take(snapshot.metadata())) {
            retire(parts.store().replace(newer));
        }
        FailPoint.APPLY_AFTER_OPEN_SNAPSHOT.hit();
        // First, because serializable reads already see the new keys.
        parts.users().restore();
        parts.lessor().restore();
        parts.store().setLeases(parts.lessor());
        parts.alarms().restore();
        parts.cluster().restore();
        parts.snapshots().onInstalled(index);
        parts.watches().onRestore();
        incoming.installed(index);
        LOG.atInfo()
                .setMessage("applied snapshot")
                .addKeyValue("snapshot-index", index)
                .addKeyValue("revision-before", before)
                .addKeyValue("revision", parts.store().currentRevision())
                .addKeyValue("took", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun) + "ms")
                .log();
        if (parts.cluster().view().removed().contains(parts.cluster().localId())) {
            removedSelf.run();
        }
    }

    private void retire(Retired old) {
        try {
            waiting.execute(old::close);
        } catch (RejectedExecutionException e) {
            // The member is stopping, which also closes its files.
            LOG.atDebug()
                    .setMessage("member is stopping; replaced store remains open")
                    .log();
        }
    }
}
