package dev.cairn.member.housekeeping;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.ForwardingBackend;
import dev.cairn.mvcc.backend.Retired;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.nio.file.Path;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Fragments a real file: long values fill most of the quota, most are deleted, and longer ones follow. */
class FileLimitTest {
    private static final long QUOTA = 8 << 20;

    @TempDir
    Path directory;

    private final Random random = new Random(1);
    private final InternalRaftRequest.Builder smallPut =
            InternalRaftRequest.newBuilder().setPut(put("k", 1));
    private MvccStore store;
    private BackendQuota quota;
    private FileLimit limit;
    private boolean diskFull;
    private long index;
    private long now;

    @BeforeEach
    void open() {
        Backend.Factory lmdb = StoreOptions.lmdbWithoutSync(directory, QUOTA).backend();
        store = MvccStore.open(StoreOptions.of(tables -> new ForwardingBackend(lmdb.open(tables)) {
            @Override
            public Retired defragment(LongConsumer pace) {
                if (diskFull) {
                    throw new BackendException("no space left on device", null);
                }
                return super.defragment(pace);
            }
        }));
        quota = new BackendQuota(QUOTA, store::chargedBytes);
        limit = new FileLimit(store, quota, 0, Runnable::run, () -> now);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldDefragmentBeforeTheFileOutgrowsTheQuota() throws KvException {
        for (int bytes : new int[] {3000, 30_000, 250_000}) {
            assertThat(fill(bytes)).isTrue();
            thinOut();
        }
    }

    @Test
    void shouldRefuseWritesUntilTheCopyFits() throws KvException {
        diskFull = true;
        fill(3000);
        thinOut();

        assertThat(fill(250_000)).isFalse();
        diskFull = false;
        limit.doWork(now);
        assertThat(quota.hasRoomFor(smallPut)).isFalse();
        now += TimeUnit.SECONDS.toNanos(10);
        limit.doWork(now);
        limit.doWork(now);

        assertThat(fill(250_000)).isTrue();
    }

    /** A compaction keeps the tombstones of its own revision, and only a write makes a later one. */
    @Test
    void shouldAcceptWritesOnceShortValuesAreDeletedAndCompacted() throws KvException {
        while (store.overlayBytes() > 0 || quota.hasRoomFor(smallPut)) {
            for (int i = 0; i < 1000 && quota.hasRoomFor(smallPut); i++) {
                store.put(put(randomKey(41), 8));
                store.applied(++index, 1);
            }
            store.flusher().flush();
        }

        thinOut();
        store.defragment();

        assertThat(store.sizeInUse()).isGreaterThan(QUOTA);
        assertThat(quota.bytesInUse()).isLessThan(QUOTA * 9 / 10);
    }

    /** The counts are what etcd 3.7 accepts with this quota. It keeps its index in memory, and pads less. */
    @ParameterizedTest
    @CsvSource({"40, 8, 79500", "400, 8, 16500", "60, 4100, 1300", "60, 8200, 800"})
    void shouldHoldAsManyKeysAsEtcd(int keyBytes, int valueBytes, int keys) throws KvException {
        for (int i = 1; i <= keys; i++) {
            store.put(put(randomKey(keyBytes), valueBytes));
            store.applied(++index, 1);
            if (i % 500 == 0) {
                store.flusher().flush();
            }
        }
        // The store writes the rest of its index when it closes.
        store.close();
        open();

        assertThat(store.sizeOnDisk()).isGreaterThan(QUOTA * 9 / 8);
        assertThat(store.totalSize()).isLessThan(QUOTA);
        assertThat(store.sizeInUse()).isGreaterThan((long) keys * (keyBytes + valueBytes));
        assertThat(quota.hasRoomFor(smallPut)).isTrue();
    }

    @Test
    void shouldNeverReportMoreInUseThanAllocated() throws KvException {
        store.put(put("not flushed", 1 << 20));
        store.applied(++index, 1);

        assertThat(store.totalSize()).isGreaterThanOrEqualTo(store.sizeInUse());
    }

    /** Returns false if a write was refused. */
    private boolean fill(int bytes) throws KvException {
        for (int i = 0; store.sizeInUse() < QUOTA * 0.8; i++) {
            if (!quota.hasRoomFor(smallPut)) {
                return false;
            }
            store.put(put((i % 8 == 0 ? "kept/" : "gone/") + index, bytes));
            store.applied(++index, 1);
            if (store.overlayBytes() > 100_000) {
                store.flusher().flush();
                limit.doWork(now);
                limit.doWork(now);
            }
            assertThat(store.sizeOnDisk()).isLessThan(QUOTA * 5 / 4);
        }
        return true;
    }

    private void thinOut() throws KvException {
        store.deleteRange(DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("gone/"))
                .setRangeEnd(ByteString.copyFromUtf8("gone0"))
                .build());
        store.scheduleCompaction(store.currentRevision(), null);
        store.applied(++index, 1);
        store.flusher().finishCompactions();
    }

    private String randomKey(int bytes) {
        return ("gone/" + new UUID(random.nextLong(), random.nextLong()))
                .repeat(10)
                .substring(0, bytes);
    }

    private PutRequest put(String key, int bytes) {
        byte[] value = new byte[bytes];
        random.nextBytes(value);
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(value))
                .build();
    }
}
