package dev.cairn.mvcc.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreMeter;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LongKeysTest {
    private static final int KEYS = 40;
    private static final int KEY_BYTES = 300_000;

    /** A batch has the keys of its tombstones in the heap. If they do not fit, every later start fails too. */
    @Test
    void shouldRemoveTheTombstonesOfLongKeysInShortBatches() throws KvException {
        List<Long> removedByBatch = new ArrayList<>();
        StoreMeter meter = new StoreMeter() {
            @Override
            public void onCompactionStep(long nanos, long removed) {
                removedByBatch.add(removed);
            }
        };
        try (MvccStore store =
                MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()).withMeter(meter))) {
            for (int i = 0; i < KEYS; i++) {
                store.put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(i + "k".repeat(KEY_BYTES)))
                        .build());
            }
            ByteString all = ByteString.copyFrom(new byte[1]);
            store.deleteRange(
                    DeleteRangeRequest.newBuilder().setKey(all).setRangeEnd(all).build());
            store.put(PutRequest.newBuilder().setKey(all).build());
            store.scheduleCompaction(store.currentRevision(), null);
            store.applied(1, 1);

            store.flusher().finishCompactions();
        }

        // Each tombstone goes together with the version that it has deleted.
        assertThat(removedByBatch.stream().mapToLong(Long::longValue).sum()).isEqualTo(2 * KEYS);
        assertThat(removedByBatch).allMatch(removed -> removed / 2 * KEY_BYTES < 2 << 20);
    }
}
