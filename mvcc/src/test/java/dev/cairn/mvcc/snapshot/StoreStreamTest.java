package dev.cairn.mvcc.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.format.ChecksummedBackend;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.StoreFailure;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.testing.Documents;
import dev.cairn.mvcc.testing.StoreCheck;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.testing.Records;
import dev.cairn.testing.Seed;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: a store arrives as it was when its image was taken, and no damage does. Method: random histories of values of
 * several kinds, so that there are several dictionaries, in parts of random lengths.
 */
@Timeout(120)
class StoreStreamTest {
    private static final int FRAME_BYTES_MAX = 1 << 20;

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);
    private final MemoryBackend.Disk disk = new MemoryBackend.Disk();
    private MvccStore store = MvccStore.open(options(disk));
    private long index;

    private StoreOptions options(MemoryBackend.Disk on) {
        StoreLimits limits = Records.with(StoreLimits.DEFAULT, "dictionarySampleBytes", 32 << 10);
        limits = Records.with(limits, "imagePiecePairs", 1 + random.nextInt(20));
        limits = Records.with(limits, "loadBatchRevisions", 1 + random.nextInt(50));
        limits = Records.with(limits, "loadKeysBytes", 1L << (10 + random.nextInt(10)));
        return StoreOptions.of(on).withLimits(limits).withFlush(0, 1, 1 << 20);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void write(int count, int kind) throws KvException {
        for (int i = 0; i < count; i++) {
            ByteString key = ByteString.copyFromUtf8("key-" + random.nextInt(20));
            switch (random.nextInt(10)) {
                case 0 ->
                    store.deleteRange(
                            DeleteRangeRequest.newBuilder().setKey(key).build());
                case 1 -> store.put(Table.LEASE, ByteString.copyFrom(Layout.longBytes(random.nextInt(9))), key);
                default -> put(key, random.nextInt(5) == 0 ? key : Documents.of(kind, 1500, random));
            }
            store.applied(++index, 3);
            store.flusher().doWork(index);
        }
    }

    private void put(ByteString key, ByteString value) throws KvException {
        store.put(PutRequest.newBuilder().setKey(key).setValue(value).build());
    }

    private static List<Object> content(MvccStore of) throws KvException {
        List<Object> content = new ArrayList<>(List.of(of.hash(), of.keys(), of.currentRevision()));
        // The hash of the store does not decompress.
        try (StoreImage image = of.image()) {
            while (image.next(pair -> content.add(ByteString.copyFrom(pair.value())))) {
                image.release();
            }
        }
        return content;
    }

    private byte[] send(Runnable meanwhile) {
        ByteArrayOutputStream sent = new ByteArrayOutputStream();
        try (StoreImage image = store.image()) {
            StoreStreamWriter writer = new StoreStreamWriter(image);
            ByteBuffer part;
            do {
                part = ByteBuffer.allocate(1 + random.nextInt(5000));
                writer.fill(part);
                sent.write(part.array(), 0, part.position());
                meanwhile.run();
            } while (!part.hasRemaining());
        }
        return sent.toByteArray();
    }

    private MemoryBackend.Disk receive(byte[] stream) throws IOException {
        MemoryBackend.Disk into = new MemoryBackend.Disk();
        try (StoreLoader loader = StoreLoader.open(options(into))) {
            StoreStreamReader reader = new StoreStreamReader(loader, FRAME_BYTES_MAX);
            for (int at = 0, length; at < stream.length; at += length) {
                length = Math.min(stream.length - at, 1 + random.nextInt(1 << random.nextInt(14)));
                reader.write(ByteBuffer.wrap(stream, at, length));
            }
            long expected = reader.finish().orElseThrow();
            loader.finish();
            assertThat(loader.hash()).as(Seed.replay(seed)).isEqualTo(expected);
        }
        return into;
    }

    private void assertHolds(MemoryBackend.Disk received, List<Object> expected) throws KvException {
        StoreCheck.check(checked(received.copy()));
        try (MvccStore copy = MvccStore.open(StoreOptions.of(received))) {
            assertThat(content(copy)).as(Seed.replay(seed)).isEqualTo(expected);
        }
    }

    private static Backend checked(MemoryBackend.Disk disk) {
        return new ChecksummedBackend(disk.open(Layout.TABLES), Layout.TABLES, new StoreFailure(cause -> {}));
    }

    @Test
    void shouldCarryTheRecordsAsTheyAreStored() throws Exception {
        write(400, 0);
        write(400, 1);
        byte[] stream = send(() -> {});

        assertHolds(receive(stream), content(store));
        assertThat(stream.length).as("of 800 values of 1,500 bytes").isLessThan(600_000);
    }

    /** A defragmentation replaces the dictionaries, and a compaction would remove what is still to be sent. */
    @Test
    void shouldCarryOneStateWhileTheStoreIsRewritten() throws Exception {
        write(400, 0);
        List<Object> expected = content(store);

        byte[] stream = send(() -> {
            if (random.nextInt(8) == 0) {
                rewrite();
            }
        });

        assertHolds(receive(stream), expected);
    }

    private void rewrite() {
        try {
            put(ByteString.copyFromUtf8("key-0"), ByteString.EMPTY);
            write(40, random.nextInt(3));
            store.scheduleCompaction(store.currentRevision(), null);
            store.applied(++index, 3);
            store.flusher().finishCompactions();
            store.defragment();
        } catch (KvException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void shouldCompressTheSameContentOnAnyNumberOfThreads() throws Exception {
        write(400, 0);
        write(400, 1);
        for (int threads = 1; threads <= 4; threads++) {
            MemoryBackend.Disk into = new MemoryBackend.Disk();
            StoreCopies.copy(store, options(into).withImportThreads(threads)).close();

            assertHolds(into, content(store));
            assertThat(checked(into).sizeInUse()).isLessThan(700_000);
        }
    }

    @Test
    void shouldRefuseEveryChangeOnTheWay() throws Exception {
        write(60, 0);
        byte[] stream = send(() -> {});
        for (int round = 0; round < 300; round++) {
            int at = random.nextInt(stream.length);
            byte[] changed = switch (round % 3) {
                case 0 -> Arrays.copyOf(stream, at);
                case 1 -> Arrays.copyOf(stream, stream.length + 1 + at);
                default -> {
                    byte[] flipped = stream.clone();
                    flipped[at] ^= (byte) (1 << random.nextInt(8));
                    yield flipped;
                }
            };

            assertThatThrownBy(() -> receive(changed), "round %d, %s", round, Seed.replay(seed))
                    .isInstanceOf(InvalidContentException.class);
        }
    }

    /** As after a bit has flipped in memory, between the compression of a value and the checksum of its record. */
    @Test
    void shouldNotSendAValueThatCannotBeDecompressed() throws Exception {
        put(ByteString.copyFromUtf8("key"), Documents.of(0, 5000, random));
        store.applied(++index, 3);
        store.close();
        try (WriteTxn txn = checked(disk).write()) {
            byte[] key = Layout.revisionKey(2, 0);
            byte[] record = ByteString.copyFrom(Objects.requireNonNull(txn.get(Layout.REV, key)))
                    .toByteArray();
            record[record.length - 20] ^= 1;
            txn.put(Layout.REV, key, record);
            txn.commit();
        }
        store = MvccStore.open(options(disk));

        assertThatThrownBy(() -> store.toleratingDamage(() -> send(() -> {})))
                .isInstanceOf(DamagedStoreException.class)
                .hasMessageContaining("cannot decompress");
    }

    /** A member may have such a file on its disk when it is upgraded, and its peers may still send the format. */
    @Test
    void shouldLoadTheStreamOfAnEarlierBuild() throws Exception {
        MemoryBackend.Disk into = new MemoryBackend.Disk();
        try (InputStream sample = StoreStreamTest.class.getResourceAsStream("cairn-s1.stream");
                StoreLoader loader = StoreLoader.open(options(into))) {
            StoreStreamReader reader = new StoreStreamReader(loader, FRAME_BYTES_MAX);
            reader.write(ByteBuffer.wrap(sample.readAllBytes()));
            assertThat(loader.finish().index()).isEqualTo(7);
            assertThat(reader.finish()).hasValue(loader.hash());
        }
        try (MvccStore loaded = MvccStore.open(options(into))) {
            RangeRequest get = RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("long"))
                    .build();
            assertThat(KeyValue.parseFrom(loaded.range(get).keyValues().getFirst())
                            .getValue()
                            .toStringUtf8())
                    .isEqualTo("compressed ".repeat(100));
        }
    }
}
