package dev.cairn.storage.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.fixtures.LogInMemory;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.peers.SnapshotFormat;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.directory.EtcdDirectory;
import dev.cairn.storage.directory.StoreFacts;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.DatabaseHash;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalMetadata;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalReader;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: after an import or replacement of a store was interrupted at any moment, the next start finds the store that
 * the log requires, or reports why there is none. Method: create the files that exist at each of these moments.
 */
@Timeout(60)
class StoreRecoveryTest {
    private static final ConfState MEMBERS =
            new ConfState(IdSet.of(new long[] {17}), IdSet.EMPTY, IdSet.EMPTY, IdSet.EMPTY, false);

    @TempDir
    Path member;

    private Path wal;
    private Path snap;
    private Path lmdb;

    @BeforeEach
    void makeDirectories() throws IOException {
        wal = member.resolve("wal");
        snap = Files.createDirectory(member.resolve("snap"));
        lmdb = Files.createDirectory(member.resolve("lmdb"));
    }

    /** A log with entries up to this index, all of term 3. */
    private WalWriter log(long lastIndex) throws IOException {
        List<Entry> entries = new ArrayList<>();
        for (long index = 1; index <= lastIndex; index++) {
            entries.add(new Entry(3, index, EntryType.NORMAL, ByteString.EMPTY));
        }
        return WalWriter.create(
                wal,
                new WalMetadata(17, 1),
                entries,
                new HardState(3, 17, lastIndex),
                WalOptions.of(Runnable::run, WalListener.NONE));
    }

    private MvccStore open() throws IOException, StartException {
        StoreRecovery stores = new StoreRecovery(wal, snap, lmdb, path -> StoreOptions.lmdb(path, 0));
        if (stores.belongsToEtcd()) {
            EtcdDirectory etcd = EtcdDirectory.read(wal, snap);
            stores.takeOver(etcd.database(), etcd.applied(), etcd.membership());
        }
        return stores.open(
                StoreOptions.lmdb(lmdb, 0), WalReader.newestSnapshot(wal).orElseThrow());
    }

    private void makeStore(long appliedIndex) throws IOException {
        Path database = Databases.member(appliedIndex, 3).write(member.resolve("made"));
        DatabaseImport.run(database, StoreOptions.lmdb(lmdb, 0));
        Files.delete(database);
    }

    private static SnapshotMetadata place(long index) {
        return new SnapshotMetadata(MEMBERS, index, 3);
    }

    private void assertRecovered(long index, int keys) throws Exception {
        try (MvccStore store = open()) {
            assertThat(store.appliedState().index()).isEqualTo(index);
            assertThat(store.keys()).isEqualTo(keys);
        }
        try (var left = Files.list(member)) {
            assertThat(left.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrder("wal", "snap", "lmdb");
        }
        assertThat(lmdb).isDirectoryNotContaining("glob:**.tmp");
    }

    // Import of a data directory of etcd.

    @Test
    void shouldImportADatabaseOfEtcd() throws Exception {
        log(50).close();
        Databases.member(40, 20).write(snap.resolve("db"));
        assertRecovered(40, 20);
        assertThat(snap.resolve("db")).doesNotExist();
        assertThat(snap.resolve("db.taken-over")).exists();
        assertRecovered(40, 20);
    }

    /** A preflight beside a running etcd reads no more than this. */
    @Test
    void shouldRefuseANewerStorageVersionBeforeTheImport() throws Exception {
        log(50).close();
        Databases.member(40, 20).put("meta", "storageVersion", "3.8.0").write(snap.resolve("db"));

        assertThatThrownBy(() -> EtcdDirectory.read(wal, snap)).hasMessageContaining("storage version 3.8.0");
    }

    /**
     * The log knows nothing of 18. It adds 19, and adds and removes 20. The removal of 17 was refused, because
     * it was the only voter. The removal of 19 is not applied yet.
     */
    @Test
    void shouldImportOnlyTheMembersThatTheLogHas() throws Exception {
        try (WalWriter log = log(35)) {
            log.saveSnapshot(place(35));
            log.append(
                    List.of(
                            change(36, ConfChangeType.REMOVE_NODE, 17),
                            change(37, ConfChangeType.ADD_NODE, 19),
                            change(38, ConfChangeType.ADD_LEARNER_NODE, 20),
                            change(39, ConfChangeType.REMOVE_NODE, 20),
                            change(40, ConfChangeType.REMOVE_NODE, 19)),
                    new HardState(3, 17, 40));
            log.sync();
        }
        Databases.member(39, 1).voter(18).voter(19).voter(20).write(snap.resolve("db"));
        try (MvccStore store = open()) {
            assertThat(Databases.memberIds(store)).containsExactly(17L, 19L);
        }
    }

    /** The snapshot records of etcd 3.4 name no members. */
    @Test
    void shouldImportAllMembersIfTheLogDoesNotNameThem() throws Exception {
        try (WalWriter log = log(35)) {
            log.saveSnapshot(new SnapshotMetadata(ConfState.EMPTY, 35, 3));
            log.append(List.of(change(36, ConfChangeType.ADD_NODE, 19)), new HardState(3, 17, 36));
            log.sync();
        }
        Databases.member(36, 1).voter(18).voter(19).write(snap.resolve("db"));
        try (MvccStore store = open()) {
            assertThat(Databases.memberIds(store)).containsExactly(17L, 18L, 19L);
        }
    }

    @Test
    void shouldImportOnlyTheMembersOfAReceivedSnapshot() throws Exception {
        makeStore(40);
        try (WalWriter log = log(50)) {
            log.saveSnapshot(place(400));
            log.append(List.of(), new HardState(3, 17, 400));
            log.sync();
        }
        Databases.member(400, 1).voter(18).write(snap.resolve("0000000000000190.snap.db"));
        try (MvccStore store = open()) {
            assertThat(store.appliedState().index()).isEqualTo(400);
            assertThat(Databases.memberIds(store)).containsExactly(17L);
        }
    }

    private static Entry change(long index, ConfChangeType type, long member) {
        ByteString context = ByteString.copyFromUtf8("{\"id\":" + member + "}");
        ByteString data = ConfChangeFormat.encode(new ConfChange(0, type, member, context));
        return new Entry(3, index, EntryType.CONF_CHANGE, data);
    }

    @Test
    void shouldRestartAnInterruptedImport() throws Exception {
        log(50).close();
        Databases.member(40, 20).write(snap.resolve("db"));
        for (Path half : List.of(member.resolve("lmdb.1.tmp"), lmdb.resolve("lmdb.2.tmp"))) {
            Files.write(Files.createDirectory(half).resolve("data.mdb"), new byte[70_000]);
            Files.write(half.resolve("lock.mdb"), new byte[10]);
        }
        assertRecovered(40, 20);
    }

    @Test
    void shouldOnlyRenameTheDatabaseAfterACompleteImport() throws Exception {
        log(50).close();
        makeStore(40);
        Databases.member(40, 20).write(snap.resolve("db"));
        Files.writeString(snap.resolve("db.taken-over"), "second");
        Files.writeString(snap.resolve("db.taken-over.1"), "first");
        assertRecovered(40, 3);
        assertThat(snap.resolve("db")).doesNotExist();
        assertThat(DatabaseSummary.read(snap.resolve("db.taken-over")).appliedIndex())
                .isEqualTo(40);
        assertThat(snap.resolve("db.taken-over.1")).hasContent("first");
        assertThat(snap.resolve("db.taken-over.2")).hasContent("second");
    }

    @Test
    void shouldLeaveADatabaseThatWasRestoredBesideTheStore() throws Exception {
        log(1).close();
        makeStore(45);
        Databases.member(1, 20).write(snap.resolve("db"));
        assertThatThrownBy(this::open).isInstanceOf(StartException.class).hasMessageContaining("restored or copied");

        Files.move(lmdb, snap.resolve("away"));
        Files.createDirectory(lmdb);
        assertRecovered(1, 20);
    }

    @Test
    void shouldDropTheEmptyDatabaseOfAnEtcdThatFailedToStart() throws Exception {
        log(50).close();
        makeStore(45);
        Files.writeString(snap.resolve("db.taken-over"), "imported");
        Databases.member(0, 0).write(snap.resolve("db"));
        assertRecovered(45, 3);
        assertThat(snap.resolve("db")).doesNotExist();
        assertThat(snap.resolve("db.taken-over")).hasContent("imported");
    }

    @Test
    void shouldRefuseADatabaseThatIsNewerThanTheStore() throws Exception {
        log(50).close();
        makeStore(30);
        Databases.member(40, 20).write(snap.resolve("db"));
        assertThatThrownBy(this::open)
                .isInstanceOf(StartException.class)
                .hasMessageContaining("etcd has used this data directory");
        assertThat(snap.resolve("db")).exists();
    }

    /** etcd ended after the snapshot was recorded in its log, and before the received database was renamed. */
    @Test
    void shouldImportTheDatabaseOfTheLastSnapshot() throws Exception {
        try (WalWriter log = log(50)) {
            log.saveSnapshot(place(400));
            log.append(List.of(), new HardState(3, 17, 400));
            log.sync();
        }
        Databases.member(40, 20).write(snap.resolve("db"));
        assertThatThrownBy(this::open)
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("ends at entry 40", "starts after entry 400");
        Databases.member(400, 30).write(snap.resolve("0000000000000190.snap.db"));
        assertRecovered(400, 30);

        // As after a crash before the rename.
        Files.move(snap.resolve("db.taken-over"), snap.resolve("db"));
        assertRecovered(400, 30);
    }

    @Test
    void shouldRefuseADatabaseThatIsAheadOfTheLog() throws Exception {
        log(30).close();
        Databases.member(40, 20).write(snap.resolve("db"));

        assertThatThrownBy(this::open).isInstanceOf(StartException.class).hasMessageContaining("ends at entry 30");
        assertThat(snap.resolve("db")).exists();
    }

    @Test
    void shouldRefuseADatabaseThatLacksAVoter() throws Exception {
        try (WalWriter log = log(50)) {
            ConfState two = new ConfState(IdSet.of(17, 18), IdSet.EMPTY, IdSet.EMPTY, IdSet.EMPTY, false);
            log.saveSnapshot(new SnapshotMetadata(two, 35, 3));
        }
        Databases.member(40, 20).write(snap.resolve("db"));

        assertThatThrownBy(this::open).hasMessageContaining("members [12], which etcd does not list");
    }

    @Test
    void shouldDeleteAFailedImport() throws Exception {
        log(50).close();
        Databases.member(40, 20).put("key", new byte[] {1, 2}, new byte[3]).write(snap.resolve("db"));

        assertThatThrownBy(this::open).isInstanceOf(IOException.class);
        assertThat(lmdb).isEmptyDirectory();
    }

    @Test
    void shouldKeepADamagedDatabase() throws Exception {
        log(50).close();
        Files.write(snap.resolve("db"), "nothing".repeat(4000).getBytes(UTF_8));
        assertThatThrownBy(this::open).isInstanceOf(IOException.class).hasMessageContaining("db");
        assertThat(snap.resolve("db")).exists();
        Files.delete(snap.resolve("db"));
        Databases.member(40, 20).write(snap.resolve("db"));
        assertRecovered(40, 20);
    }

    @Test
    void shouldReportAMissingStore() throws Exception {
        log(50).close();
        assertThatThrownBy(this::open).isInstanceOf(StartException.class).hasMessageContaining("but no store");
    }

    // A snapshot from the leader, at each moment between its arrival and the end of the replacement. The applied index
    // of the store is 40.

    /** The snapshot has arrived, but has not been passed to the core. */
    @Test
    void shouldIgnoreADatabaseThatIsNotInTheLog() throws Exception {
        log(50).close();
        makeStore(40);
        Databases.member(400, 30).write(snap.resolve("0000000000000190.snap.db"));
        Files.write(snap.resolve("tmp3"), new byte[100]);
        assertRecovered(40, 3);
        assertThat(snap.resolve("tmp3")).doesNotExist();
    }

    /**
     * The file and the snapshot record are written, but not the commit index, without which the record is not valid.
     */
    @Test
    void shouldIgnoreARecordThatIsNotCommitted() throws Exception {
        try (WalWriter log = log(50)) {
            new SnapStore(snap).save(new Snapshot(ByteString.EMPTY, place(400)));
            log.saveSnapshot(place(400));
        }
        makeStore(40);
        Databases.member(400, 30).write(snap.resolve("0000000000000190.snap.db"));
        assertRecovered(40, 3);
        // The log continues after its last entry.
        WalReader reader = WalReader.openForAppend(wal, 0, 0);
        LogInMemory seen = new LogInMemory();
        assertThat(reader.read(seen).lastIndex()).isEqualTo(50);
        assertThat(seen.entries()).hasSize(50);
        reader.close();
    }

    /** The log has the snapshot. The store has not been replaced, or the replacement was not durable. */
    @ParameterizedTest
    @EnumSource
    void shouldImportASnapshotThatIsInTheLog(SnapshotFormat format) throws Exception {
        try (WalWriter log = log(50)) {
            log.saveSnapshot(place(400));
            log.append(List.of(), new HardState(3, 17, 400));
            log.append(List.of(new Entry(3, 401, EntryType.NORMAL, ByteString.EMPTY)), new HardState(3, 17, 400));
            log.sync();
        }
        makeStore(40);
        Path received = snap.resolve("0000000000000190.snap.db");
        switch (format) {
            case DATABASE -> Databases.member(400, 30).write(received);
            case STORE_STREAM -> Files.write(received, Databases.stream(Databases.member(400, 30), member));
        }
        StoreFacts forTools = StoreFacts.read(snap, lmdb, place(400));
        assertThat(forTools.index()).isEqualTo(400);
        assertThat(forTools.members().member(17)).isNotNull();
        assertRecovered(400, 30);
        assertThat(received).doesNotExist();
        assertRecovered(400, 30);
        WalReader reader = WalReader.openForAppend(wal, 400, 3);
        assertThat(reader.read(new LogInMemory()).lastIndex()).isEqualTo(401);
        reader.close();
    }

    @Test
    void shouldNameAReceivedStreamThatIsDamagedOrMistakenForADatabase() throws Exception {
        try (WalWriter log = log(50)) {
            log.saveSnapshot(place(400));
            log.append(List.of(), new HardState(3, 17, 400));
            log.sync();
        }
        makeStore(40);
        byte[] stream = Databases.stream(Databases.member(400, 30), member);
        stream[stream.length / 2] ^= 1;
        Path received = Files.write(snap.resolve("0000000000000190.snap.db"), stream);

        assertThatThrownBy(this::open).isInstanceOf(StopException.class).hasMessageContaining(received.toString());
        assertThatThrownBy(() -> DatabaseFile.open(received, false, WorkProgress.UNSEEN))
                .hasMessageContaining("a store that another member has sent");
        assertThatThrownBy(() -> DatabaseHash.of(received, 0, WorkProgress.UNSEEN))
                .hasMessageContaining("a store that another member has sent");
    }

    /** The store has been replaced, but the database has not been removed. */
    @Test
    void shouldNotImportTwice() throws Exception {
        try (WalWriter log = log(50)) {
            log.saveSnapshot(place(400));
            log.append(List.of(), new HardState(3, 17, 400));
            log.sync();
        }
        makeStore(410);
        Files.write(snap.resolve("0000000000000190.snap.db"), new byte[10]);
        assertRecovered(410, 3);
    }
}
