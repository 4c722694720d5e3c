package dev.cairn.embedded;

import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.storage.recovery.Storage;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.Executor;

/**
 * Stores on the heap, for a member whose data directory is on a {@code MemoryDisk}. An empty file stands for each
 * store, so that the server finds, moves and deletes it as it does LMDB's. Thread-safe.
 */
final class MemoryStorage implements Storage {
    private static final String DATA_FILE = "data.mdb";
    private static final long SEGMENT_BYTES = 1 << 20;

    /** By the identity of the file. A store is garbage after its file is deleted. */
    private final Map<Object, MemoryBackend.Disk> stores = Collections.synchronizedMap(new WeakHashMap<>());

    private final long heapBytes;

    MemoryStorage(long heapBytes) {
        this.heapBytes = heapBytes;
    }

    @Override
    public StoreOptions store(Path directory) {
        return StoreOptions.of(tables -> contentOf(directory.resolve(DATA_FILE)).open(tables))
                .withoutCompression()
                .withHeapBytes(heapBytes);
    }

    @Override
    public StoreOptions replacement(Path directory) {
        return store(directory);
    }

    /** Without a helper: preparing segments saves time only on a disk. */
    @Override
    public WalOptions log(Executor segments, WalListener listener) {
        return WalOptions.of(task -> {}, listener).withSegmentBytes(SEGMENT_BYTES);
    }

    private MemoryBackend.Disk contentOf(Path file) {
        try {
            if (!Files.exists(file)) {
                Files.createFile(file);
            }
            Object identity =
                    Files.readAttributes(file, BasicFileAttributes.class).fileKey();
            return stores.computeIfAbsent(identity, key -> new MemoryBackend.Disk());
        } catch (IOException e) {
            throw new BackendException("cannot open " + file, e);
        }
    }
}
