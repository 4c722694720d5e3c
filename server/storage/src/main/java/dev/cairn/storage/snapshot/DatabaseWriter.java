package dev.cairn.storage.snapshot;

import dev.cairn.bbolt.BoltFormat;
import dev.cairn.bbolt.BoltWriter;
import dev.cairn.files.DiskReserve;
import dev.cairn.files.RegularFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Writes a {@link TableSource} as a database file of etcd. Stateless. Holds one page per level of a tree in memory, or
 * one pair that is longer than a page.
 */
public final class DatabaseWriter {
    private static final int BUFFER_BYTES = 256 << 10;

    private DatabaseWriter() {}

    /**
     * Writes the content durably.
     *
     * @param file must not exist
     * @param reserve what the file leaves of its disk
     * @return the length of the file
     */
    public static long write(TableSource content, Path file, DiskReserve reserve, WorkProgress progress)
            throws IOException {
        try (FileChannel channel =
                RegularFiles.openPrivate(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES);
            BoltWriter writer = BoltWriter.withoutPlan(Channels.newChannel(out), BoltFormat.DEFAULT_PAGE_BYTES);
            content.visit(new Writing(writer, content.bytes(), reserve, progress));
            ByteBuffer metaPages = writer.finish();
            out.flush();
            RegularFiles.writeFully(channel.position(0), metaPages);
            channel.force(true);
            return channel.size();
        } catch (IllegalStateException | IllegalArgumentException e) {
            throw new IOException("failed to write database: " + e.getMessage(), e);
        }
    }

    /** Writes the pairs, and reports the progress. */
    private static final class Writing implements TableSource.Visitor {
        private static final long REPORT_EVERY_BYTES = 1 << 20;

        /** The size of the header that a page holds for each pair. */
        private static final int PAIR_OVERHEAD_BYTES = 16;

        private final BoltWriter writer;
        private final long all;
        private final DiskReserve reserve;
        private final WorkProgress progress;
        private long done;
        private long reportedAt;

        Writing(BoltWriter writer, long all, DiskReserve reserve, WorkProgress progress) {
            this.writer = writer;
            this.all = all;
            this.reserve = reserve;
            this.progress = progress;
        }

        @Override
        public void bucket(String name) throws IOException {
            writer.bucket(name.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public void pair(byte[] key, byte[] value) throws IOException {
            long bytes = PAIR_OVERHEAD_BYTES + (long) key.length + value.length;
            reserve.take(bytes);
            writer.pair(ByteBuffer.wrap(key), ByteBuffer.wrap(value));
            done += bytes;
            if (done - reportedAt >= REPORT_EVERY_BYTES) {
                reportedAt = done;
                progress.at("writing", Math.min(done, all), all);
            }
        }
    }
}
