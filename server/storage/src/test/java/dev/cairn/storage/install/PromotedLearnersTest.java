package dev.cairn.storage.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.fixtures.Samples;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.snapshot.ReceivedStores;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.peers.SnapshotSink;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.SnapStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: members that are voters in a cluster of etcd 3.5 are voters after the import of its database, in every case of
 * an import.
 */
@Timeout(60)
class PromotedLearnersTest {
    @TempDir
    Path directory;

    private static List<Member> members(Tables tables) {
        return new Cluster(new MemberIdentity(1, 1), tables).view().members();
    }

    private List<Member> imported(Path database) throws IOException {
        StoreOptions store = StoreOptions.lmdb(directory.resolve("store"), 0);
        DatabaseImport.run(database, store);
        try (MvccStore opened = MvccStore.open(store)) {
            return members(opened);
        }
    }

    @Test
    void shouldImportPromotedLearnersAsVoters() throws Exception {
        List<Member> members = imported(Samples.unpack("promoted-learners.db", directory.resolve("db")));
        assertThat(members).hasSize(3).noneMatch(Member::learner);
        assertThat(members)
                .flatExtracting(Member::peerUrls)
                .containsExactly("http://127.0.0.1:31231", "http://127.0.0.1:31221", "http://127.0.0.1:31241");
    }

    @Test
    void shouldReceivePromotedLearnersAsVoters() throws Exception {
        Path sample = Samples.unpack("promoted-learners.db", directory.resolve("sample"));
        AppliedState applied = DatabaseImport.run(sample, StoreOptions.lmdb(directory.resolve("other"), 0));
        SnapshotMetadata place = new SnapshotMetadata(ConfState.EMPTY, applied.index(), applied.term());
        Path snap = Files.createDirectory(directory.resolve("snap"));
        try (IncomingSnapshots incoming = new IncomingSnapshots(
                new MemberIdentity(1, 1),
                new SnapStore(snap),
                snap,
                directory,
                path -> StoreOptions.lmdb(path, 0),
                Runnable::run,
                ReceivedStores.Listener.NONE)) {
            SnapshotSink sink = incoming.receive(Message.builder(MessageType.SNAP)
                    .snapshot(new Snapshot(ByteString.EMPTY, place))
                    .build());
            sink.write(ByteBuffer.wrap(Files.readAllBytes(sample)));
            sink.commit();
            try (StoreReplacement store = incoming.take(place)) {
                assertThat(members(store.tables())).hasSize(3).noneMatch(Member::learner);
            }
        }
    }

    @Test
    void shouldKeepALearnerThatWasNotPromoted() throws Exception {
        Path database = Databases.member(40, 1)
                .put("members", "12", "{\"id\":18,\"peerURLs\":[\"http://127.0.0.1:2\"],\"isLearner\":true}")
                .put("meta", "confState", "{\"voters\":[17],\"learners\":[18],\"auto_leave\":false}")
                .write(directory.resolve("db"));
        assertThat(imported(database)).extracting(Member::learner).containsExactly(false, true);
    }

    /** Its {@code confState} contains the members of the former cluster. */
    @Test
    void shouldKeepTheMembersOfARestoredDatabase() throws Exception {
        assertThat(imported(Samples.unpack("restored.db", directory.resolve("db"))))
                .containsExactly(
                        new Member(0x36a4f9197441fccfL, List.of("http://127.0.0.1:39999"), false, "m", List.of()));
    }

    @Test
    void shouldRejectAnInvalidConfiguration() throws Exception {
        for (String text : List.of("", "[]", "{\"voters\":[17}", "{\"voters\":[\"x\"]}", "{\"voters\":17}")) {
            Path database =
                    Databases.member(40, 1).put("meta", "confState", text).write(directory.resolve("db"));
            assertThatThrownBy(() -> imported(database))
                    .as(text)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("bucket meta, key confState");
            Files.delete(database);
        }
    }
}
