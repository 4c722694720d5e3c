package dev.cairn.backup.writer;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;

/** Tells how much may still be written to a backup directory. Thread-safe; blocks if the file system hangs. */
@FunctionalInterface
public interface FreeSpace {
    /** The space that is reserved for the WAL, which allocates segments in advance and keeps old ones for a while. */
    long LOG_BYTES = 512L << 20;

    /** The free bytes that backups may use; {@link Long#MAX_VALUE} if that is unknown. */
    long freeBytes(Path directory);

    /** @throws FileSystemException when the directory has too little space for these bytes */
    default void require(Path directory, long bytes) throws FileSystemException {
        if (freeBytes(directory) < bytes) {
            throw new FileSystemException(directory.toString(), null, "no space left for backups");
        }
    }

    /**
     * The space for backups on a member's machine. A member stops when its own disk is full. So if the backups share
     * that disk, they leave free what the WAL and the store may still need, but at most a quarter of the disk.
     *
     * @param memberDirectories the directories of the store and the WAL
     * @param growth returns by how many bytes the store may still grow
     */
    static FreeSpace reservingFor(List<Path> memberDirectories, LongSupplier growth) {
        return directory -> {
            if (!directory.getFileSystem().equals(FileSystems.getDefault())) {
                return Long.MAX_VALUE;
            }
            long total = directory.toFile().getTotalSpace();
            if (total == 0) {
                return Long.MAX_VALUE;
            }
            boolean shared = memberDirectories.stream().anyMatch(own -> isOnOneDevice(own, directory));
            long reserve = shared ? Math.min(total / 4, Math.min(total, growth.getAsLong()) + LOG_BYTES) : 0;
            return directory.toFile().getUsableSpace() - reserve;
        };
    }

    private static boolean isOnOneDevice(Path one, Path other) {
        try {
            return Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
            // A store in memory has no device.
            return false;
        }
    }
}
