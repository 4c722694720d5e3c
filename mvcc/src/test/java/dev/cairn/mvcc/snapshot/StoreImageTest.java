package dev.cairn.mvcc.snapshot;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.testing.Seed;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: an image contains the store at one moment. Method: compare an earlier export with the image after further
 * writes and compactions.
 */
@Timeout(60)
class StoreImageTest {
    private final MvccStore store =
            MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()).withCompaction(50, 0));
    private final long seed = Seed.choose();
    private final Random random = new Random(seed);
    private long index;

    private void write(int count) {
        for (int i = 0; i < count; i++) {
            ByteString key = ByteString.copyFromUtf8("key-" + random.nextInt(60));
            if (random.nextInt(5) == 0) {
                store.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
            } else {
                put(key);
            }
            if (random.nextInt(10) == 0) {
                store.put(Table.LEASE, ByteString.copyFromUtf8("lease-" + random.nextInt(9)), key);
            }
            store.applied(++index, 3);
        }
    }

    private void put(ByteString key) {
        try {
            store.put(PutRequest.newBuilder()
                    .setKey(key)
                    .setValue(ByteString.copyFrom(new byte[random.nextInt(3000)]))
                    .build());
        } catch (KvException e) {
            throw new AssertionError(e);
        }
    }

    /** A leaf page that counts too few nodes hides its last records, and all checksums still match. */
    @ParameterizedTest
    @ValueSource(strings = {"old revision", "alarm"})
    void shouldFailIfADamagedPageHidesRecords(String marker, @TempDir Path directory) throws Exception {
        try (MvccStore written = MvccStore.open(StoreOptions.lmdb(directory, 0))) {
            for (int i = 0; i < 600; i++) {
                ByteString value = ByteString.copyFromUtf8("old revision " + i + "!");
                written.put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("key"))
                        .setValue(value)
                        .build());
                written.put(Table.ALARM, ByteString.copyFromUtf8("alarm " + i + "!"), ByteString.EMPTY);
            }
            written.applied(1, 3);
        }
        Path file = directory.resolve("data.mdb");
        ByteBuffer pages = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.nativeOrder());
        int pageBytes = pages.getInt(40);
        int lower = new String(pages.array(), ISO_8859_1).indexOf(marker + " 300!") / pageBytes * pageBytes + 12;
        Files.write(
                file, pages.putShort(lower, (short) (pages.getShort(lower) - 4)).array());

        try (MvccStore damaged = MvccStore.open(StoreOptions.lmdb(directory, 0))) {
            assertThatThrownBy(() -> damaged.toleratingDamage(() -> {
                        try (StoreImage image = damaged.image()) {
                            while (image.next(pair -> {})) {
                                image.release();
                            }
                        }
                        return true;
                    }))
                    .isInstanceOf(DamagedStoreException.class)
                    .hasMessageContaining("records");
        }
    }

    private static final class Lines implements BucketVisitor {
        final List<String> lines = new ArrayList<>();

        @Override
        public void bucket(String name) {
            lines.add(name);
        }

        @Override
        public void pair(ByteString key, ByteString value) {
            lines.add(HexFormat.of().formatHex(key.toByteArray()) + "=" + Arrays.hashCode(value.toByteArray()));
        }
    }

    private List<String> exported() {
        Lines lines = new Lines();
        store.export(lines);
        return lines.lines;
    }

    private static List<String> read(StoreImage image) {
        Lines lines = new Lines();
        for (StoreImage.Bucket bucket : image.buckets()) {
            lines.bucket(bucket.name());
            bucket.pairs().forEach(pair -> add(lines, pair));
            while (bucket.revisions() && image.next(pair -> add(lines, pair))) {
                image.release();
            }
        }
        return lines.lines;
    }

    private static void add(Lines lines, StoreImage.Pair pair) {
        lines.pair(
                ByteString.copyFrom(pair.key().duplicate()),
                ByteString.copyFrom(pair.value().duplicate()));
    }

    @Test
    void shouldNotChangeWithLaterWrites() throws KvException {
        for (int round = 0; round < 20; round++) {
            write(200);
            List<String> before = exported();
            try (StoreImage image = store.image()) {
                write(300);
                store.scheduleCompaction(store.currentRevision() - random.nextInt(150), null);
                store.applied(++index, 3);
                List<String> beside = exported();
                write(50);
                // The second pass, which allows compaction, must return the same content as the first.
                while (image.next(pair -> {})) {
                    store.flusher().flush();
                }
                image.rewind();
                assertThat(read(image)).as("seed %d round %d", seed, round).isEqualTo(before);
                assertThat(beside).as("seed %d round %d", seed, round).isNotEqualTo(before);
            }
        }
        store.close();
    }

    @Test
    void shouldPinOnlyUnreadRevisions() throws KvException {
        write(500);
        boolean[] removed = new boolean[1];
        try (StoreImage image = store.image()) {
            store.scheduleCompaction(store.currentRevision(), () -> removed[0] = true);
            store.applied(++index, 3);
            int held = exported().size();
            assertThat(removed[0]).isFalse();
            // HashKV does not wait for the image either.
            assertThat(store.hashKv(0).compactRevision()).isEqualTo(store.currentRevision());
            image.next(pair -> {});
            image.release();
            assertThat(exported().size()).as("seed %d", seed).isLessThan(held);
            assertThat(removed[0]).isFalse();
        }
        exported();
        assertThat(removed[0]).isTrue();
        store.close();
    }

    @Test
    void shouldReturnTheSameDigestWhetherOrNotCompactionIsDelayed() throws KvException {
        write(500);
        int held;
        try (StoreImage image = store.image()) {
            store.scheduleCompaction(store.currentRevision() - 100, null);
            store.applied(++index, 3);
            held = store.hashKv(0).hash();
            assertThat(image.buckets()).isNotEmpty();
        }
        assertThat(store.hashKv(0).hash()).as("seed %d", seed).isEqualTo(held);
        store.close();
    }

    @Test
    void shouldBreakAPinThatIsTooOld() {
        AtomicLong now = new AtomicLong();
        CompactionPins pins = new CompactionPins(now::get);
        CompactionPins.Pin pin = pins.pin(HistoryHolder.SNAPSHOT);
        now.set(TimeUnit.MINUTES.toNanos(61));
        assertThat(pin.isBroken()).isFalse();
        assertThat(pins.firstPinned(1)).isEqualTo(Long.MAX_VALUE);
        assertThat(pin.isBroken()).isTrue();
        CompactionPins patient = new CompactionPins(now::get);
        try (CompactionPins.Pin first = patient.pin(HistoryHolder.SNAPSHOT);
                CompactionPins.Pin second = patient.pin(HistoryHolder.SNAPSHOT)) {
            first.releaseBefore(7);
            second.releaseBefore(5);
            assertThat(patient.firstPinned(9)).isEqualTo(5);
            assertThat(first.isBroken()).isFalse();
        }
        assertThat(patient.firstPinned(9)).isEqualTo(Long.MAX_VALUE);
    }
}
