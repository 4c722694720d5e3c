package dev.cairn.mvcc.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.store.StoreInternals;
import dev.cairn.mvcc.testing.StoreCheck;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A snapshot and a defragmentation both exchange the store's file, from different threads. */
@Timeout(120)
class DefragmentedReplacementTest {
    @TempDir
    Path directory;

    @Test
    void shouldKeepTheNewStoreWhenASnapshotArrivesDuringADefragmentation() throws Exception {
        StoreOptions here = StoreOptions.lmdbWithoutSync(directory.resolve("store"), 0);
        try (MvccStore leader = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()))) {
            try (MvccStore follower = MvccStore.open(here)) {
                AtomicBoolean over = new AtomicBoolean();
                CompletableFuture<Void> defragmenting = CompletableFuture.runAsync(
                        () -> {
                            do {
                                follower.defragment();
                            } while (!over.get());
                        },
                        task -> new Thread(task).start());
                try {
                    for (int round = 0; round < 10; round++) {
                        write(leader, 20);
                        StoreOptions aside = StoreOptions.lmdbWithoutSync(directory.resolve("aside-" + round), 0);
                        try (StoreReplacement newer = StoreCopies.copy(leader, aside)) {
                            follower.replace(newer).close();
                        }
                        assertThat(follower.hashKv(0)).isEqualTo(leader.hashKv(0));
                    }
                } finally {
                    over.set(true);
                    defragmenting.get();
                }
            }
            try (MvccStore restarted = MvccStore.open(here)) {
                assertThat(restarted.hashKv(0)).isEqualTo(leader.hashKv(0));
                StoreCheck.check(StoreInternals.state(restarted).backend());
            }
        }
    }

    /** The values are long enough to be compressed again by a defragmentation. */
    private static void write(MvccStore store, int entries) throws KvException {
        for (int i = 0; i < entries; i++) {
            long index = store.currentRevision();
            store.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k" + i))
                    .setValue(ByteString.copyFromUtf8(("value of " + index).repeat(100)))
                    .build());
            store.applied(index, 1);
        }
    }
}
