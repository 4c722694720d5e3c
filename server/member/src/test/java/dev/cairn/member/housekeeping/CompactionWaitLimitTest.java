package dev.cairn.member.housekeeping;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.mvcc.snapshot.StoreImage;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A reader holds the history and reads nothing, while a writer overwrites one key and compacts. */
class CompactionWaitLimitTest {
    private static final int QUOTA = 1 << 20;
    private static final int VALUE_BYTES = QUOTA / 50;

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk())
            .withFlush(1, 1, 1 << 20)
            .withCompaction(1000, 0)
            .withClock(() -> this.now)
            .withoutCompression());
    private boolean alarm;
    private final CompactionWaitLimit limit =
            new CompactionWaitLimit(store, new BackendQuota(QUOTA, store::chargedBytes), () -> alarm);
    private long index;
    private long now;

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldDropTheArchiveAndAFullBackupLongBeforeTheStoreIsFull() throws KvException {
        put();
        try (RevisionTail tail = Objects.requireNonNull(store.tail(1));
                StoreImage image = store.imageForBackup()) {
            for (int round = 0; round < 100; round++) {
                put();
                compact(null);
                pass(60);
                assertThat(store.sizeInUse()).isLessThan(QUOTA / 2);
                assertThat(round > 8 || !tail.isBroken())
                        .as("kept while there is room")
                        .isTrue();
            }
            assertThat(tail.isBroken()).isTrue();
            assertThatThrownBy(() -> image.next(pair -> {})).isInstanceOf(StoreImage.LostException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldWaitOnlySecondsIfRequestsDependOnTheCompaction(boolean physical) throws KvException {
        AtomicBoolean answered = new AtomicBoolean();
        try (RevisionTail tail = Objects.requireNonNull(store.tail(1))) {
            put();
            put();
            alarm = !physical;
            compact(physical ? () -> answered.set(true) : null);
            pass(2);
            assertThat(tail.isBroken()).isFalse();
            pass(2);
            assertThat(tail.isBroken()).isTrue();
            assertThat(answered.get()).isEqualTo(physical);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"LAGGING_WATCHER", "RESPONSE"})
    void shouldDropAClientBeforeTheStoreIsFull(HistoryHolder holder) throws KvException {
        HeldHistory held = store.hold(1, holder);
        for (int round = 0; round < 100; round++) {
            put();
            compact(null);
            assertThat(store.sizeInUse()).isLessThan(QUOTA * 3 / 4);
            assertThat(round > 20 || !held.isLost())
                    .as("kept while there is room")
                    .isTrue();
        }

        assertThat(held.isLost()).isTrue();
        assertThat(store.droppedReaders()).isOne();
    }

    @Test
    void shouldGiveAClientThatReadsAMinuteInAFullStore() throws KvException {
        HeldHistory held = store.hold(1, HistoryHolder.RESPONSE);
        while (store.sizeInUse() < QUOTA * 1.1) {
            put();
        }
        compact(() -> {});

        pass(59);
        assertThat(held.isLost()).isFalse();
        held.renew();
        pass(2);

        assertThat(held.isLost()).isTrue();
        assertThat(store.sizeInUse()).isLessThan(QUOTA / 10);
    }

    @ParameterizedTest
    @CsvSource({"LAGGING_WATCHER, 4", "RESPONSE, 60", "BACKUP, 3600", "SNAPSHOT, 3600"})
    void shouldDropAHoldThatIsNotRenewed(HistoryHolder holder, int seconds) throws KvException {
        HeldHistory held = store.hold(1, holder);
        put();
        compact(null);

        pass(seconds - 1);
        held.renew();
        pass(seconds - 1);
        assertThat(held.isLost()).isFalse();
        pass(2);

        assertThat(held.isLost()).isTrue();
    }

    @Test
    void shouldDropASnapshotOnlyBeforeItFillsTheStore() throws KvException {
        put();
        try (StoreImage slow = store.image();
                StoreImage hung = store.image()) {
            for (int round = 0; round < 100; round++) {
                put();
                compact(() -> {});
                pass(1);
                assertThat(store.sizeInUse()).isLessThan(QUOTA * 9 / 10);
                if (round == 30) {
                    assertThat(slow.next(pair -> {}))
                            .as("kept while there is room")
                            .isTrue();
                }
            }
            assertThatThrownBy(() -> hung.next(pair -> {})).isInstanceOf(StoreImage.LostException.class);
        }
    }

    private void put() throws KvException {
        store.put(PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("hot"))
                .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
                .build());
        store.applied(++index, 1);
    }

    private void compact(@Nullable Runnable whenRemoved) throws KvException {
        store.scheduleCompaction(store.currentRevision(), whenRemoved);
        store.applied(++index, 1);
        pass(0);
    }

    private void pass(int seconds) {
        now += TimeUnit.SECONDS.toNanos(seconds);
        for (int step = 0; step < 20; step++) {
            store.flusher().doWork(++now);
            limit.doWork(now);
        }
    }
}
