package dev.cairn.schedules;

import static dev.cairn.schedules.Writes.ALL;
import static dev.cairn.schedules.Writes.KEYS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.testing.WholeRange;
import dev.cairn.testing.Records;
import java.util.List;

/**
 * A client reads a long response, while a compaction removes all its versions, and the quota may drop the response. The
 * memory for copies has room for none, some or all of the versions.
 */
final class ResponseScenario {
    private static final long COPY_BYTES = 200;

    private final Schedule schedule;

    private volatile boolean removed;
    private volatile boolean brokenOff;

    ResponseScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() throws Exception {
        StoreLimits limits = Records.with(
                StoreLimits.DEFAULT, "versionCopyBytesMax", COPY_BYTES * schedule.below(KEYS.length() + 1));
        try (MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk())
                .withLimits(limits)
                .withoutCompression()
                .withIndexBytesMax(4096)
                .withCompaction(2, 0))) {
            Writes.put(store, 1, KEYS);
            List<ByteString> expected = store.range(ALL).keyValues();
            RangeResult response = store.range(ALL, 0, ResponseReservation.UNCOUNTED, MvccStore.UNSLICED);
            Writes.put(store, 2, KEYS);
            store.scheduleCompaction(store.currentRevision(), () -> removed = true);
            store.applied(3, 1);
            store.flusher().flush();
            // Otherwise few schedules would begin to read after the first copies were made.
            if (schedule.oneIn(2)) {
                store.flusher().finishCompactions();
            }

            schedule.start("flush", store.flusher()::finishCompactions);
            schedule.start("quota", () -> store.dropReaders(HistoryHolder.RESPONSE));
            schedule.start("read", () -> read(response, expected));
            schedule.join();

            store.flusher().finishCompactions();
            assertThat(removed).as("the compaction has ended").isTrue();
            assertThat(!brokenOff || store.droppedReaders() == 1)
                    .as("only a dropped response breaks off")
                    .isTrue();
        }
    }

    private void read(RangeResult response, List<ByteString> expected) {
        try {
            assertThat(WholeRange.keyValues(response)).as("the response").isEqualTo(expected);
        } catch (KvException e) {
            brokenOff = true;
        }
    }
}
