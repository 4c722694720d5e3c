package dev.cairn.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * An open segment. It is locked against other processes, and partly filled with zeros ahead of the writer.
 *
 * <p>Written by the log's thread. A helper thread also calls {@link #fill}. The two never write the same bytes: zeros
 * are written only beyond {@code filled}, the writer {@linkplain #claim claims} bytes there before it writes them, and
 * both happen under one lock.
 *
 * <p><b>Why zeros.</b> If blocks have been written before, the file system need not change its block map when the log
 * overwrites them. This saves a third of the time of every sync. Reserving blocks without writing them does not help.
 *
 * <p><b>Why two channels.</b> The helper syncs its zeros, so that they do not slow down the next sync of the log. The
 * operating system reports a write-back error once to every open file, so with one channel the helper could receive the
 * error instead of the writer. The second channel is closed together with the first, because closing any file
 * descriptor releases the process's lock. For the same reason, nothing else in this process may open a segment that is
 * in use.
 */
final class SegmentFile implements AutoCloseable {
    /** Stands for the length of a segment that an earlier process has finished. */
    static final long WHOLE = Long.MAX_VALUE;

    /** Linux caches a file in pieces as long as the first write, and each sync examines a whole piece. */
    private static final int ZEROS_BYTES = 32 << 10;

    private static final int BYTES_PER_SYNC = 1 << 20;
    private static final ByteBuffer ZEROS =
            ByteBuffer.allocateDirect(ZEROS_BYTES).asReadOnlyBuffer();

    private final FileChannel channel;
    private final FileChannel fillChannel;
    private final Object fillLock = new Object();
    private Path file;

    /** All bytes on the disk from the writer's position to this offset are zeros. Written under {@code fillLock}. */
    private volatile long filled;

    private volatile long durable = WHOLE;

    private SegmentFile(Path file, FileChannel channel, FileChannel fillChannel) {
        this.file = file;
        this.channel = channel;
        this.fillChannel = fillChannel;
    }

    /**
     * Creates a segment of this size that reads as zeros. Deletes an existing file of that name, which a crashed
     * process has left.
     */
    static SegmentFile create(WalFiles files, Path file, long bytes) throws IOException {
        Files.deleteIfExists(file);
        SegmentFile segment = open(
                files, file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE));
        try {
            segment.writeFully(ByteBuffer.allocate(1), bytes - 1);
            return segment;
        } catch (IOException | RuntimeException e) {
            segment.close();
            throw e;
        }
    }

    /** Opens a segment for appending. It counts as not filled at all, because it is not known how far it is. */
    static SegmentFile open(WalFiles files, Path file) throws IOException {
        return open(files, file, Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    private static SegmentFile open(WalFiles files, Path file, Set<StandardOpenOption> options) throws IOException {
        FileChannel channel = files.open(file, options);
        try {
            if (!lock(channel)) {
                throw new WalException.Locked(file);
            }
            return new SegmentFile(file, channel, files.open(file, Set.of(StandardOpenOption.WRITE)));
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** Takes the same lock as etcd: exclusive, on the whole file. */
    static boolean lock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            // This process already holds the lock.
            return false;
        }
    }

    Path file() {
        return file;
    }

    FileChannel channel() {
        return channel;
    }

    long filled() {
        return filled;
    }

    /** The length of the records that are complete and never change again. Any thread. */
    long durable() {
        return durable;
    }

    void durable(long length) {
        durable = length;
    }

    /** Gives the file its final name. The name must be durable before any data in the file is reported as durable. */
    void rename(Path target) throws IOException {
        Files.move(file, target);
        file = target;
    }

    /** Writes the remaining bytes of a buffer. */
    void write(ByteBuffer bytes, long offset) throws IOException {
        claim(offset + bytes.remaining());
        writeFully(bytes, offset);
    }

    /** Marks the segment as used up to this offset, so that filling starts after it. */
    void claim(long end) {
        if (end > filled) {
            synchronized (fillLock) {
                filled = Math.max(filled, end);
            }
        }
    }

    /**
     * Fills the segment with zeros up to this offset and makes them durable, piece by piece, until {@code stop} returns
     * true.
     */
    void fill(long end, BooleanSupplier stop) throws IOException {
        while (!stop.getAsBoolean() && fillPiece(end)) {
            fillChannel.force(false);
        }
    }

    private boolean fillPiece(long end) throws IOException {
        synchronized (fillLock) {
            int bytes = (int) Math.min(BYTES_PER_SYNC, end - filled);
            if (bytes <= 0) {
                return false;
            }
            long start = filled;
            for (int done = 0; done < bytes; ) {
                done += fillChannel.write(ZEROS.slice(0, Math.min(ZEROS_BYTES, bytes - done)), start + done);
            }
            filled = start + bytes;
            return true;
        }
    }

    /**
     * Durably sets all bytes from this offset to this size to zero. Otherwise, what a crash left there could be taken
     * for records once new records are written before it.
     */
    void eraseFrom(long offset, long bytes) throws IOException {
        channel.truncate(offset);
        if (bytes > offset) {
            writeFully(ByteBuffer.allocate(1), bytes - 1);
        }
        channel.force(true);
    }

    private void writeFully(ByteBuffer bytes, long offset) throws IOException {
        long at = offset;
        while (bytes.hasRemaining()) {
            at += channel.write(bytes, at);
        }
    }

    /** Durably truncates the segment to its real length. */
    void finish(long length) throws IOException {
        synchronized (fillLock) {
            // From now on, no zeros may be written after the end.
            filled = Long.MAX_VALUE;
            channel.truncate(length);
        }
        channel.force(true);
        durable = length;
    }

    @Override
    public void close() throws IOException {
        try (fillChannel) {
            channel.close();
        }
    }
}
