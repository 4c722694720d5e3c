package dev.cairn.mvcc.range;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import com.google.protobuf.ByteString;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.testing.WholeRange;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.mvccpb.KeyValue;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client pauses in a long response, while its keys are overwritten or deleted and the store is compacted. */
@Timeout(60)
class PausedResponseTest {
    private static final int HEAP_BYTES = 16 << 20;
    private static final int VALUE_BYTES = 10_000;

    /** The copies of this many keys fit their sixteenth of the heap once, but not twice. */
    private static final int FITTING = 70;

    private static final int TOO_MANY = 150;

    private static final RangeRequest RANGE =
            RangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("b")).build();
    private static final DeleteRangeRequest DELETE = DeleteRangeRequest.newBuilder()
            .setKey(RANGE.getKey())
            .setRangeEnd(RANGE.getRangeEnd())
            .build();

    private MvccStore store;
    private long index;

    @BeforeEach
    void open(@TempDir Path directory) {
        store = MvccStore.open(StoreOptions.lmdbWithoutSync(directory, 0)
                .withHeapBytes(HEAP_BYTES)
                .withCompaction(16, 0));
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldNotDelayCompactions() throws KvException {
        write("a", FITTING);
        // The second response fits only if the first one has returned its memory.
        for (int response = 0; response < 2; response++) {
            List<ByteString> expected = store.range(RANGE).keyValues();
            RangeResult paused = store.range(RANGE, 0, ResponseReservation.UNCOUNTED, MvccStore.UNSLICED);

            for (int compaction = 0; compaction < 3; compaction++) {
                write("a", FITTING);
                assertThat(compact()).isTrue();
            }
            store.defragment();

            assertThat(store.dropReaders(HistoryHolder.RESPONSE)).isZero();
            assertThat(WholeRange.keyValues(paused)).isEqualTo(expected);
        }
    }

    @Test
    void shouldNotCopyOtherKeys() throws KvException {
        write("a", TOO_MANY);
        write("b", TOO_MANY);
        List<ByteString> expected = store.range(RANGE).keyValues();
        RangeResult paused = store.range(RANGE, 0, ResponseReservation.UNCOUNTED, MvccStore.UNSLICED);
        write("b", TOO_MANY);

        assertThat(compact()).isTrue();
        assertThat(WholeRange.keyValues(paused)).isEqualTo(expected);
    }

    @Test
    void shouldKeepThePreviousValuesOfADeletion() throws Exception {
        write("a", FITTING);
        List<KeyValue> expected = store.range(RANGE).toResponse().getKvsList();
        List<DeferredRange> paused =
                List.copyOf(store.deleteRange(DELETE.toBuilder().setPrevKv(true).build(), 0)
                        .deferred()
                        .values());
        store.applied(++index, 1);
        write("b", 1);

        assertThat(compact()).isTrue();
        assertThat(DeleteRangeResponse.parseFrom(read(paused.get(0)).flip()).getPrevKvsList())
                .isEqualTo(expected);
    }

    /** The range has the revision of the transaction, but shows keys that no longer exist at that revision. */
    @ParameterizedTest
    @ValueSource(ints = {FITTING, TOO_MANY})
    void shouldKeepWhatATransactionReadsBetweenTwoWrites(int keys) throws KvException {
        write("a", keys);
        List<ByteString> expected = store.range(RANGE).keyValues();
        TxnRequest txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(bytes("z"))))
                .addSuccess(RequestOp.newBuilder().setRequestRange(RANGE))
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(DELETE))
                .build();
        List<DeferredRange> paused = new ArrayList<>();
        PostponedRanges ranges = Objects.requireNonNull(store.txn(txn, 0).postponed());
        ranges.deliverTo(response -> paused.addAll(response.deferred().values()), failure -> fail(failure));
        store.applied(++index, 1);

        AtomicBoolean removed = compact();
        ranges.read(MvccStore.UNSLICED);

        assertThat(WholeRange.decoded(read(paused.get(0)))).isEqualTo(expected);
        store.flusher().finishCompactions();
        assertThat(removed).isTrue();
    }

    @Test
    void shouldDelayACompactionIfTheCopiesDoNotFit() throws KvException {
        write("a", TOO_MANY);
        List<ByteString> expected = store.range(RANGE).keyValues();
        RangeResult paused = store.range(RANGE, 0, ResponseReservation.UNCOUNTED, MvccStore.UNSLICED);
        long before = store.currentRevision();
        write("a", TOO_MANY);

        AtomicBoolean removed = compact();
        assertThat(removed).isFalse();
        RangeResult later = store.range(RANGE, 0, ResponseReservation.UNCOUNTED, MvccStore.UNSLICED);
        assertThat(WholeRange.keyValues(paused)).isEqualTo(expected);
        store.flusher().finishCompactions();

        assertThat(removed)
                .as("a range at the compacted revision delays nothing")
                .isTrue();
        assertThat(WholeRange.keyValues(later)).isEqualTo(store.range(RANGE).keyValues());
        for (long main = 1; main <= before; main++) {
            assertThat(store.keyValueAt(new Revision(main, 0))).isNull();
        }
    }

    @Test
    void shouldReturnTheMemoryOfADroppedResponse() throws KvException {
        write("a", TOO_MANY);
        RangeResult dropped = store.range(RANGE, 0, ResponseReservation.UNCOUNTED, MvccStore.UNSLICED);
        write("a", TOO_MANY);
        assertThat(compact()).isFalse();

        assertThat(store.dropReaders(HistoryHolder.RESPONSE)).isOne();

        List<ByteString> expected = store.range(RANGE).keyValues();
        RangeResult paused = store.range(RANGE, 0, ResponseReservation.UNCOUNTED, MvccStore.UNSLICED);
        write("a", FITTING);
        assertThat(compact()).isTrue();
        assertThat(WholeRange.keyValues(paused)).isEqualTo(expected);
        assertThatThrownBy(() -> WholeRange.keyValues(dropped))
                .isInstanceOfSatisfying(
                        KvException.class, e -> assertThat(e.reason()).isEqualTo(KvException.Reason.COMPACTED));
    }

    private void write(String prefix, int keys) throws KvException {
        for (int key = 0; key < keys; key++) {
            store.put(PutRequest.newBuilder()
                    .setKey(bytes(prefix + key))
                    .setValue(bytes((index + " ").repeat(VALUE_BYTES).substring(0, VALUE_BYTES)))
                    .build());
            store.applied(++index, 1);
        }
    }

    /** Compacts as far as the responses allow. The result becomes true when the removal is complete. */
    private AtomicBoolean compact() throws KvException {
        AtomicBoolean removed = new AtomicBoolean();
        store.scheduleCompaction(store.currentRevision(), () -> removed.set(true));
        store.applied(++index, 1);
        store.flusher().finishCompactions();
        return removed;
    }

    private static ByteBuffer read(DeferredRange deferred) throws KvException {
        try (deferred) {
            ByteBuffer all = ByteBuffer.allocate(Math.toIntExact(deferred.encodedBytes()));
            deferred.read(all);
            return all;
        }
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
