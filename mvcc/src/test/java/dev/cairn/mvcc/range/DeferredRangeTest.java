package dev.cairn.mvcc.range;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.format.Version;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.store.StoreInternals;
import dev.cairn.mvcc.testing.WholeRange;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.mvcc.view.HistoryReader;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.VersionCopies;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.testing.Seed;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: a long range that is read in two parts shows one revision. Method: seeded writes, flushes and compactions
 * between the parts; the result is compared with the same range kept as a whole.
 */
@Timeout(120)
class DeferredRangeTest {
    private static final ByteString NO_END = ByteString.copyFrom(new byte[] {0});

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);
    private final MvccStore store =
            MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()).withCompaction(50, 0));
    private long index;

    @AfterEach
    void close() {
        store.close();
    }

    private void write(int count) throws KvException {
        for (int i = 0; i < count; i++) {
            ByteString key = ByteString.copyFromUtf8("key-" + random.nextInt(300));
            if (random.nextInt(5) == 0) {
                store.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
            } else {
                byte[] value = new byte[random.nextInt(random.nextInt(10) == 0 ? 100_000 : 2000)];
                store.put(PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(ByteString.copyFrom(value))
                        .build());
            }
            store.applied(++index, 3);
        }
    }

    private void compact() throws KvException {
        if (store.currentRevision() > store.compactedRevision()) {
            store.scheduleCompaction(store.currentRevision(), null);
            store.applied(++index, 3);
        }
    }

    private RangeRequest.Builder all() {
        return RangeRequest.newBuilder().setKey(NO_END).setRangeEnd(NO_END);
    }

    @Test
    void shouldReturnOneRevision() throws KvException {
        int parted = 0;
        for (int round = 0; round < 60; round++) {
            write(50 + random.nextInt(200));
            RangeRequest.Builder request = all().setKeysOnly(random.nextInt(4) == 0);
            if (random.nextBoolean()) {
                request.setLimit(1 + random.nextInt(250));
            }
            if (random.nextInt(3) == 0) {
                long compacted = store.compactedRevision();
                request.setRevision(Math.max(1, store.currentRevision() - random.nextInt(100)));
                request.setRevision(Math.max(compacted, request.getRevision()));
            }
            RangeResult whole = store.range(request.build());
            try (RangeResult result = store.range(
                    request.build(), random.nextInt(20_000), ResponseReservation.UNCOUNTED, MvccStore.UNSLICED)) {
                List<ByteString> read = new ArrayList<>(result.keyValues());
                DeferredRange deferred = result.deferred();
                if (deferred != null) {
                    parted++;
                    ByteBuffer all = ByteBuffer.allocate(Math.toIntExact(deferred.encodedBytes()));
                    int pieceMax = 1 + random.nextInt(random.nextBoolean() ? 100 : 100_000);
                    while (deferred.hasMore()) {
                        // Several small pieces are read between two writes. Otherwise the test would take too long.
                        int pieces = 1 + 100_000 / pieceMax;
                        for (int i = 0; i < pieces && deferred.hasMore(); i++) {
                            ByteBuffer piece = ByteBuffer.allocate(1 + random.nextInt(pieceMax));
                            deferred.read(piece);
                            assertThat(piece.hasRemaining() && deferred.hasMore())
                                    .isFalse();
                            all.put(piece.flip());
                        }
                        write(random.nextInt(30));
                        if (random.nextBoolean()) {
                            compact();
                        }
                        store.flusher().doWork(Long.MAX_VALUE / 2 + random.nextInt());
                        store.flusher().flush();
                    }
                    List<ByteString> rest = WholeRange.decoded(all);
                    int longest = rest.stream().mapToInt(ByteString::size).max().orElse(0);
                    assertThat(deferred.bufferBytes()).isEqualTo(request.getKeysOnly() ? 0 : longest);
                    read.addAll(rest);
                }
                assertThat(read).as("seed %d round %d", seed, round).isEqualTo(whole.keyValues());
                assertThat(result.count()).isEqualTo(whole.count());
                assertThat(result.more()).isEqualTo(whole.more());
                assertThat(result.keyValueCount()).isEqualTo(read.size());
                assertThat(bytes(result)).isEqualTo(bytesOf(read));
            }
            store.export(new Nothing());
        }
        assertThat(parted).as("seed %d", seed).isGreaterThan(20);
    }

    private static long bytes(RangeResult result) {
        DeferredRange deferred = result.deferred();
        return bytesOf(result.keyValues()) + (deferred == null ? 0 : deferred.encodedBytes());
    }

    private static long bytesOf(List<ByteString> keyValues) {
        RangeResponse.Builder response = RangeResponse.newBuilder();
        for (ByteString keyValue : keyValues) {
            response.addKvs(KeyValues.decode(keyValue));
        }
        return response.build().getSerializedSize();
    }

    /** Ignores all pairs. An export is used here because it waits for the compactions that can run. */
    private static final class Nothing implements BucketVisitor {
        @Override
        public void bucket(String name) {}

        @Override
        public void pair(ByteString key, ByteString value) {}
    }

    @Test
    void shouldNotBreakAnOldPinThatDelaysNothing() {
        AtomicLong now = new AtomicLong();
        CompactionPins pins = new CompactionPins(now::get);
        CompactionPins.Pin pin = pins.pin(
                1,
                new VersionCopies(KeyRange.single(NO_END), MemoryPlan.ofHeap(0).account(MemoryUse.COMPACTED), 0));
        now.set(TimeUnit.MINUTES.toNanos(2));
        pins.firstPinned(5);
        assertThat(pin.isBroken()).isFalse();

        Revision written = new Revision(1, 0);
        assertThat(pin.keep(new VersionCopies.Copy(written, written, NO_END), new Revision(2, 0)))
                .isFalse();
        pins.firstPinned(5);
        assertThat(pin.isBroken()).isTrue();
    }

    @Test
    void shouldReportCompactedWhenItsPinWasBroken() throws KvException {
        AtomicLong now = new AtomicLong();
        CompactionPins pins = new CompactionPins(now::get);
        DeferredKeyValues deferred = new DeferredKeyValues(
                StoreInternals.state(store),
                pins.pin(HistoryHolder.RESPONSE, 0),
                RangeResponse.KVS_FIELD_NUMBER,
                ResponseReservation.UNCOUNTED);
        for (String key : List.of("a", "b")) {
            store.put(
                    PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
            store.applied(++index, 3);
            try (ReadView view = StoreInternals.state(store).open()) {
                Revision last = new Revision(store.currentRevision(), 0);
                Version version = Objects.requireNonNull(HistoryReader.recent(view, last));
                deferred.add(last, version.state().id(), version.keyValue().size());
            }
        }
        ByteBuffer piece = ByteBuffer.allocate(3);
        deferred.read(piece);
        assertThat(piece.hasRemaining()).isFalse();
        now.set(TimeUnit.MINUTES.toNanos(2));
        pins.firstPinned(1);
        // The rest of the first key-value is already in memory.
        ByteBuffer both = ByteBuffer.allocate(1000);
        assertThatThrownBy(() -> deferred.read(both))
                .isInstanceOfSatisfying(
                        KvException.class, e -> assertThat(e.reason()).isEqualTo(KvException.Reason.COMPACTED));
    }
}
