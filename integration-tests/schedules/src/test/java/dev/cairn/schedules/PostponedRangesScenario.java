package dev.cairn.schedules;

import static dev.cairn.schedules.Writes.ALL;
import static dev.cairn.schedules.Writes.KEYS;
import static dev.cairn.schedules.Writes.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.range.PostponedRanges;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A transaction sorts all keys and then deletes them. A reader begins its range, while the apply loop compacts the
 * deletion and writes the keys again, and while the client may leave.
 */
final class PostponedRangesScenario {
    private final Schedule schedule;
    private final AtomicInteger responses = new AtomicInteger();

    PostponedRangesScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() throws Exception {
        try (MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk())
                .withoutCompression()
                .withIndexBytesMax(4096)
                .withCompaction(2, 0))) {
            Writes.put(store, 1, KEYS);
            List<KeyValue> expected = store.range(ALL).toResponse().getKvsList();
            PostponedRanges ranges = Objects.requireNonNull(
                    store.txn(sortAndDelete(), Long.MAX_VALUE).postponed());
            store.applied(2, 1);
            ranges.deliverTo(response -> check(response, expected), failure -> Explorer.report("the range", failure));
            boolean leaves = schedule.oneIn(3);

            schedule.start("read", () -> ranges.read(MvccStore.UNSLICED));
            schedule.start("apply", () -> {
                store.scheduleCompaction(store.currentRevision(), null);
                store.applied(3, 1);
                store.flusher().flush();
                store.flusher().finishCompactions();
                Writes.put(store, 4, KEYS);
            });
            if (leaves) {
                schedule.start("cancel", ranges::cancel);
            }
            schedule.join();

            assertThat(responses.get()).as("responses").isBetween(leaves ? 0 : 1, 1);
            assertThat(store.responseMemory().used()).as("memory of responses").isZero();
        }
    }

    private static TxnRequest sortAndDelete() {
        return TxnRequest.newBuilder()
                .addSuccess(
                        RequestOp.newBuilder().setRequestRange(ALL.toBuilder().setSortTarget(SortTarget.VALUE)))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestDeleteRange(DeleteRangeRequest.newBuilder()
                                .setKey(bytes("a"))
                                .setRangeEnd(bytes("z"))))
                .build();
    }

    private void check(StoreResponse response, List<KeyValue> expected) {
        try (response) {
            responses.incrementAndGet();
            assertThat(((TxnResponse) response.message())
                            .getResponses(0)
                            .getResponseRange()
                            .getKvsList())
                    .as("the range")
                    .isEqualTo(expected);
        }
    }
}
