package dev.cairn.mvcc.range;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ShortReadsTest {
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private long index;

    private void put(String prefix, int keys) throws KvException {
        for (int i = 0; i < keys; i++) {
            store.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(prefix + i))
                    .build());
        }
        store.applied(++index, 1);
    }

    private static RangeRequest range(String from, String to) {
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(from))
                .setRangeEnd(ByteString.copyFromUtf8(to))
                .setLimit(1)
                .build();
    }

    private boolean isShort(String from, String to) {
        RangeRequest range = range(from, to);
        TxnRequest reading = TxnRequest.newBuilder()
                .addFailure(RequestOp.newBuilder().setRequestRange(range))
                .build();
        TxnRequest comparing = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(range.getKey()).setRangeEnd(range.getRangeEnd()))
                .build();
        assertThat(store.isShort(reading)).isEqualTo(store.isShort(comparing)).isEqualTo(store.isShort(range));
        return store.isShort(range);
    }

    @Test
    void shouldClassifyARangeByItsEntriesInOverlayAndBackend() throws KvException {
        put("a", StoreLimits.DEFAULT.shortReadEntriesMax());
        put("b", StoreLimits.DEFAULT.shortReadEntriesMax() + 1);
        for (int flushes = 0; flushes < 2; flushes++) {
            assertThat(List.of(isShort("a", "b"), isShort("b", ""), isShort("c", "\0"), isShort("c", "a")))
                    .containsOnly(true);
            assertThat(List.of(isShort("b", "c"), isShort("b", "\0"))).containsOnly(false);
            store.flusher().flush();
        }
        store.deleteRange(DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("b"))
                .setRangeEnd(ByteString.copyFromUtf8("c"))
                .build());
        store.applied(++index, 1);
        store.flusher().flush();
        assertThat(isShort("b", "c")).as("deleted keys must be passed too").isFalse();
    }

    @Test
    void shouldSliceALongRead() throws KvException {
        put("a", 3 * StoreLimits.DEFAULT.sliceEntries());
        RangeRequest sorted = range("a", "b").toBuilder()
                .setSortTarget(RangeRequest.SortTarget.MOD)
                .setSortOrder(RangeRequest.SortOrder.ASCEND)
                .build();
        AtomicInteger slices = new AtomicInteger();
        try (RangeResult result =
                store.range(sorted, 1 << 20, ResponseReservation.UNCOUNTED, slices::incrementAndGet)) {
            assertThat(result).isEqualTo(store.range(sorted));
        }
        store.readTxn(
                TxnRequest.newBuilder()
                        .addSuccess(RequestOp.newBuilder().setRequestRange(sorted))
                        .build(),
                1 << 20,
                ResponseReservation.UNCOUNTED,
                slices::incrementAndGet);
        assertThat(slices).hasValue(6);

        slices.set(0);
        store.range(
                        sorted.toBuilder().clearLimit().build(),
                        1 << 20,
                        ResponseReservation.UNCOUNTED,
                        slices::incrementAndGet)
                .close();
        assertThat(slices)
                .as("a scan, and at least one comparison for each key")
                .hasValueGreaterThanOrEqualTo(6);
    }
}
