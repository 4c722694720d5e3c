package dev.cairn.storage.install;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.ConfStateFormat;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.peers.SnapshotFormat;
import dev.cairn.peers.SnapshotSource;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.snapshot.OutgoingSnapshots;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: a snapshot's message describes its database correctly, and the receiver gets the same store. Method: import
 * what the sender generates.
 */
@Timeout(60)
class OutgoingSnapshotsTest {
    @TempDir
    Path directory;

    private final MemberIdentity identity = new MemberIdentity(1, 17);
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final List<Runnable> jobs = new ArrayList<>();
    private final List<Long> lost = new ArrayList<>();
    private final List<SnapshotSource> sent = new ArrayList<>();
    private final OutgoingSnapshots outgoing = new OutgoingSnapshots(identity, store, jobs::add, lost::add);
    private SnapshotFormat format = SnapshotFormat.DATABASE;
    private long index;

    @BeforeEach
    void fill() throws Exception {
        Cluster cluster = new Cluster(identity, store);
        cluster.add(new Member(17, List.of("http://127.0.0.1:1"), false, "one", List.of()));
        store.confState(ConfStateFormat.encode(cluster.view()));
        write(50);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void write(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            store.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key-" + i % 20))
                    .setValue(ByteString.copyFromUtf8("value-" + index))
                    .build());
            store.applied(++index, 4);
        }
    }

    private static Message wanted(long member) {
        return Message.builder(MessageType.SNAP)
                .from(17)
                .to(member)
                .term(6)
                .snapshot(new Snapshot(ByteString.EMPTY, new SnapshotMetadata(ConfState.EMPTY, 3, 2)))
                .build();
    }

    @ParameterizedTest
    @EnumSource
    void shouldSendTheCurrentStoreWithItsMetadata(SnapshotFormat asked) throws Exception {
        format = asked;
        outgoing.send(wanted(2), format, sent::add);
        assertThat(sent).isEmpty();
        write(10);
        jobs.remove(0).run();
        SnapshotSource source = sent.get(0);
        int hash = store.hashKv(0).hash();
        write(30);
        Snapshot snapshot = source.message().snapshot();
        assertThat(snapshot).isNotNull();
        if (snapshot == null) {
            return;
        }
        assertThat(source.message().to()).isEqualTo(2);
        assertThat(source.message().term()).isEqualTo(6);
        assertThat(snapshot.metadata().index()).isEqualTo(60);
        assertThat(snapshot.metadata().term()).isEqualTo(4);
        assertThat(snapshot.metadata().confState().voters().contains(17)).isTrue();
        assertThat(snapshot.data().toStringUtf8()).contains("/0/members/11");
        Path file = directory.resolve("db");
        try (InputStream body = source.open()) {
            Files.copy(body, file);
        }
        source.release(true);
        StoreOptions there = StoreOptions.lmdb(directory.resolve("there"), 0);
        assertThat(DatabaseImport.run(file, there).index()).isEqualTo(60);
        try (MvccStore received = MvccStore.open(there)) {
            assertThat(received.hashKv(0).hash()).isEqualTo(hash);
        }
        assertThat(lost).isEmpty();
    }

    @Test
    void shouldSendNoMoreAfterAReceiverHasFoundDamage() {
        outgoing.send(wanted(2), format, sent::add);
        jobs.removeFirst().run();
        sent.getFirst().refusedAsDamaged();
        sent.getFirst().release(false);

        outgoing.send(wanted(2), format, sent::add);
        assertThat(jobs).isEmpty();
        assertThat(outgoing.unserved()).containsExactly(2L);
        assertThat(store.takeToleratedFailure()).hasMessageContaining("does not match its hash");
    }

    @Test
    void shouldSendOneAtATimeToAMember() {
        outgoing.send(wanted(2), format, sent::add);
        outgoing.send(wanted(2), format, sent::add);
        assertThat(lost).containsExactly(2L);
        jobs.forEach(Runnable::run);
        sent.get(0).release(false);
        outgoing.send(wanted(2), format, sent::add);
        assertThat(jobs).hasSize(2);
        assertThat(lost).hasSize(1);
    }

    @Test
    void shouldReportExcessAndFailedSnapshots() {
        for (long member = 1; member <= OutgoingSnapshots.SNAPSHOTS_MAX + 1; member++) {
            outgoing.send(wanted(member), format, sent::add);
        }
        assertThat(lost).containsExactly(OutgoingSnapshots.SNAPSHOTS_MAX + 1L);
        store.close();
        jobs.get(0).run();
        assertThat(lost).hasSize(2).endsWith(1L);
    }
}
