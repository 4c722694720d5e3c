package dev.cairn.mvcc.range;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.inspection.StoreInspection;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The sorted range of a transaction waits for a reader, while its keys are deleted, compacted and written again. */
@Timeout(60)
class PostponedRangesTest {
    private static final int KEYS = 40;
    private static final RangeRequest SORTED = RangeRequest.newBuilder()
            .setKey(bytes("a"))
            .setRangeEnd(bytes("b"))
            .setSortTarget(RangeRequest.SortTarget.VALUE)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .build();

    private final CompletableFuture<StoreResponse> response = new CompletableFuture<>();
    private final AtomicBoolean removed = new AtomicBoolean();

    @TempDir
    Path directory;

    private MvccStore store;
    private long index;

    @BeforeEach
    void open() {
        store = MvccStore.open(StoreOptions.lmdbWithoutSync(directory, 0).withCompaction(16, 0));
    }

    @AfterEach
    void close() {
        store.close();
    }

    /** @param flushesFirst whether the new versions are flushed before the compaction removes the tombstones */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepTheHistoryWithoutAReadByTheApplyLoop(boolean flushesFirst) throws KvException {
        // Each key gets another number of versions, so that some tombstones are milestones.
        for (int keys = 1; keys <= KEYS; keys++) {
            write(keys);
        }
        List<KeyValue> expected = store.range(SORTED).toResponse().getKvsList();
        PostponedRanges ranges = postpone();

        deleteAndCompact();
        write(KEYS);
        if (flushesFirst) {
            store.flusher().flush();
        }
        assertThat(response).isNotDone();
        assertThat(removed).isFalse();
        ranges.read(MvccStore.UNSLICED);
        // With a clock that stands still, no flush becomes due.
        for (long now = System.nanoTime(); !removed.get(); ) {
            store.flusher().doWork(now);
        }

        try (StoreResponse read = response.join()) {
            assertThat(((TxnResponse) read.message())
                            .getResponses(1)
                            .getResponseRange()
                            .getKvsList())
                    .isEqualTo(expected);
        }
        assertThat(store.range(SORTED).toResponse().getKvsList()).hasSize(KEYS).allMatch(kv -> kv.getVersion() == 1);
        store.close();
        assertThat(problems()).isEmpty();
    }

    @Test
    void shouldSayThatTheTransactionWasAppliedIfItsHistoryIsTaken() throws KvException {
        write(KEYS);
        PostponedRanges ranges = postpone();
        deleteAndCompact();

        assertThat(store.dropReaders(HistoryHolder.RESPONSE)).isPositive();
        ranges.read(MvccStore.UNSLICED);

        assertDropped();
    }

    @Test
    void shouldSayThatTheTransactionWasAppliedIfNoReaderTakesIt() throws KvException {
        write(KEYS);
        PostponedRanges ranges = postpone();
        deleteAndCompact();

        ranges.drop();

        assertDropped();
    }

    private List<String> problems() {
        List<String> found = new ArrayList<>();
        StoreInspection.run(StoreOptions.lmdb(directory, 0), new StoreInspection.Listener() {
            @Override
            public void problem(String what) {
                found.add(what);
            }

            @Override
            public void at(String table, long done, long all) {}
        });
        return found;
    }

    private void assertDropped() {
        assertThat(response.exceptionNow())
                .isInstanceOfSatisfying(
                        KvException.class, e -> assertThat(e.reason()).isEqualTo(KvException.Reason.RANGES_DROPPED));
        store.flusher().finishCompactions();
        assertThat(removed).isTrue();
        assertThat(store.responseMemory().used()).isZero();
    }

    private PostponedRanges postpone() throws KvException {
        TxnRequest txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(bytes("z"))))
                .addSuccess(RequestOp.newBuilder().setRequestRange(SORTED))
                .build();
        PostponedRanges ranges =
                Objects.requireNonNull(store.txn(txn, Long.MAX_VALUE).postponed());
        ranges.deliverTo(response::complete, response::completeExceptionally);
        store.applied(++index, 1);
        return ranges;
    }

    /** Leaves the tombstones below the compacted revision. */
    private void deleteAndCompact() throws KvException {
        store.deleteRangeWithoutResponse(DeleteRangeRequest.newBuilder()
                .setKey(SORTED.getKey())
                .setRangeEnd(SORTED.getRangeEnd())
                .build());
        store.applied(++index, 1);
        put("z");
        store.scheduleCompaction(store.currentRevision(), () -> removed.set(true));
        store.applied(++index, 1);
        store.flusher().finishCompactions();
    }

    private void write(int keys) throws KvException {
        for (int key = 0; key < keys; key++) {
            put("a" + key);
        }
    }

    private void put(String key) throws KvException {
        store.put(PutRequest.newBuilder()
                .setKey(bytes(key))
                .setValue(bytes("v" + index))
                .build());
        store.applied(++index, 1);
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
