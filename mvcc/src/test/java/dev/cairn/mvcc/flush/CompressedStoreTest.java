package dev.cairn.mvcc.flush;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ForwardingBackend;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.format.DictionaryTable;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionWriter;
import dev.cairn.mvcc.snapshot.StoreCopies;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.store.StoreInternals;
import dev.cairn.mvcc.testing.Documents;
import dev.cairn.mvcc.testing.StoreCheck;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A store on LMDB with enough long values for dictionaries. */
@Timeout(120)
class CompressedStoreTest {
    private static final int KEYS = 1000;
    private static final int VALUE_BYTES = 8000;

    private final Random random = new Random(1);
    private final Map<ByteString, ByteString> expected = new HashMap<>();
    private final Path directory;
    private MvccStore store;
    private long index;

    CompressedStoreTest(@TempDir Path directory) {
        this.directory = directory;
        store = MvccStore.open(options());
    }

    private StoreOptions options() {
        return StoreOptions.lmdbWithoutSync(directory, 0);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void put(int number, ByteString value) throws KvException {
        ByteString key = ByteString.copyFromUtf8("key-" + number);
        store.put(PutRequest.newBuilder().setKey(key).setValue(value).build());
        store.applied(++index, 1);
        expected.put(key, value);
        store.flusher().doWork(TimeUnit.MILLISECONDS.toNanos(index));
    }

    private void putAll(int kind) throws KvException {
        for (int i = 0; i < KEYS; i++) {
            put(i, Documents.of(kind, VALUE_BYTES, random));
        }
        store.flusher().flush();
    }

    private void compact() throws KvException {
        store.scheduleCompaction(store.currentRevision(), null);
        store.applied(++index, 1);
        // Completes the compaction.
        store.hash();
    }

    private void assertContent() throws KvException {
        for (Map.Entry<ByteString, ByteString> pair : expected.entrySet()) {
            assertThat(value(pair.getKey())).isEqualTo(pair.getValue());
        }
        StoreCheck.check(StoreInternals.state(store).backend());
    }

    private ByteString value(ByteString key) throws KvException {
        RequestOp get = RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder().setKey(key))
                .build();
        return store.readTxn(TxnRequest.newBuilder().addSuccess(get).build())
                .getResponses(0)
                .getResponseRange()
                .getKvs(0)
                .getValue();
    }

    private long dictionary() {
        try (ReadView view = StoreInternals.state(store).stored()) {
            return DictionaryTable.read(view.txn()).current();
        }
    }

    private boolean isStored(long dictionary) {
        try (ReadView view = StoreInternals.state(store).stored()) {
            return view.txn().get(Layout.STORE, Layout.dictionaryKey(dictionary)) != null;
        }
    }

    private void reopen() {
        store.close();
        store = MvccStore.open(options());
    }

    @Test
    void shouldTakeLessDiskButCountTheFullLengthAgainstTheQuota() throws KvException {
        putAll(1);
        putAll(1);
        compact();
        reopen();

        long bytes = (long) KEYS * VALUE_BYTES;
        assertThat(StoreInternals.state(store).backend().sizeInUse()).isLessThan(bytes / 5);
        assertThat(store.sizeInUse()).isBetween(bytes, bytes * 11 / 10);
        assertThat(store.totalSize()).isGreaterThan(store.sizeInUse());
        assertContent();
    }

    /** The values are half noise, so they stay long, and have another length with each dictionary. */
    @Test
    void shouldKeepThePaddingExactThroughCompactionAndDefragmentation() throws KvException {
        putAll(1);
        for (int i = 0; i < 300; i++) {
            byte[] noise = new byte[2000 + random.nextInt(8000)];
            random.nextBytes(noise);
            put(i % 200, ByteString.copyFrom(Arrays.copyOf(noise, noise.length * (1 + i % 2))));
        }
        compact();
        store.defragment();
        reopen();

        long padding = 0;
        try (WriteTxn txn = StoreInternals.state(store).backend().write();
                Cursor cursor = txn.cursor(Layout.REV)) {
            for (boolean more = cursor.first(); more; more = cursor.next()) {
                padding +=
                        txn.paddingBytes(Layout.REVISION_BYTES, cursor.value().remaining());
            }
        }
        assertThat(StoreInternals.state(store).paddingBytes()).isPositive().isEqualTo(padding);
    }

    @Test
    void shouldStoreShortRandomAndHugeValuesAsTheyAre() throws KvException {
        byte[] noise = new byte[VALUE_BYTES];
        random.nextBytes(noise);
        put(1, ByteString.copyFrom(noise));
        put(2, ByteString.copyFrom(new byte[400]));
        put(3, ByteString.copyFrom(new byte[3 << 20]));
        store.defragment();

        assertThat(store.savedBytes()).isZero();
        assertContent();
    }

    @Test
    void shouldNotRetrainSoonAfterARestart() throws KvException {
        putAll(1);
        long first = dictionary();
        reopen();
        putAll(2);
        putAll(2);
        assertThat(dictionary()).isNotZero().isEqualTo(first);
    }

    @Test
    void shouldRetrainWhenValuesChangeAndDeleteTheUnusedDictionary() throws KvException {
        putAll(1);
        long first = dictionary();
        putAll(2);
        putAll(2);
        assertThat(dictionary()).isNotEqualTo(first);
        assertThat(isStored(first)).isTrue();
        assertContent();

        putAll(2);
        compact();
        assertThat(isStored(first)).isFalse();
        assertContent();
    }

    @Test
    void shouldHashTheOriginalValues() throws KvException {
        putAll(1);
        CRC32C crc = new CRC32C();
        crc.update("key".getBytes(StandardCharsets.US_ASCII));
        for (int i = 0; i < KEYS; i++) {
            ByteString key = ByteString.copyFromUtf8("key-" + i);
            crc.update(EtcdRevision.encode(i + 2));
            crc.update(KeyValue.newBuilder()
                    .setKey(key)
                    .setCreateRevision(i + 2)
                    .setModRevision(i + 2)
                    .setVersion(1)
                    .setValue(expected.get(key))
                    .build()
                    .toByteArray());
        }

        assertThat(store.hashKv(0).hash()).isEqualTo((int) crc.getValue());
    }

    /** The replacement comes between two steps of the recompression, which releases the lock after each. */
    @Test
    void shouldKeepAStoreThatArrivesDuringARecompression(@TempDir Path aside) throws Exception {
        putAll(0);
        putAll(0);
        MvccStore follower = store;
        StoreState state = StoreInternals.state(follower);
        store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
        try (MvccStore leader = store;
                RevisionWriter writer =
                        new RevisionWriter(state.failure(), StoreOptions.of(new MemoryBackend.Disk()))) {
            putAll(1);
            store = follower;
            Recompression recompression = new Recompression(state, writer);
            assertThat(recompression.step()).isTrue();
            follower.replace(StoreCopies.copy(leader, StoreOptions.lmdbWithoutSync(aside.resolve("store"), 0)))
                    .close();
            boolean more = true;
            while (more) {
                more = recompression.step();
            }
            assertContent();
            follower.defragment();
            assertThat(follower.hashKv(0)).isEqualTo(leader.hashKv(0));
        }
    }

    @Test
    void shouldUseItsDictionaryButTrainNoneWithASmallHeap() throws KvException {
        putAll(1);
        long trained = dictionary();
        store.close();
        store = MvccStore.open(options().withHeapBytes(36 << 20));
        assertContent();
        assertThat(isStored(trained)).isTrue();

        store.defragment();
        putAll(2);

        assertThat(isStored(trained)).isFalse();
        assertThat(dictionary()).isZero();
        assertThat(store.savedBytes()).isPositive();
        assertContent();
    }

    @Test
    void shouldLeaveNoPieceOfDeletedValuesAfterDefragmentation() throws KvException, IOException {
        putAll(1);
        putAll(2);
        compact();
        assertThat(fileHasLinesOf(1)).isTrue();
        int hash = store.hash();

        store.defragment();

        assertThat(fileHasLinesOf(1)).isFalse();
        assertThat(store.sizeOnDisk()).isLessThan((long) KEYS * VALUE_BYTES / 5);
        reopen();
        assertThat(store.hash()).isEqualTo(hash);
        assertContent();
    }

    private boolean fileHasLinesOf(int kind) throws IOException {
        String file = Files.readString(directory.resolve("data.mdb"), StandardCharsets.ISO_8859_1);
        return IntStream.range(0, 100).anyMatch(line -> file.contains(Documents.line(kind, line)));
    }

    @Test
    void shouldBeConsistentAfterEachStepOfARecompression() throws KvException {
        putAll(1);
        putAll(2);
        boolean more = true;
        for (int steps = 1; more; steps++) {
            try (RevisionWriter writer = new RevisionWriter(
                    StoreInternals.state(store).failure(), StoreOptions.of(new MemoryBackend.Disk()))) {
                Recompression recompression = new Recompression(StoreInternals.state(store), writer);
                for (int i = 0; i < steps && more; i++) {
                    more = recompression.step();
                }
            }
            reopen();
            assertContent();
        }
    }

    @Test
    void shouldServeReadsAndWritesWhileDictionariesAreReplaced() throws Exception {
        putAll(1);
        CompletableFuture<Void> defragmenting =
                CompletableFuture.runAsync(() -> IntStream.range(0, 4).forEach(i -> store.defragment()));
        for (int kind = 2; !defragmenting.isDone(); kind++) {
            putAll(kind);
            assertContent();
            compact();
        }
        defragmenting.get();
        assertContent();
    }

    @Test
    void shouldReportAWrongDictionaryAsDamage() throws KvException {
        putAll(1);
        long id = dictionary();
        try (WriteTxn txn = StoreInternals.state(store).backend().write()) {
            byte[] content = DictionaryTable.load(
                            txn, id, StoreInternals.state(store).failure())
                    .content()
                    .toByteArray();
            Arrays.fill(content, content.length / 2, content.length, (byte) 'x');
            txn.put(Layout.STORE, Layout.dictionaryKey(id), content);
            txn.commit();
        }
        reopen();

        assertThatThrownBy(() -> value(ByteString.copyFromUtf8("key-999")))
                .isInstanceOf(DamagedStoreException.class)
                .hasMessageContaining("cannot decompress a value of key 'key-999'");
    }

    @Test
    void shouldNotWriteToTheStoreWhenDefragmentingOnAFullDisk() throws KvException {
        putAll(0);
        store.close();
        AtomicBoolean full = new AtomicBoolean();
        store = MvccStore.open(
                StoreOptions.of(tables -> onDisk(options().backend().open(tables), full)));

        full.set(true);
        store.defragment();
        full.set(false);

        putAll(1);
        assertContent();
    }

    private static Backend onDisk(Backend backend, AtomicBoolean full) {
        return new ForwardingBackend(backend) {
            @Override
            public WriteTxn write() {
                if (full.get()) {
                    throw new BackendException("no space left on device", null);
                }
                return super.write();
            }

            @Override
            public long freeDiskBytes() {
                return full.get() ? 0 : super.freeDiskBytes();
            }
        };
    }
}
