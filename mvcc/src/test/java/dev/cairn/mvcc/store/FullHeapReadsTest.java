package dev.cairn.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.testing.FullHeap;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a read that runs out of memory leaves no transaction open, for which the store's close would wait for ever.
 * Method: each attempt finds a few more free bytes, so that one allocation after the other fails.
 */
class FullHeapReadsTest {
    private static final int ATTEMPTS_MAX = 1000;

    @Test
    void shouldCloseAfterReadsThatRanOutOfMemory(@TempDir Path directory) throws Exception {
        assertThat(FullHeap.outputOf(FullHeapReadsTest.class, directory.toString()))
                .containsPattern("closed after [1-9][0-9]+ failed reads");
    }

    public static void main(String[] arguments) throws KvException {
        ByteString key = ByteString.copyFromUtf8("key");
        RangeRequest get = RangeRequest.newBuilder().setKey(key).build();
        int failures = 0;
        try (MvccStore store = MvccStore.open(StoreOptions.lmdb(Path.of(arguments[0]), 0))) {
            store.put(PutRequest.newBuilder().setKey(key).build());
            store.applied(1, 1);
            store.flusher().flush();
            store.range(get);
            Deque<Object> reserve = new ArrayDeque<>();
            while (reserve.size() < ATTEMPTS_MAX) {
                reserve.add(new Object());
            }
            FullHeap heap = new FullHeap();
            heap.fill();
            while (reserve.poll() != null && !succeeds(store, get)) {
                failures++;
            }
            heap.release();
        }
        System.out.println("closed after " + failures + " failed reads");
    }

    private static boolean succeeds(MvccStore store, RangeRequest get) throws KvException {
        try {
            store.range(get);
            return true;
        } catch (OutOfMemoryError e) {
            return false;
        }
    }
}
