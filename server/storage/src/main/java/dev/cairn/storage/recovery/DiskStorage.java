package dev.cairn.storage.recovery;

import dev.cairn.config.ServerConfig;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalOptions;
import java.nio.file.Path;
import java.util.concurrent.Executor;

/** Stores in LMDB, and a log with etcd's segments. */
public record DiskStorage(ServerConfig config) implements Storage {
    @Override
    public StoreOptions store(Path directory) {
        return config.unsafeNoFsync()
                ? StoreOptions.lmdbWithoutSync(directory, quotaBytes()).withHeapBytes(config.heapBytes())
                : replacement(directory);
    }

    @Override
    public StoreOptions replacement(Path directory) {
        return StoreOptions.lmdb(directory, quotaBytes())
                .withHeapBytes(config.heapBytes())
                .withImportThreads(Runtime.getRuntime().availableProcessors());
    }

    @Override
    public WalOptions log(Executor segments, WalListener listener) {
        WalOptions options = WalOptions.of(segments, listener);
        return config.unsafeNoFsync() ? options.withoutSync() : options;
    }

    private long quotaBytes() {
        return Math.max(config.quotaBackendBytes(), 0);
    }
}
