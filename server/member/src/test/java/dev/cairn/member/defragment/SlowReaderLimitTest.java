package dev.cairn.member.defragment;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.snapshot.StoreImage;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A reader holds the history, while a writer overwrites one key and compacts. */
class SlowReaderLimitTest {
    private static final int QUOTA = 1 << 20;
    private static final int VALUE_BYTES = QUOTA / 50;

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk())
            .withFlush(1, 1, 1 << 20)
            .withCompaction(1000, 0)
            .withoutCompression());
    private final SlowReaderLimit limit = new SlowReaderLimit(store, new BackendQuota(QUOTA, store::chargedBytes));
    private long index;
    private long now;

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldDropTheReaderBeforeTheStoreIsFull() throws KvException {
        HeldHistory held = store.hold(1);

        for (int round = 0; round < 100; round++) {
            put("hot");
            compact();
            assertThat(store.sizeInUse()).isLessThan(QUOTA * 3 / 4);
            assertThat(round > 20 || !held.isLost())
                    .as("kept while there is room")
                    .isTrue();
        }

        assertThat(held.isLost()).isTrue();
        assertThat(store.droppedReaders()).isOne();
    }

    @Test
    void shouldGiveTheReaderAMinuteInAFullStore() throws KvException {
        HeldHistory held = store.hold(1);
        while (store.sizeInUse() < QUOTA * 1.1) {
            put("hot");
        }
        compact();

        pass(59);
        assertThat(held.isLost()).isFalse();
        pass(2);
        assertThat(held.isLost()).isTrue();
        assertThat(store.sizeInUse()).isLessThan(QUOTA / 10);
    }

    @Test
    void shouldNotDropASnapshot() throws KvException {
        put("hot");
        StoreImage image = store.image();
        try (image) {
            for (int round = 0; round < 60; round++) {
                put("hot");
                compact();
            }

            assertThat(store.compactionWaitsForReader()).isTrue();
        }
    }

    private void put(String key) throws KvException {
        store.put(PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
                .build());
        store.applied(++index, 1);
    }

    private void compact() throws KvException {
        store.scheduleCompaction(store.currentRevision(), null);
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
