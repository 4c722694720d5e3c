package dev.cairn.storage.directory;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.snapshot.StoreStream;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.install.DatabaseSummary;
import dev.cairn.storage.install.StoreRecovery;
import dev.cairn.storage.install.StreamFile;
import dev.cairn.wal.SnapStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * What a member's store, or a database of etcd in its place, says about the log that belongs to it. Immutable.
 *
 * @param place the directory of the store, or the file of the database
 * @param index the last entry that it includes
 * @param term the term of that entry; 0 if a database does not name it
 */
public record StoreFacts(Path place, boolean isDatabase, Cluster.View members, long index, long term) {
    public static StoreFacts of(Path lmdb, MvccStore store) {
        AppliedState applied = store.appliedState();
        return new StoreFacts(
                lmdb, false, new Cluster(new MemberIdentity(0, 0), store).view(), applied.index(), applied.term());
    }

    /**
     * Reads the data with which a start would go on. The store must not be open.
     *
     * @param start the newest snapshot record of the log
     */
    public static StoreFacts read(Path snap, Path lmdb, SnapshotMetadata start) throws IOException {
        StoreFacts own = StoreRecovery.hasStore(lmdb) ? ofStore(lmdb) : ofDatabase(snap.resolve("db"));
        Path received = new SnapStore(snap).databaseFile(start.index());
        if (own.index >= start.index() || !Files.exists(received)) {
            return own;
        }
        // The member has recorded a snapshot from its leader, and ended before that had replaced its data.
        StoreFacts newer = StoreStream.isFile(received) ? ofStream(received, start) : ofDatabase(received);
        return newer.index == start.index() ? newer : own;
    }

    private static StoreFacts ofStore(Path lmdb) {
        try (MvccStore store = MvccStore.open(StoreOptions.lmdb(lmdb, 0))) {
            return of(lmdb, store);
        }
    }

    /** The member has compared the stream with this snapshot before it gave the file its name. */
    private static StoreFacts ofStream(Path file, SnapshotMetadata snapshot) throws IOException {
        Cluster.View members =
                new Cluster(new MemberIdentity(0, 0), StreamFile.read(file).tables()).view();
        return new StoreFacts(file, false, members, snapshot.index(), snapshot.term());
    }

    private static StoreFacts ofDatabase(Path database) throws IOException {
        DatabaseSummary summary = DatabaseSummary.read(database);
        return new StoreFacts(database, true, summary.cluster(), summary.appliedIndex(), summary.term());
    }
}
