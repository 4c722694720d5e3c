package dev.cairn.storage.install;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A store that is built from a stream while that arrives. Thread-safe: another thread may discard it at any time, and
 * the stream is then imported from its file when that is complete.
 */
final class ArrivingStore {
    private final Path directory;

    /** Null once the store is finished or discarded. */
    @GuardedBy("this")
    private @Nullable StreamImport work;

    /** @param file where the caller keeps the stream */
    ArrivingStore(Path file, StagingStores staging) throws IOException {
        directory = staging.create();
        try {
            work = new StreamImport(file, 0, staging.options(directory));
        } catch (IOException | RuntimeException e) {
            StagingStores.remove(directory);
            throw e;
        }
    }

    synchronized void write(ByteBuffer part) throws IOException {
        if (work != null) {
            work.write(part);
        }
    }

    /** The directory of the durable store, which then belongs to the caller; null if the store was discarded. */
    synchronized @Nullable Path finish() throws IOException {
        if (work == null) {
            return null;
        }
        work.finish();
        work = null;
        return directory;
    }

    /** Deletes the store, unless it is finished. */
    synchronized void discard() {
        if (work != null) {
            work.close();
            work = null;
            StagingStores.removeUnused(directory);
        }
    }
}
