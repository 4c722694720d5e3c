package dev.cairn.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.lmdb.LmdbBackend;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.mvcc.testing.Documents;
import dev.cairn.mvcc.testing.StoreCheck;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.testing.ChildJvm;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: after a process was killed, the store has the state at its applied index, and all tables are consistent.
 * Method: a child process applies a seeded history, flushes and compacts constantly, and is killed. This process opens
 * the store, compares it with the same history applied up to that index, and lets the next child continue from there.
 */
@Tag("slow")
@Timeout(300)
class MvccStoreCrashTest {
    private static final long SEED = 11;
    private static final int ROUNDS = 3;

    /** So little that the index is written while it changes, and so much that each crash loses a part of it. */
    private static final int INDEX_BYTES_MAX = 20_000;

    private static final int LONG_ENTRY_KEYS = 1500;
    private static final int LONG_ENTRY_INTERVAL = 600;

    @TempDir
    Path directory;

    @Test
    void shouldRecoverTheStateAtTheAppliedIndex() throws Exception {
        long before = 0;
        StoreOptions inMemory = StoreOptions.of(new MemoryBackend.Disk());
        for (int round = 0; round < ROUNDS; round++) {
            killChild(round);
            try (MvccStore store = open(directory.resolve("killed"));
                    MvccStore expected = MvccStore.open(inMemory)) {
                long index = store.appliedState().index();
                assertThat(index).as("progress in round %d", round).isGreaterThan(before);
                StoreCheck.check(store.state.backend());
                for (long i = before + 1; i <= index; i++) {
                    apply(expected, i);
                }
                before = index;
                assertThat(store.currentRevision()).isEqualTo(expected.currentRevision());
                assertThat(store.compactedRevision()).isEqualTo(expected.compactedRevision());
                assertThat(store.keys()).isEqualTo(expected.keys());
                assertThat(content(store)).isEqualTo(content(expected));
                HashKv hash = store.hashKv(0);
                assertThat(hash).isEqualTo(expected.hashKv(0));
                StoreCheck.check(store.state.backend());
            }
        }
    }

    private void killChild(int round) throws Exception {
        List<String> options =
                List.of("-Xmx256m", "--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow");
        Process child = ChildJvm.of(
                        options,
                        MvccStoreCrashTest.class,
                        directory.resolve("killed").toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (InputStream out = child.getInputStream()) {
            // The child writes one byte per flush. It is killed at some point after the last one.
            for (int flushes = 0; flushes < 20 + 7 * round; flushes++) {
                assertThat(out.read()).as("the child's progress").isPositive();
            }
        } finally {
            child.destroyForcibly();
            assertThat(child.waitFor(30, TimeUnit.SECONDS)).isTrue();
        }
    }

    /** The child process: applies the history endlessly, starting at the store's applied index. */
    public static void main(String[] arguments) throws Exception {
        try (MvccStore store = open(Path.of(arguments[0]))) {
            Thread housekeeping = new Thread(() -> {
                while (true) {
                    if (store.flusher().doWork(System.nanoTime()) == 0) {
                        Thread.onSpinWait();
                    }
                }
            });
            housekeeping.setDaemon(true);
            housekeeping.start();
            long durable = store.flusher().durableIndex();
            for (long index = store.appliedState().index() + 1; ; index++) {
                apply(store, index);
                if (store.flusher().durableIndex() != durable) {
                    durable = store.flusher().durableIndex();
                    System.out.write('.');
                    System.out.flush();
                }
            }
        }
    }

    private static MvccStore open(Path path) {
        return MvccStore.open(StoreOptions.of(tables -> LmdbBackend.open(path, 4L << 30, tables))
                .withFlush(TimeUnit.MILLISECONDS.toNanos(2), 200, 1 << 20)
                .withCompaction(50, 0)
                .withIndexBytesMax(INDEX_BYTES_MAX));
    }

    /** Applies a transaction that is flushed in parts, or a deletion of the same keys. */
    private static void applyLong(MvccStore store, long index) throws KvException {
        if (index % 2 == 0) {
            store.deleteRange(DeleteRangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("long"))
                    .setRangeEnd(ByteString.copyFromUtf8("lonh"))
                    .build());
            return;
        }
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < LONG_ENTRY_KEYS; i++) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("long" + i))
                            .setValue(ByteString.copyFromUtf8(("of " + index).repeat(i % 10 == 0 ? 200 : 1)))));
        }
        store.txn(txn.build());
    }

    /** Applies the entry with this index. Its content depends only on the index. */
    private static void apply(MvccStore store, long index) throws KvException {
        if (index % LONG_ENTRY_INTERVAL == 0) {
            applyLong(store, index / LONG_ENTRY_INTERVAL);
        }
        Random random = new Random(SEED * 1_000_003 + index);
        ByteString key = ByteString.copyFromUtf8("k".repeat(random.nextInt(3) * 300) + random.nextInt(200));
        int what = random.nextInt(100);
        if (what < 80) {
            byte[] value = new byte[random.nextInt(200)];
            random.nextBytes(value);
            store.put(PutRequest.newBuilder()
                    .setKey(key)
                    .setValue(
                            what < 30 ? Documents.of((int) (index / 500), 20_000, random) : ByteString.copyFrom(value))
                    .build());
        } else if (what < 98) {
            store.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
        } else if (store.currentRevision() - 50 > store.compactedRevision()) {
            store.scheduleCompaction(store.currentRevision() - 50, null);
        }
        store.put(Table.CLUSTER, ByteString.copyFromUtf8("last"), ByteString.copyFromUtf8(Long.toString(index)));
        store.applied(index, 1);
    }

    private static RangeResult content(MvccStore store) throws KvException {
        store.flusher().flush();
        assertThat(store.get(Table.CLUSTER, ByteString.copyFromUtf8("last")))
                .isEqualTo(
                        ByteString.copyFrom(Long.toString(store.flusher().durableIndex()), StandardCharsets.US_ASCII));
        ByteString all = ByteString.copyFrom(new byte[] {0});
        return store.range(
                RangeRequest.newBuilder().setKey(all).setRangeEnd(all).build());
    }
}
