package dev.cairn.storage.install;

import dev.cairn.files.DiskReserve;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.compression.ZstdLibrary;
import dev.cairn.mvcc.snapshot.StoreLoader;
import dev.cairn.mvcc.snapshot.StoreStream;
import dev.cairn.mvcc.snapshot.StoreStreamReader;
import dev.cairn.peers.SnapshotSink;
import dev.cairn.storage.snapshot.DatabaseFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/**
 * Creates a store from a {@link StoreStream}, part by part. Confined to one thread at a time. After an exception, the
 * incomplete store must be deleted.
 */
final class StreamImport implements AutoCloseable {
    private final StoreLoader loader;
    private final StoreStreamReader reader;
    private final DiskReserve reserve;
    private final ImportProgress progress;

    /**
     * @param file where the stream is kept
     * @param sizeBytes 0 if the stream is still arriving
     */
    StreamImport(Path file, long sizeBytes, StoreOptions into) throws IOException {
        if (!isPossible(into)) {
            throw new IOException(file + " has compressed values, which this member cannot read");
        }
        reserve = into.reserve(sizeBytes);
        loader = StoreLoader.open(into);
        reader = new StoreStreamReader(loader, DatabaseFile.PAIR_BYTES_MAX);
        progress = new ImportProgress(file, sizeBytes, loader);
    }

    /** Whether such a store can read the values that another one has compressed. */
    static boolean isPossible(StoreOptions into) {
        return into.compresses() && ZstdLibrary.isAvailable();
    }

    /** Imports a complete file. */
    static AppliedState run(Path file, StoreOptions into) throws IOException {
        try (StreamImport work = new StreamImport(file, Files.size(file), into)) {
            StreamFile.copy(file, work::write);
            return work.finish();
        } catch (BackendException | InvalidContentException e) {
            throw new IOException("failed to import " + file + ": " + e.getMessage(), e);
        }
    }

    void write(ByteBuffer part) throws IOException {
        reserve.take(part.remaining());
        progress.read(part.remaining());
        reader.write(part);
    }

    /**
     * Makes the store durable, and closes it.
     *
     * @throws SnapshotSink.DamagedContentException when the sender's disk has lost records without its noticing
     */
    AppliedState finish() throws IOException {
        OptionalLong expected = reader.finish();
        AppliedState applied = loader.finish();
        if (expected.isPresent() && expected.getAsLong() != loader.hash()) {
            throw new SnapshotSink.DamagedContentException(
                    "the sender's store is damaged: its content does not have the hash that it has recorded");
        }
        progress.done(applied.index());
        return applied;
    }

    @Override
    public void close() {
        loader.close();
    }
}
