package dev.cairn.storage.directory;

import com.google.protobuf.ByteString;
import dev.cairn.member.api.Runbook;
import dev.cairn.member.api.StartException;
import dev.cairn.member.api.V2Entry;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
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
import dev.cairn.wal.WalContents;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.file.Files;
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
        SnapshotMetadata start = WalReader.newestSnapshot(wal).orElse(SnapshotMetadata.EMPTY);
        Path database = snap.resolve("db");
        DatabaseSummary stored = DatabaseSummary.read(database);
        if (stored.appliedIndex() < start.index()) {
            // The log has a snapshot's record, but etcd ended before it had renamed the database received with it.
            Path received = new SnapStore(snap).databaseFile(start.index());
            DatabaseSummary newer = Files.exists(received) ? DatabaseSummary.read(received) : null;
            if (newer == null || newer.appliedIndex() != start.index()) {
                throw new StartException("database " + database + " has applied index " + stored.appliedIndex()
                        + ", but the WAL in " + wal + " starts after index " + start.index() + " and "
                        + received
                        + " is missing or ends elsewhere: database and WAL do not match; after a restore,"
                        + " check that it had the member's --wal-dir");
            }
            database = received;
            stored = newer;
        }
        DatabaseFile.checkStorageVersion(database, stored.storageVersion());
        long applied = stored.appliedIndex();
        Snapshot snapshot = snapshot(snap, start, stored);
        Scan scan = new Scan(start, applied);
        WalContents log;
        try (WalReader reader = WalReader.open(wal, start.index(), start.term())) {
            log = reader.read(scan);
        }
        MemberIdentity identity =
                new MemberIdentity(log.metadata().clusterId(), log.metadata().nodeId());
        Optional<String> foreign = scan.tail.mismatch(wal, identity.memberId(), stored.cluster(), applied);
        if (foreign.isEmpty()) {
            foreign = ForeignLog.besideDatabase(wal, snap, start, log.lastIndex(), applied);
        }
        if (foreign.isPresent()) {
            throw new StartException(foreign.get());
        }
        if (log.lastIndex() < applied) {
            throw new StartException("the log in " + wal + " ends at entry " + log.lastIndex() + ", but " + database
                    + " holds entries up to " + applied + "; start etcd again, and stop it when it has caught up");
        }
        EtcdMembership membership =
                EtcdMembership.resolve(stored.cluster(), snapshot, scan.cluster.upTo(applied), identity.memberId());
        if (!scan.tail.isJustRestored(applied)) {
            checkRelease(database, stored, membership.cluster());
        }
        return new EtcdDirectory(
                identity,
                database,
                // A restore by etcdctl 3.4 leaves the term of the former cluster in the database, or none.
                new AppliedState(applied, scan.appliedTerm, ByteString.EMPTY),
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
        private final long applied;
        private final LogTail tail;
        private final ClusterEntries cluster = new ClusterEntries();
        private long appliedTerm;
        private boolean hasV2Writes;

        Scan(SnapshotMetadata start, long applied) {
            this.applied = applied;
            this.appliedTerm = start.term();
            this.tail = LogTail.withoutEntries(start);
        }

        @Override
        public void entry(Entry entry) {
            if (entry.index() == applied) {
                appliedTerm = entry.term();
            }
            V2Entry request = V2Entry.of(entry);
            hasV2Writes |= request != null && request.writesKey();
            tail.entry(entry);
            cluster.entry(entry);
        }

        @Override
        public void restart() {
            hasV2Writes = false;
            tail.restart();
            cluster.restart();
        }
    }
}
