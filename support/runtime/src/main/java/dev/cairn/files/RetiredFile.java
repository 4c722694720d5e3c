package dev.cairn.files;

import dev.cairn.threads.ThreadOwner;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A large deleted file whose space is freed slowly, so that it does not delay writers. When a file is simply deleted,
 * its space is freed at once; on a file system that passes this on to the disk (mounted with {@code discard}), syncs
 * wait until the disk has processed it: more than a second for 2 GB. Therefore the thread {@code etcd-space}, which
 * ends when it is idle, truncates the file piece by piece.
 *
 * <p>This starts after the file has been deleted, so no process ever opens a truncated file. If this process ends
 * early, the file system frees the rest.
 *
 * <p><b>Bound.</b> Deleted files must not fill the disk. So the space of a file is freed at once while
 * {@link #WAITING_MAX} others wait, and whenever the disk is short of space.
 *
 * <p>Confined to the caller's thread until {@link #giveBack}.
 */
public final class RetiredFile implements AutoCloseable {
    /** Two gigabytes of log segments. */
    private static final int WAITING_MAX = 32;

    /** A disk is short of space if it has less free than this plus the size of the file. */
    private static final long SHORT_BYTES = 1L << 30;

    private static final long PIECE_BYTES = 1L << 20;

    /** Larger files are freed in larger pieces, so that each takes at most five minutes. */
    private static final int PIECES_MAX = 3000;

    /**
     * Disks collect the discards of several seconds and process them at once, so only a low rate keeps the delays
     * short.
     */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Duration FINISH_LIMIT = Duration.ofSeconds(30);

    private static volatile Releaser current = new Releaser();

    private static final class Releaser {
        final ThreadOwner threads = new ThreadOwner();
        final ExecutorService pool = threads.newPool("etcd-space", 1, WAITING_MAX);

        void pause() {
            if (!pool.isShutdown()) {
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    private final FileChannel channel;
    private final Path name;

    /** Identifies the file, in case another file gets its name; null if the file system does not support this. */
    private final @Nullable Object key;

    private final boolean shared;
    private boolean givenBack;

    private RetiredFile(FileChannel channel, Path name, @Nullable Object key, boolean shared) {
        this.channel = channel;
        this.name = name;
        this.key = key;
        this.shared = shared;
    }

    /** Opens the file, which must not be deleted yet. */
    public static RetiredFile open(Path file) throws IOException {
        boolean shared = file.getFileSystem().supportedFileAttributeViews().contains("unix")
                && !Files.getAttribute(file, "unix:nlink").equals(1);
        return new RetiredFile(FileChannel.open(file, StandardOpenOption.WRITE), file, keyOf(file), shared);
    }

    private static @Nullable Object keyOf(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    /**
     * Deletes a file that is not memory-mapped.
     *
     * @return whether the file existed
     */
    public static boolean deleteIfExists(Path file) throws IOException {
        try (RetiredFile retired = open(file)) {
            Files.delete(file);
            retired.giveBack();
            return true;
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /**
     * Frees the space in the background. The file must be deleted and must not be memory-mapped. If it has another hard
     * link, its content is kept.
     *
     * @throws IllegalStateException when the file is not deleted, so its content may still be needed
     */
    public void giveBack() throws IOException {
        if (hasName()) {
            throw new IllegalStateException(name + " is not deleted");
        }
        if (channel.size() <= PIECE_BYTES || !name.getFileSystem().equals(FileSystems.getDefault()) || isDiskShort()) {
            return;
        }
        try {
            Releaser releaser = current;
            releaser.pool.execute(() -> release(releaser::pause));
            givenBack = true;
        } catch (RejectedExecutionException e) {
            // Too many files are waiting. Closing the file frees its space at once.
        }
    }

    /** Frees the space of all pending files of this process without pauses, and waits until the thread has ended. */
    public static void finishAll() {
        Releaser finished = current;
        current = new Releaser();
        finished.threads.awaitEnd(FINISH_LIMIT);
    }

    private boolean isDiskShort() throws IOException {
        return DiskReserve.freeBytes(name.toAbsolutePath().resolveSibling(".")) - channel.size() < SHORT_BYTES;
    }

    private boolean hasName() throws IOException {
        try {
            return key != null && key.equals(keyOf(name));
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /** @param pause runs between two pieces */
    void release(Runnable pause) {
        try (channel) {
            if (shared) {
                return;
            }
            long size = channel.size();
            long piece = Math.max(PIECE_BYTES, size / PIECES_MAX);
            for (size -= piece; size > 0 && !isDiskShort(); size -= piece) {
                channel.truncate(size);
                pause.run();
            }
        } catch (IOException e) {
            // The file is closed now, which frees the rest.
        }
    }

    /** Closes the file unless {@link #giveBack} has taken it over. This frees the space of a deleted file at once. */
    @Override
    public void close() throws IOException {
        if (!givenBack) {
            channel.close();
        }
    }
}
