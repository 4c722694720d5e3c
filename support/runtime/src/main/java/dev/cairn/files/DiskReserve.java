package dev.cairn.files;

import java.io.File;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a large file that a member can do without, such as a defragmented copy or a backup, from filling the disk. A
 * failed write of the log or the store ends the member, so the last free bytes are theirs. Confined to the thread that
 * writes the file.
 */
public final class DiskReserve {
    /** Several times what the log and the store write at once. */
    private static final long BYTES = 64L << 20;

    /** The disk is asked again after this many bytes. */
    private static final long STEP_BYTES = 256 << 10;

    private final @Nullable Path directory;
    private final long reserveBytes;
    private long uncheckedBytes;

    private DiskReserve(@Nullable Path directory, long reserveBytes) {
        this.directory = directory;
        this.reserveBytes = reserveBytes;
    }

    /**
     * Prepares for a file in the directory. If the disk is short of space for it, waits until deleted files have
     * returned theirs. On a disk that is nearly full already, the reserve is half of the free space, because a
     * defragmentation may be the only remedy.
     *
     * @param expectedBytes an estimate of the file's size; nothing is refused because of it
     */
    public static DiskReserve before(Path directory, long expectedBytes) {
        if (freeBytes(directory) - expectedBytes < 2 * BYTES) {
            RetiredFile.finishAll();
        }
        return new DiskReserve(directory, Math.min(BYTES, freeBytes(directory) / 2));
    }

    /** As {@link #before}, in the directory of this file. */
    public static DiskReserve beforeFile(Path file, long expectedBytes) {
        return before(file.toAbsolutePath().resolveSibling("."), expectedBytes);
    }

    /** For data that is kept in memory. */
    public static DiskReserve none() {
        return new DiskReserve(null, 0);
    }

    /**
     * Call before each write.
     *
     * @throws FileSystemException when these bytes would take from the reserve; the caller must delete its file
     */
    public void take(long bytes) throws FileSystemException {
        uncheckedBytes += bytes;
        if (directory == null || uncheckedBytes < STEP_BYTES) {
            return;
        }
        uncheckedBytes = 0;
        if (freeBytes(directory) - bytes < reserveBytes) {
            throw new FileSystemException(directory.toString(), null, "no space left on device");
        }
    }

    /** The free space of the directory's disk; {@link Long#MAX_VALUE} if that is unknown. */
    public static long freeBytes(Path directory) {
        if (!directory.getFileSystem().equals(FileSystems.getDefault())) {
            return Long.MAX_VALUE;
        }
        File file = directory.toFile();
        long free = file.getUsableSpace();
        return free == 0 && file.getTotalSpace() == 0 ? Long.MAX_VALUE : free;
    }
}
