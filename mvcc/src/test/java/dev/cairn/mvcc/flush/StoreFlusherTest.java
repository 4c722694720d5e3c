package dev.cairn.mvcc.flush;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.store.StoreInternals;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the flusher flushes, and when it removes history. */
class StoreFlusherTest {
    private static final long INTERVAL_NANOS = Duration.ofHours(1).toNanos();
    private static final int OPERATIONS_MAX = 100;
    private static final int OVERLAY_BYTES_MAX = 1 << 20;

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk())
            .withFlush(INTERVAL_NANOS, OPERATIONS_MAX, OVERLAY_BYTES_MAX)
            .withSmallFlushInterval(2 * INTERVAL_NANOS)
            .withIndexBytesMax(1 << 20));
    private long index;

    @BeforeEach
    void beginInterval() {
        store.flusher().doWork(0);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void put(int count, int valueBytes) throws KvException {
        for (int i = 0; i < count; i++) {
            store.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key-" + i))
                    .setValue(ByteString.copyFrom(new byte[valueBytes]))
                    .build());
            store.applied(++index, 1);
        }
    }

    @Test
    void shouldWaitForAFewSmallValues() throws KvException {
        put(OPERATIONS_MAX - 1, 100);
        store.flusher().doWork(1);

        assertThat(store.flusher().durableIndex()).isZero();
    }

    @Test
    void shouldNotWaitForManyValues() throws KvException {
        put(OPERATIONS_MAX, 100);
        store.flusher().doWork(1);

        assertThat(store.flusher().durableIndex()).isEqualTo(OPERATIONS_MAX);
    }

    @Test
    void shouldNotWaitForLargeValues() throws KvException {
        put(6, 10_000);
        store.flusher().doWork(1);

        assertThat(store.flusher().durableIndex()).isEqualTo(6);
    }

    @Test
    void shouldLetASmallChangeWaitForTheLongerInterval() throws KvException {
        put(1, 100);
        store.flusher().doWork(INTERVAL_NANOS);
        assertThat(store.flusher().durableIndex()).isZero();

        store.flusher().doWork(2 * INTERVAL_NANOS);
        assertThat(store.flusher().durableIndex()).isEqualTo(1);
    }

    @Test
    void shouldBeIdleOnlyAfterASecondWithoutChanges() throws KvException {
        long second = TimeUnit.SECONDS.toNanos(1);
        store.flusher().doWork(second - 1);
        assertThat(store.flusher().isIdle()).isFalse();
        store.flusher().doWork(second);
        assertThat(store.flusher().isIdle()).isTrue();

        put(1, 100);
        store.flusher().doWork(second + 1);
        assertThat(store.flusher().isIdle()).isFalse();
    }

    @Test
    void shouldFlushLargerChangesAfterTheUsualInterval() throws KvException {
        put(1, 10_000);
        store.flusher().doWork(INTERVAL_NANOS);

        assertThat(store.flusher().durableIndex()).isEqualTo(1);
    }

    @Test
    void shouldNotDelayAChangeOfTheMembers() {
        store.put(Table.MEMBERS, ByteString.copyFromUtf8("1"), ByteString.copyFromUtf8("{}"));
        store.applied(++index, 1);
        store.flusher().doWork(INTERVAL_NANOS);

        assertThat(store.flusher().durableIndex()).isEqualTo(1);
    }

    @Test
    void shouldFlushOnceAndAtOnceForACompactionThatACallerAwaits() throws KvException {
        put(1, 100);
        try (HeldHistory delaying = store.hold(1, HistoryHolder.BACKUP)) {
            store.scheduleCompaction(store.currentRevision(), () -> {});
            store.applied(++index, 1);
            store.flusher().doWork(1);
            assertThat(store.flusher().durableIndex()).isEqualTo(2);

            put(1, 100);
            store.flusher().doWork(2);
            assertThat(store.isCompactionAwaited() && !delaying.isLost()).isTrue();
            assertThat(store.flusher().durableIndex()).isEqualTo(2);
        }
    }

    @Test
    void shouldNotDelayACompaction() throws KvException {
        put(1, 100);
        store.scheduleCompaction(store.currentRevision(), null);
        store.applied(++index, 1);
        store.flusher().doWork(INTERVAL_NANOS);

        assertThat(store.flusher().durableIndex()).isEqualTo(2);
    }

    /** The clock stands still, so no pause between two steps ever ends. */
    @Test
    void shouldRemoveHistoryAsFastAsItIsWritten() throws KvException {
        put(2000, 10);
        store.flusher().flush();
        long liveBytes = store.sizeInUse();

        for (int round = 0; round < 10; round++) {
            put(2000, 10);
            put(2000, 10);
            store.scheduleCompaction(store.currentRevision(), null);
            store.applied(++index, 1);
            store.flusher().doWork(1);

            assertThat(store.sizeInUse()).isLessThan(8 * liveBytes);
        }
    }

    @Test
    void shouldKeepThePausesOfASingleCompaction() throws KvException {
        put(2000, 10);
        store.scheduleCompaction(store.currentRevision(), null);
        store.applied(++index, 1);
        store.flusher().doWork(1);
        put(2000, 10);

        assertThat(store.flusher().doWork(1)).as("only the flush").isOne();
        assertThat(store.isCompacting()).isTrue();
    }

    @Test
    void shouldLeaveFewLargeValuesToBeIndexedAfterACrash() throws KvException {
        byte[] value = new byte[50_000];
        new Random(1).nextBytes(value);
        for (int i = 0; i < 400; i++) {
            store.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key-" + i))
                    .setValue(ByteString.copyFrom(value))
                    .build());
            store.applied(++index, 1);
            store.flusher().flush();
        }

        assertThat(StoreInternals.state(store).backend().isIndexed(store.currentRevision() - 150))
                .isTrue();
    }
}
