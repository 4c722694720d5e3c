package dev.cairn.wal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps zeros ahead of the log: in the current segment, and in the next one, which is named {@code 0.tmp} or
 * {@code 1.tmp} until it is needed.
 *
 * <p>Confined to the log's thread. Tasks on the helper do the work, at most one of each kind at a time. The next
 * segment is prepared when the current one is half full, so that an idle member does not write 64 MB for nothing. If
 * the helper has not started to prepare a segment when it is needed, the log's thread does it. If the helper has not
 * filled the current segment in time, syncs are slower.
 *
 * <p>Zeros double the bytes that the log writes, and save each sync the same time however much it writes. So they are
 * written only while batches are small.
 */
final class SegmentPreparer implements AutoCloseable {
    /** The bytes of zeros to keep after the last record in the current segment. */
    private static final long AHEAD_BYTES = 8 << 20;

    /** From this average size of a batch on, zeros cost the disk more than the metadata of a growing file. */
    private static final long LARGE_BATCH_BYTES = 8 << 10;

    /** The average covers about this many batches. */
    private static final int AVERAGED_BATCHES = 64;

    private final Path directory;
    private final WalOptions options;

    /** Read by the tasks, so that they end early. */
    private volatile boolean closed;

    private volatile boolean filling;

    /**
     * Whether filling failed. It is not retried in this segment, because the log's own writes will fail on the same
     * disk.
     */
    private volatile boolean fillFailed;

    private @Nullable FutureTask<SegmentFile> next;
    private long averageBatchBytes;

    SegmentPreparer(Path directory, WalOptions options) {
        this.directory = directory;
        this.options = options;
    }

    /** Counts a batch of entries. */
    void appended(long bytes) {
        averageBatchBytes += (bytes - averageBatchBytes) / AVERAGED_BATCHES;
    }

    /** The offset up to which a segment is to be filled if the log ends at {@code end}. */
    private long fillTarget(long end) {
        return averageBatchBytes >= LARGE_BATCH_BYTES ? end : Math.min(options.segmentBytes, end + AHEAD_BYTES);
    }

    /** Starts the tasks that are due. */
    void keepAhead(SegmentFile current, long end, long nextSequence) {
        long target = fillTarget(end);
        if (!filling && !fillFailed && current.filled() < target && current.filled() - end < AHEAD_BYTES / 2) {
            filling = true;
            submit(() -> fill(current, target));
        }
        if (next == null && end >= options.segmentBytes / 2) {
            long filled = fillTarget(0);
            FutureTask<SegmentFile> task = new FutureTask<>(() -> prepare(nextSequence, filled));
            next = task;
            submit(task);
        }
    }

    /** Returns the next segment, ready to be written to. Waits for the helper if that is already preparing it. */
    SegmentFile take(long sequence) throws IOException {
        FutureTask<SegmentFile> task = next;
        next = null;
        fillFailed = false;
        if (task == null) {
            return prepare(sequence, fillTarget(0));
        }
        // Does nothing if the helper has already started the task.
        task.run();
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return task.get();
                } catch (InterruptedException e) {
                    interrupted = true;
                } catch (ExecutionException e) {
                    throw new IOException("failed to prepare next log segment", e.getCause());
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void close() throws IOException {
        closed = true;
        if (next == null) {
            return;
        }
        try (SegmentFile segment = take(0)) {
            Files.deleteIfExists(segment.file());
        }
    }

    private SegmentFile prepare(long sequence, long filled) throws IOException {
        Path file = directory.resolve((sequence & 1) + WalFormat.TEMPORARY_SUFFIX);
        SegmentFile segment = SegmentFile.create(options.files, file, options.segmentBytes);
        try {
            segment.fill(filled, () -> closed);
            return segment;
        } catch (IOException | RuntimeException e) {
            segment.close();
            throw e;
        }
    }

    private void fill(SegmentFile segment, long target) {
        try {
            segment.fill(target, () -> closed);
        } catch (IOException e) {
            fillFailed = true;
        } finally {
            filling = false;
        }
    }

    private void submit(Runnable task) {
        try {
            options.helper.execute(task);
        } catch (RejectedExecutionException e) {
            // The process is stopping. The log continues without its helper.
            fillFailed = true;
        }
    }
}
