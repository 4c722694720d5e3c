package dev.cairn.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.LeasedKey;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreFailedException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Leases hold most of their keys by revision, so these tests use a real store. A map is the model. */
@Timeout(120)
class LessorWithStoreTest {
    private static final int LEASES = 3;
    private static final int KEYS = 200;

    private final StoreOptions options = StoreOptions.of(new MemoryBackend.Disk());
    private final Map<ByteString, Long> model = new TreeMap<>(KeyRange.KEY_ORDER);
    private MvccStore store = MvccStore.open(options);
    private Lessor lessor = restore(store);
    private long index;

    @BeforeEach
    void grant() throws LeaseException {
        for (long lease = 1; lease <= LEASES; lease++) {
            lessor.grant(lease, 60, 0);
        }
        applied();
    }

    @AfterEach
    void close() {
        store.close();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void shouldEqualTheModel(long seed) throws Exception {
        Random random = new Random(seed);
        for (int step = 0; step < 1500; step++) {
            int key = random.nextInt(KEYS);
            switch (random.nextInt(50)) {
                case 0 -> restart();
                case 1, 2 -> compact();
                case 3, 4 -> store.flusher().flush();
                case 5 -> revokeAndGrant(1 + random.nextInt(LEASES));
                case 6, 7, 8, 9 -> {
                    store.deleteKeys(List.of(key(key)));
                    model.remove(key(key));
                    applied();
                }
                default -> put(key, 1 + random.nextInt(6), random.nextInt(LEASES + 1), random.nextInt(4500));
            }
            assertEqualsModel();
            assertThat(lessor.wouldAttach(1, key(key))).isEqualTo(model.getOrDefault(key(key), 0L) != 1);
        }
    }

    @Test
    void shouldKeepTheOtherKeysWhenTheFirstOnesLeave() throws Exception {
        put(0, 30, 1, 0);
        for (int key = 0; key < 29; key++) {
            put(key, 1, 0, 0);
            assertEqualsModel();
        }
        revokeAndGrant(1);
        assertThat(store.keys()).isEqualTo(29);
    }

    @Test
    void shouldEndSlicesWhileItListsManyKeys() throws Exception {
        put(0, 10_000, 1, 0);
        AtomicInteger slices = new AtomicInteger();

        assertThat(lessor.attachedKeys(1, slices::incrementAndGet)).isEqualTo(keysOf(1));
        assertThat(slices).hasValueGreaterThanOrEqualTo(4);
    }

    @Test
    void shouldFollowWritesOnBothSidesOfTheScan() throws Exception {
        put(0, 25_000, 1, 0);
        restart();
        assertThat(lessor.attachedKeys(1)).isNull();
        assertThat(lessor.keyBounds(1)).isNull();
        Random random = new Random(1);
        do {
            for (int i = 0; i < 200; i++) {
                put(15_000 + random.nextInt(10_000), 10, random.nextInt(LEASES), 0);
            }
            compact();
        } while (store.attachMore());
        assertEqualsModel();
        revokeAndGrant(1);
        assertEqualsModel();
    }

    @Test
    void shouldListEachKeyOnceWhileKeysAreOverwrittenAndCompacted() throws Exception {
        put(0, 30, 1, 0);
        List<ByteString> expected = keysOf(1);
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> reader = CompletableFuture.runAsync(
                () -> {
                    do {
                        assertThat(lessor.attachedKeys(1)).isEqualTo(expected);
                    } while (!done.get());
                },
                task -> new Thread(task).start());
        try {
            for (int round = 0; round < 2000; round++) {
                put(0, 30, 1, 0);
                compact();
            }
        } finally {
            done.set(true);
            reader.get();
        }
    }

    @Test
    void shouldNotLookUpRevisionsInAReceivedStore() throws Exception {
        put(0, KEYS, 1, 0);
        StoreOptions other = StoreOptions.of(new MemoryBackend.Disk());
        try (MvccStore leader = MvccStore.open(other)) {
            leader.put(PutRequest.newBuilder().setKey(key(0)).build());
            leader.applied(++index, 1);
        }
        try (StoreReplacement received = StoreReplacement.open(other)) {
            store.replace(received).close();
        }
        assertThat(lessor.attachedKeys(1)).isNull();
        assertThat(lessor.keyBounds(1)).isNull();
        lessor.restore();
        store.setLeases(lessor);
        assertThat(lessor.attachedKeys(1)).isEmpty();
    }

    @Test
    void shouldHoldOnlyTheFirstKeysAndThoseOfLongValues() {
        Lease lease = new Lease(1, 60, Checkpoint.NONE);
        for (int i = 0; i < KEYS; i++) {
            lease.attach(new LeasedKey(key(i), new Revision(2 + i, 0), i == 100 ? 5000 : 700), LeaseLimits.DEFAULT);
        }
        assertThat(lease.keys().keys()).hasSize(9).contains(key(0), key(100));
        assertThat(lease.keys().revisions()).hasSize(KEYS - 9);
    }

    @Test
    void shouldBoundLongKeysByTheirPrefix() {
        ByteString prefix = ByteString.copyFromUtf8("p".repeat(128));
        lessor.attach(1, LeasedKey.of(prefix.concat(key(1))));
        lessor.attach(1, LeasedKey.of(prefix.concat(key(2))));
        assertThat(lessor.keyBounds(1)).isEqualTo(KeyRange.ofPrefix(prefix));
    }

    @Test
    void shouldFailTheStoreWhenTheRecordOfAKeyIsMissing() throws Exception {
        put(0, KEYS, 1, 0);
        lessor.attach(1, new LeasedKey(key(KEYS), new Revision(1, 0), 100));
        assertThatThrownBy(() -> lessor.attachedKeys(1)).isInstanceOf(DamagedStoreException.class);
        assertThatThrownBy(() -> put(0, 1, 0, 0)).isInstanceOf(StoreFailedException.class);
    }

    private static Lessor restore(MvccStore store) {
        Lessor lessor = new Lessor(store, new LessorOptions(1, 0), ExpirySink.NONE, 0);
        lessor.restore();
        store.setLeases(lessor);
        return lessor;
    }

    private void restart() {
        store.close();
        store = MvccStore.open(options);
        lessor = restore(store);
    }

    private void put(int first, int count, long lease, int valueBytes) throws KvException {
        ByteString value = ByteString.copyFrom(new byte[valueBytes]);
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int key = first; key < first + count; key++) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder()
                            .setKey(key(key))
                            .setValue(value)
                            .setLease(lease)));
            model.put(key(key), lease);
        }
        store.txn(txn.build());
        applied();
    }

    private void compact() throws KvException {
        if (store.currentRevision() > store.compactedRevision()) {
            store.scheduleCompaction(store.currentRevision(), null);
            applied();
            store.flusher().finishCompactions();
        }
    }

    private void revokeAndGrant(long lease) throws LeaseException {
        List<ByteString> keys = lessor.revoke(lease);
        assertThat(keys).isEqualTo(keysOf(lease));
        assertThat(store.deleteKeys(keys)).isEqualTo(keys.size());
        keys.forEach(model::remove);
        lessor.grant(lease, 60, 0);
        applied();
    }

    private void applied() {
        store.applied(++index, 1);
    }

    private void assertEqualsModel() {
        long revocationBytes = 0;
        long bytes = 0;
        for (long lease = 1; lease <= LEASES; lease++) {
            List<ByteString> keys = keysOf(lease);
            assertThat(lessor.attachedKeys(lease)).isEqualTo(keys);
            if (keys.size() > 1) {
                assertThat(keys).allMatch(Objects.requireNonNull(lessor.keyBounds(lease))::contains);
            }
            revocationBytes += lessor.revocationBytes(lease);
            bytes += 128 + keys.size() * (96L + key(0).size());
        }
        assertThat(lessor.revocationBytes()).isEqualTo(revocationBytes);
        // The bitmap of a single key is larger than the key.
        assertThat(lessor.heapBytes() + revocationBytes).isBetween(bytes, bytes * 136 / 96);
    }

    private List<ByteString> keysOf(long lease) {
        return model.entrySet().stream()
                .filter(entry -> entry.getValue() == lease)
                .map(Map.Entry::getKey)
                .toList();
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("k" + (100_000 + number));
    }
}
