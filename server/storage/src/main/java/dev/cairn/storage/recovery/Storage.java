package dev.cairn.storage.recovery;

import dev.cairn.mvcc.StoreOptions;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalOptions;
import java.nio.file.Path;
import java.util.concurrent.Executor;

/** How a member keeps its stores and its log. Thread-safe. */
public interface Storage {
    /** The options of the member's store in this directory. */
    StoreOptions store(Path directory);

    /** The options of a store that is built in this directory to replace the member's. */
    StoreOptions replacement(Path directory);

    /** @param segments creates log segments in advance */
    WalOptions log(Executor segments, WalListener listener);
}
