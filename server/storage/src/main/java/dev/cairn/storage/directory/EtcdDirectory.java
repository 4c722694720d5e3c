package dev.cairn.storage.directory;

import com.google.protobuf.ByteString;
import dev.cairn.member.entry.V2Entry;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.version.ServerVersion;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.install.ClusterEntries;
import dev.cairn.storage.install.DatabaseSummary;
import dev.cairn.storage.install.EtcdMembership;
import dev.cairn.storage.install.V2Store;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.SnapStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What the files of a member of etcd say about that member. Reading them takes no lock and changes nothing. Immutable.
 *
 * @param database the file to import
 * @param applied the last log entry that this file includes
 * @param unapplied the {@link ClusterEntries} after that entry
 * @param hasRestrictedUser whether authentication is enabled, and a user lacks the role root
 * @param anyV2Key one of the keys of the v2 API in the newest snapshot
 * @param hasV2Writes whether the log has writes of the v2 API after that snapshot
 */
public record EtcdDirectory(
        MemberIdentity identity,
        Path database,
        AppliedState applied,
        EtcdMembership membership,
        List<Entry> unapplied,
        boolean hasRestrictedUser,
        Optional<String> anyV2Key,
        boolean hasV2Writes) {
    private static final ServerVersion OLDEST_PEER = new ServerVersion(3, 5);

    /**
     * Reads the log from its newest snapshot on, and the small tables of the database.
     *
     * @throws StartException when the files do not belong together, or are from a release that cannot be taken over
     */
    public static EtcdDirectory read(Path wal, Path snap) throws IOException, StartException {
        Scan scan = new Scan();
        DirectoryFacts facts = DirectoryFacts.read(wal, snap, snap.resolveSibling("lmdb"), scan);
        Path database = facts.store().place();
        DatabaseSummary stored = DatabaseSummary.read(database);
        DatabaseFile.checkStorageVersion(database, stored.storageVersion());
        Snapshot snapshot = snapshot(snap, facts.log().start(), stored);
        Optional<Misfit> misfit = Misfit.of(facts);
        if (misfit.isPresent()) {
            throw new StartException(misfit.get().text());
        }
        long applied = facts.store().index();
        MemberIdentity identity = facts.log().identity();
        EtcdMembership membership =
                EtcdMembership.resolve(stored.cluster(), snapshot, scan.cluster.upTo(applied), identity.memberId());
        if (!facts.isJustRestored()) {
            checkRelease(database, stored, membership.cluster());
        }
        return new EtcdDirectory(
                identity,
                database,
                new AppliedState(applied, facts.log().appliedTerm(), ByteString.EMPTY),
                membership,
                scan.cluster.after(applied),
                stored.hasRestrictedUser(),
                V2Store.read(snapshot.data()).anyKey(),
                scan.hasV2Writes);
    }

    /** Only the file has the v2 store. The record in a log of etcd 3.4 also lacks the Raft configuration. */
    private static Snapshot snapshot(Path snap, SnapshotMetadata start, DatabaseSummary stored)
            throws IOException, StartException {
        Snapshot snapshot = new SnapStore(snap).load(start);
        if (!snapshot.isEmpty()
                && snapshot.data().isEmpty()
                && stored.storageVersion().isEmpty()) {
            throw new StartException("the .snap file of index " + start.index() + " in " + snap
                    + " is missing or damaged, and etcd 3.5 keeps its members there; restart etcd once with"
                    + " --snapshot-count=1, or see " + Runbook.REPLACE_A_MEMBER.link());
        }
        return snapshot;
    }

    private static void checkRelease(Path database, DatabaseSummary stored, Cluster.View cluster)
            throws StartException {
        if (stored.isEmpty() && stored.cluster().members().isEmpty()) {
            throw new StartException(database + " is empty: etcd ended before it had saved its first entries; start"
                    + " etcd again, and stop it when it has run for a second");
        }
        if (stored.term() == 0) {
            throw new StartException(database + " was written by etcd 3.4 or older;"
                    + " run the cluster with etcd 3.5 or newer first, or move it by a snapshot");
        }
        // A cluster has the oldest version until all members have told theirs.
        ServerVersion version =
                cluster.version() == null ? ServerVersion.OLDEST : ServerVersion.require(cluster.version());
        if (cluster.members().size() > 1 && !version.equals(ServerVersion.OLDEST) && version.isOlderThan(OLDEST_PEER)) {
            throw new StartException("the cluster version is " + version.shortText() + ", so other members may run"
                    + " etcd 3.4 or older; upgrade or remove them, and wait until /version shows 3.5");
        }
    }

    /** One pass over the log. */
    private static final class Scan implements EntrySink {
        private final ClusterEntries cluster = new ClusterEntries();
        private boolean hasV2Writes;

        @Override
        public void entry(Entry entry) {
            V2Entry request = V2Entry.of(entry);
            hasV2Writes |= request != null && request.writesKey();
            cluster.entry(entry);
        }

        @Override
        public void restart() {
            hasV2Writes = false;
            cluster.restart();
        }
    }
}
