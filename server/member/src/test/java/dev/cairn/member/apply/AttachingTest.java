package dev.cairn.member.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.loop.LoopLimits;
import dev.cairn.member.loop.RaftControl;
import dev.cairn.member.loop.RequestIds;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.EntrySettings;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: a member can apply entries before it has attached all keys to their leases, with the same results. Method: run
 * the apply loop by hand on a store with more keys than are attached in one step.
 */
@Timeout(60)
@SuppressWarnings("NullAway.Init") // The fields are set before each test.
class AttachingTest {
    private static final int KEYS = 60_000;
    private static final int LEASES = 3;

    private long index;
    private MvccStore store;
    private Lessor lessor;
    private ApplyLoop loop;

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8(String.format("k%05d", number));
    }

    private static PutRequest put(int number, long lease) {
        return PutRequest.newBuilder().setKey(key(number)).setLease(lease).build();
    }

    @BeforeEach
    void restart() throws Exception {
        MemoryBackend.Disk disk = new MemoryBackend.Disk();
        try (MvccStore before = MvccStore.open(StoreOptions.of(disk))) {
            Lessor granting = lessor(before);
            before.setLeases(granting);
            for (long lease = 1; lease <= LEASES; lease++) {
                granting.grant(lease, 60, System.nanoTime());
            }
            for (int number = 0; number < KEYS; number++) {
                before.put(put(number, 1 + number % LEASES));
            }
            before.applied(++index, 1);
        }
        store = MvccStore.open(StoreOptions.of(disk));
        lessor = lessor(store);
        lessor.restore();
        store.setLeases(lessor);
        RaftControl control = new RaftControl(
                LoopLimits.forHeap(1L << 30),
                new EntrySettings(1, 2),
                new RequestIds(1, 0),
                new StatusBoard(1, () -> 0, NanoClock.SYSTEM),
                1000,
                () -> {},
                () -> {},
                NanoClock.SYSTEM);
        Applier applier = PlainApplier.of(
                store,
                lessor,
                new ClusterChanges(new Cluster(new MemberIdentity(1, 1), store), 1, control, () -> {}),
                id -> null);
        loop = new ApplyLoop(
                applier,
                new AtomicLong(index),
                entry -> {},
                (applied, term) -> {},
                (batch, changes) -> {},
                snapshot -> {},
                () -> {});
    }

    private static Lessor lessor(MvccStore store) {
        return new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, System.nanoTime());
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void submit(InternalRaftRequest.Builder request) {
        Entry entry = new Entry(1, ++index, EntryType.NORMAL, request.build().toByteString());
        loop.submit(Message.builder(MessageType.STORAGE_APPLY)
                .entries(List.of(entry))
                .build());
    }

    @Test
    void shouldAttachAllKeysWithoutInput() throws Exception {
        assertThat(lessor.attachedKeys(1)).isNull();
        long now = 7;
        int turns = 0;
        do {
            assertThat(loop.doWork(now)).as("nothing that a stop waits for").isZero();
            turns++;
        } while (loop.nextDeadlineNanos() <= now);

        assertThat(turns).isGreaterThan(10);
        assertThat(loop.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
        assertThat(lessor.attachedKeys(1)).hasSize(KEYS / LEASES);
    }

    @Test
    void shouldApplyEntriesWhileAttaching() throws Exception {
        submit(InternalRaftRequest.newBuilder().setPut(put(KEYS - 1, 1)));
        assertThat(loop.doWork(0)).isPositive();
        assertThat(loop.appliedIndex()).isEqualTo(index);
        assertThat(lessor.attachedKeys(1)).isNull();
        assertThat(loop.nextDeadlineNanos()).isZero();

        while (loop.nextDeadlineNanos() == 0) {
            loop.doWork(0);
        }
        assertThat(lessor.attachedKeys(1)).hasSize(KEYS / LEASES + 1).contains(key(KEYS - 1));
        assertThat(lessor.attachedKeys(LEASES)).hasSize(KEYS / LEASES - 1).doesNotContain(key(KEYS - 1));
    }

    @Test
    void shouldAttachAllKeysBeforeARevocation() throws Exception {
        long revision = store.currentRevision();
        submit(InternalRaftRequest.newBuilder()
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1)));
        loop.doWork(0);

        assertThat(store.currentRevision()).isEqualTo(revision + 1);
        assertThat(store.keys()).isEqualTo(KEYS - KEYS / LEASES);
        assertThat(loop.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    }
}
