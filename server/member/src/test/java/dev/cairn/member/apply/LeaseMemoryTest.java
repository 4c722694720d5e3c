package dev.cairn.member.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeaseMemoryTest {
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final Lessor lessor = new Lessor(store, new LessorOptions(1, 0), ExpirySink.NONE, 0);
    private final LeaseMemory memory = limitedTo(1000);
    private final InternalRaftRequest.Builder grant =
            InternalRaftRequest.newBuilder().setLeaseGrant(LeaseGrantRequest.getDefaultInstance());

    private LeaseMemory limitedTo(long bytes) {
        return new LeaseMemory(
                lessor, store.memory().withLimit(MemoryUse.LEASES, bytes).account(MemoryUse.LEASES));
    }

    private static PutRequest put(String key, long lease) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setLease(lease)
                .build();
    }

    private boolean admits(PutRequest put) {
        TxnRequest inner = TxnRequest.newBuilder()
                .addFailure(RequestOp.newBuilder().setRequestPut(put))
                .build();
        TxnRequest nested = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestTxn(inner))
                .build();
        boolean alone = memory.hasRoomFor(InternalRaftRequest.newBuilder().setPut(put));
        assertThat(memory.hasRoomFor(InternalRaftRequest.newBuilder().setTxn(nested)))
                .isEqualTo(alone);
        return alone;
    }

    @Test
    void shouldRefuseOnlyWhatAddsALeaseOrALeasedKey() throws Exception {
        store.setLeases(lessor);

        assertThat(memory.hasRoomFor(grant)).isTrue();
        lessor.grant(1, 60, 0);
        int keys = 0;
        while (keys < 100 && admits(put("key" + keys, 1))) {
            store.put(put("key" + keys++, 1));
        }
        assertThat(keys).isEqualTo(9);
        assertThat(memory.hasRoomFor(grant)).isFalse();
        assertThat(admits(put("key0", 1))).isTrue();
        assertThat(admits(put("other", 0))).isTrue();

        store.put(put("key0", 0));
        store.put(put("key1", 0));
        assertThat(admits(put("other", 1))).isTrue();
        store.deleteKeys(lessor.revoke(1));
        assertThat(memory.bytes()).isZero();
    }

    @Test
    void shouldKeepRoomForLocksWhenOtherAccountsHaveTakenThePool() throws Exception {
        MemoryPlan plan = MemoryPlan.ofHeap(1 << 20);
        LeaseMemory shared = new LeaseMemory(lessor, plan.account(MemoryUse.LEASES));
        store.setLeases(lessor);
        for (int lease = 1; lease <= 500; lease++) {
            lessor.grant(lease, 60, 0);
        }
        store.put(put("first", 1));
        for (MemoryUse other : List.of(MemoryUse.WATCHERS, MemoryUse.CONNECTIONS, MemoryUse.RESPONSES)) {
            plan.account(other).take(plan.account(other).room());
        }

        assertThat(shared.hasRoomFor(InternalRaftRequest.newBuilder().setPut(put("further", 1))))
                .isFalse();
        assertThat(shared.hasRoomFor(InternalRaftRequest.newBuilder().setPut(put("lock", 2))))
                .isTrue();
        assertThat(shared.hasRoomFor(grant)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 1000})
    void shouldGrantLeasesBesideManyLeasesWithManyKeys(int keysPerTransaction) throws Exception {
        LeaseMemory roomy = limitedTo(400_000);
        store.setLeases(lessor);
        for (int lease = 1; lease <= 20; lease++) {
            lessor.grant(lease, 60, 0);
            for (int first = 0; first < 1000; first += keysPerTransaction) {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int i = first; i < first + keysPerTransaction; i++) {
                    txn.addSuccessBuilder().setRequestPut(put("/registry/events/default/" + lease + "/" + i, lease));
                }
                assertThat(roomy.hasRoomFor(InternalRaftRequest.newBuilder().setTxn(txn)))
                        .isTrue();
                store.txn(txn.build());
            }
        }
        assertThat(roomy.hasRoomFor(grant)).isTrue();
    }

    @Test
    void shouldKeepRoomForLocksWhenFurtherKeysAreRefused() throws Exception {
        LeaseMemory roomy = limitedTo(100_000);
        store.setLeases(lessor);
        int key = 0;
        do {
            if (key % 8 == 0) {
                lessor.grant(1 + key / 8, 60, 0);
            }
            store.put(put("key" + key, 1 + key / 8));
            key++;
        } while (roomy.hasRoomFor(InternalRaftRequest.newBuilder().setPut(put("further", 1))));

        lessor.grant(1_000_000, 60, 0);
        TxnRequest.Builder several = TxnRequest.newBuilder();
        several.addSuccessBuilder().setRequestPut(put("one", 1_000_000));
        several.addSuccessBuilder().setRequestPut(put("two", 1_000_000));
        assertThat(roomy.hasRoomFor(InternalRaftRequest.newBuilder().setTxn(several)))
                .isFalse();
        for (int session = -1; session >= -20; session--) {
            assertThat(roomy.hasRoomFor(grant)).isTrue();
            lessor.grant(session, 60, 0);
            assertThat(roomy.hasRoomFor(InternalRaftRequest.newBuilder().setPut(put("lock" + session, session))))
                    .isTrue();
            store.put(put("lock" + session, session));
        }
    }

    @Test
    void shouldRefuseOnlyTheKeysOfALeaseThatCouldNotBeRevoked() throws Exception {
        LeaseMemory roomy = limitedTo(100_000);
        store.setLeases(lessor);
        lessor.grant(1, 60, 0);
        lessor.grant(2, 60, 0);
        int keys = 0;
        while (keys < 2000 && roomy.hasRoomFor(InternalRaftRequest.newBuilder().setPut(put("key" + keys, 1)))) {
            store.put(put("key" + keys++, 1));
        }

        assertThat(keys).isBetween(900, 1000);
        assertThat(roomy.hasRoomFor(grant)).isTrue();
        assertThat(roomy.hasRoomFor(InternalRaftRequest.newBuilder().setPut(put("lock", 2))))
                .isTrue();
        store.deleteKeys(lessor.revoke(1));
        lessor.revoke(2);
        assertThat(roomy.bytes()).isZero();
    }
}
