package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.RateLimit;
import dev.cairn.backup.writer.Timeline;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.files.Directories;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.storage.snapshot.DatabaseExport;
import dev.cairn.storage.snapshot.DatabaseFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CancellationException;

/**
 * Writes one full backup in etcd's snapshot format: to a temporary file, which is synced, verified by reading it again,
 * and renamed. The store is read as for a client's snapshot (docs/internals/decisions/0004), without long transactions
 * and without delaying requests. Stateless. Runs on the caller's thread, possibly for a long time.
 */
final class FullBackup {
    /** The most bytes that one measuring step reads; it counts towards the rate limit. */
    private static final long MEASURED_BYTES = 256 << 10;

    private FullBackup() {}

    /** A written and verified backup. */
    record Result(Path file, Instant time, long revision, long bytes) {}

    /**
     * Writes a backup.
     *
     * @throws IOException when the backup could not be written or did not pass the verification; the file is then
     *     removed
     * @throws CancellationException when the backup has been cancelled
     */
    static Result take(BackupHost host, BackupDirectory directory, Timeline timeline, RateLimit rate)
            throws IOException {
        directory.prepare();
        Path part = directory.part(host.identity().memberId());
        try {
            Writing writing = new Writing(host, directory, rate);
            DatabaseExport.Written written = write(host, part, writing);
            if (written.applied().term() != timeline.term()) {
                throw new CancellationException("another term has begun");
            }
            verify(part, rate);
            // An unused store has revision 1.
            long revision = Math.max(1, written.revision());
            Path file = directory.full(writing.time, revision, written.applied().index(), timeline.id());
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
            Directories.sync(directory.path());
            return new Result(file, writing.time, revision, written.bytes());
        } finally {
            Files.deleteIfExists(part);
        }
    }

    /** Writes and verifies a backup, and removes it again. It fails for the same reasons as the writer's work would. */
    static void probe(BackupHost host, BackupDirectory directory, RateLimit rate) throws IOException {
        directory.prepare();
        // On a shared volume, an attempt that cannot fit would take the last space from the member that writes.
        host.freeSpace().require(directory.path(), host.store().sizeInUse());
        Path part = directory.part(host.identity().memberId());
        Files.delete(Files.write(directory.archive().resolve(String.valueOf(part.getFileName())), new byte[1]));
        try {
            write(host, part, new Writing(host, directory, rate));
            verify(part, rate);
        } finally {
            Files.deleteIfExists(part);
        }
    }

    private static DatabaseExport.Written write(BackupHost host, Path part, Writing writing) throws IOException {
        SharedStore store = host.store();
        try {
            return store.toleratingDamage(
                    () -> DatabaseExport.writeBackup(store, host.bootstrapId().getAsLong(), part, writing));
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static final class Writing implements DatabaseExport.Progress {
        private final BackupHost host;
        private final BackupDirectory directory;
        private final RateLimit rate;
        private Instant time = Instant.EPOCH;
        private long before;

        Writing(BackupHost host, BackupDirectory directory, RateLimit rate) {
            this.host = host;
            this.directory = directory;
            this.rate = rate;
        }

        @Override
        public void begun() {
            // File names contain whole seconds. Rounding up ensures that the content is not newer than the name says.
            time = host.clock().instant().plusMillis(999).truncatedTo(ChronoUnit.SECONDS);
        }

        @Override
        public void measured() {
            rate.took(MEASURED_BYTES);
        }

        @Override
        public void written(long bytes, long allBytes) {
            rate.took(bytes - before);
            try {
                // Require space for the next piece, which is at most as long as this one.
                host.freeSpace().require(directory.path(), Math.min(bytes - before, allBytes - bytes));
            } catch (FileSystemException e) {
                throw new UncheckedIOException(e);
            }
            before = bytes;
        }
    }

    /** Reads the whole file again: first to verify the digest, then to check every page. */
    private static void verify(Path part, RateLimit rate) throws IOException {
        long[] before = new long[1];
        DatabaseFile.open(part, false, (step, done, all) -> {
                    rate.took(Math.max(0, done - before[0]));
                    before[0] = done;
                })
                .close();
        try (BoltFile file = BoltFile.open(part)) {
            file.check();
        }
    }
}
