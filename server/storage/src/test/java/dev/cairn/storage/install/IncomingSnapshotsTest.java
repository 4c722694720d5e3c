package dev.cairn.storage.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.snapshot.ReceivedStores;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.peers.SnapshotSink;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.SnapStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a received database gets its final name only when it is complete, durable and valid. All other files are
 * removed.
 */
@Timeout(60)
class IncomingSnapshotsTest {
    @TempDir
    Path directory;

    private Path snap;
    private Path member;
    private IncomingSnapshots incoming;

    @BeforeEach
    void prepare() throws IOException {
        member = Files.createDirectory(directory.resolve("member"));
        snap = Files.createDirectory(member.resolve("snap"));
        incoming = new IncomingSnapshots(
                new MemberIdentity(1, 17),
                new SnapStore(snap),
                snap,
                member.resolve("lmdb"),
                path -> StoreOptions.lmdb(path, 0),
                Runnable::run,
                ReceivedStores.Listener.NONE);
    }

    private static SnapshotMetadata place(long index, long term) {
        return new SnapshotMetadata(ConfState.EMPTY, index, term);
    }

    private SnapshotSink receive(long index, long term, byte[] database) throws IOException {
        Message message = Message.builder(MessageType.SNAP)
                .from(2)
                .to(17)
                .snapshot(new Snapshot(ByteString.EMPTY, place(index, term)))
                .build();
        SnapshotSink sink = incoming.receive(message);
        for (int at = 0; at < database.length; at += 1000) {
            sink.write(ByteBuffer.wrap(database, at, Math.min(1000, database.length - at)));
        }
        return sink;
    }

    private byte[] database(long index) throws IOException {
        Path file = directory.resolve("made");
        try {
            return Files.readAllBytes(Databases.member(index, 10).write(file));
        } finally {
            Files.delete(file);
        }
    }

    private List<String> left() throws IOException {
        try (var files = Files.walk(member)) {
            return files.filter(Files::isRegularFile)
                    .map(file -> member.relativize(file).toString())
                    .sorted()
                    .toList();
        }
    }

    @Test
    void shouldKeepTheDatabaseAndItsStore() throws Exception {
        byte[] database = database(255);
        receive(255, 3, database).commit();
        assertThat(Files.readAllBytes(snap.resolve("00000000000000ff.snap.db"))).isEqualTo(database);
        try (StoreReplacement store = incoming.take(place(255, 3))) {
            assertThat(store.applied().index()).isEqualTo(255);
            assertThat(store.recovered().current()).isEqualTo(11);
        }
        incoming.installed(255);
        assertThat(left()).filteredOn(name -> name.startsWith("snap")).isEmpty();
    }

    private byte[] stream(long index) throws IOException {
        return Databases.stream(Databases.member(index, 100), directory);
    }

    private void assertTaken(long index) throws IOException {
        try (StoreReplacement store = incoming.take(place(index, 3))) {
            assertThat(store.recovered().current()).isEqualTo(101);
            assertThat(store.recovered().keys()).isEqualTo(100);
        }
    }

    @Test
    void shouldBuildTheStoreWhileItsStreamArrives() throws Exception {
        byte[] stream = stream(255);
        SnapshotSink sink = receive(255, 3, stream);
        assertThat(left()).contains("lmdb/lmdb.1.tmp/data.mdb");
        sink.commit();

        assertThat(left()).noneMatch(name -> name.startsWith("lmdb/lmdb.2"));
        assertThat(snap.resolve("00000000000000ff.snap.db")).hasBinaryContent(stream);
        assertTaken(255);
    }

    @Test
    void shouldImportAnOvertakenStreamFromItsFile() throws Exception {
        SnapshotSink slow = receive(255, 3, stream(255));
        SnapshotSink newer = receive(256, 3, stream(256));
        assertThat(left()).noneMatch(name -> name.startsWith("lmdb/lmdb.1"));
        newer.commit();
        slow.commit();

        assertTaken(255);
        assertTaken(256);
    }

    @Test
    void shouldDropOnlyAStreamThatTheMemberHasPassed() throws Exception {
        SnapshotSink old = receive(255, 3, stream(255));
        incoming.onApplied(255);
        old.commit();
        assertThat(left()).isEmpty();

        receive(256, 3, stream(256)).commit();
        assertTaken(256);
    }

    @Test
    void shouldLeaveNothingOfAStreamThatFails() throws Exception {
        byte[] intact = stream(255);
        byte[] cut = Arrays.copyOf(intact, intact.length - 1);
        assertThatThrownBy(receive(255, 3, cut)::commit)
                .isNotInstanceOf(SnapshotSink.DamagedContentException.class)
                .hasMessageContaining("unexpected end");
        assertThatThrownBy(receive(256, 3, intact)::commit).hasMessageContaining("applied index 255");
        receive(255, 3, intact).abort();
        assertThat(left()).isEmpty();

        receive(255, 3, cut);
        incoming.close();
        assertThat(left()).noneMatch(name -> name.startsWith("lmdb"));
    }

    /** All checksums match after a disk has lost a page. */
    @Test
    void shouldRefuseAStoreThatHasLostARecord() throws Exception {
        byte[] stream = Databases.stream(
                Databases.member(255, 100), directory, txn -> txn.delete(Layout.REV, Layout.revisionKey(50, 0)));

        assertThatThrownBy(receive(255, 3, stream)::commit).isInstanceOf(SnapshotSink.DamagedContentException.class);
        assertThat(left()).isEmpty();
    }

    @Test
    void shouldReportOnlyFailuresThatRepeat() throws Exception {
        failToImport();
        failToImport();
        receive(255, 3, database(255)).commit();
        failToImport();
        failToImport();
        receive(256, 3, new byte[10]).abort();
        assertThat(incoming.repeatedFailure()).isNull();
        failToImport();
        assertThat(incoming.repeatedFailure()).isNotNull();
    }

    private void failToImport() {
        assertThatThrownBy(() -> receive(256, 3, new byte[10]).commit()).isInstanceOf(IOException.class);
    }

    @Test
    void shouldImportOnlyTheMembersOfTheMessage() throws Exception {
        Path database = Databases.member(255, 1).voter(18).voter(19).write(directory.resolve("made"));
        ConfState members = new ConfState(IdSet.of(17), IdSet.of(19), IdSet.EMPTY, IdSet.EMPTY, false);
        SnapshotMetadata place = new SnapshotMetadata(members, 255, 3);
        SnapshotSink sink = incoming.receive(Message.builder(MessageType.SNAP)
                .snapshot(new Snapshot(ByteString.EMPTY, place))
                .build());
        sink.write(ByteBuffer.wrap(Files.readAllBytes(database)));
        sink.commit();
        try (StoreReplacement store = incoming.take(place)) {
            assertThat(Databases.memberIds(store.tables())).containsExactly(17L, 19L);
        }
    }

    @Test
    void shouldImportAgainWhenTheStoreWasDropped() throws Exception {
        for (long index = 250; index < 254; index++) {
            receive(index, 3, database(index)).commit();
        }
        try (StoreReplacement store = incoming.take(place(250, 3))) {
            assertThat(store.applied().index()).isEqualTo(250);
        }
        try (StoreReplacement store = incoming.take(place(253, 3))) {
            assertThat(store.applied().index()).isEqualTo(253);
        }
    }

    @Test
    void shouldRemoveInvalidDatabases() throws Exception {
        byte[] intact = database(255);
        assertThatThrownBy(receive(256, 3, intact)::commit)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("applied index 255");
        assertThatThrownBy(receive(255, 4, intact)::commit)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("and term 3");
        byte[] cut = Arrays.copyOf(intact, intact.length / 2);
        assertThatThrownBy(receive(255, 3, cut)::commit).isInstanceOf(IOException.class);
        Path file = directory.resolve("no-members");
        Databases.member(255, 10).remove("members", "11").write(file);
        assertThatThrownBy(receive(255, 3, Files.readAllBytes(file))::commit)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("no members");
        Path lease = directory.resolve("lease");
        Databases.member(255, 10).put("lease", "12345678", new byte[] {1, 2, 3}).write(lease);
        assertThatThrownBy(receive(255, 3, Files.readAllBytes(lease))::commit).isInstanceOf(IOException.class);
        receive(255, 3, intact).abort();
        assertThat(left()).isEmpty();
    }

    /** A failed second transfer must not remove the database to which the log may already refer. */
    @Test
    void shouldKeepAnEarlierTransfer() throws Exception {
        receive(255, 3, database(255)).commit();
        assertThatThrownBy(receive(255, 3, new byte[9000])::commit).isInstanceOf(IOException.class);
        assertThat(snap.resolve("00000000000000ff.snap.db")).exists();
        receive(255, 3, database(255)).commit();
        try (StoreReplacement store = incoming.take(place(255, 3))) {
            assertThat(store.applied().index()).isEqualTo(255);
        }
    }

    /** The core accepts only snapshots beyond the end of its log, so the store of an older one is not needed. */
    @Test
    void shouldRemoveStoresThatAreTooOld() throws Exception {
        receive(255, 3, database(255)).commit();
        incoming.onApplied(254);
        assertThat(left()).hasSize(3);
        incoming.onApplied(255);
        assertThat(left()).containsExactly("snap/00000000000000ff.snap.db");
    }

    @Test
    void shouldRemovePreparedStoresWhenClosed() throws Exception {
        receive(255, 3, database(255)).commit();
        incoming.close();
        assertThat(left()).containsExactly("snap/00000000000000ff.snap.db");
    }
}
