package dev.cairn.mvcc.write;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Requests share the byte array of their log entry. The store must not retain that array through the keys that it
 * keeps.
 */
@Timeout(60)
class CopiedKeysTest {
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk())
            .withFlush(Duration.ofHours(1).toNanos(), Integer.MAX_VALUE, Long.MAX_VALUE));
    private final ReferenceQueue<byte[]> collected = new ReferenceQueue<>();

    @AfterEach
    void close() {
        store.close();
    }

    /** A key and a value that are slices of one log entry. */
    private record Put(byte[] entry) {
        ByteString slice(int from, int to) {
            return UnsafeByteOperations.unsafeWrap(entry).substring(from, to);
        }

        PutRequest request() {
            return PutRequest.newBuilder()
                    .setKey(slice(0, 10))
                    .setValue(slice(10, 1000))
                    .build();
        }

        DeleteRangeRequest deletion() {
            return DeleteRangeRequest.newBuilder().setKey(slice(0, 10)).build();
        }
    }

    /** Repeats the garbage collection, because the first one may have started while the entry was still referenced. */
    private void awaitCollected(WeakReference<byte[]> entry) throws InterruptedException {
        do {
            System.gc();
        } while (collected.remove(100) != entry);
    }

    private WeakReference<byte[]> put() throws KvException {
        Put put = new Put(new byte[1000]);
        store.put(put.request());
        return new WeakReference<>(put.entry(), collected);
    }

    private WeakReference<byte[]> delete() throws KvException {
        Put put = new Put(new byte[1000]);
        store.deleteRange(put.deletion());
        return new WeakReference<>(put.entry(), collected);
    }

    @Test
    void shouldNotKeepTheEntryOfAPut() throws Exception {
        awaitCollected(put());

        assertThat(store.keys()).isEqualTo(1);
    }

    @Test
    void shouldNotKeepTheEntryOfADeletion() throws Exception {
        put();
        awaitCollected(delete());

        assertThat(store.keys()).isZero();
    }
}
