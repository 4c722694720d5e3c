package dev.cairn.storage.snapshot;

import dev.cairn.bbolt.BoltFormat;
import dev.cairn.bbolt.BoltPlan;
import dev.cairn.bbolt.BoltWriter;
import dev.cairn.files.RegularFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Writes a {@link TableSource} as a database file of etcd. Stateless. Holds one page per level of a tree in memory, or
 * one pair that is longer than a page.
 */
public final class DatabaseWriter {
    private DatabaseWriter() {}

    /**
     * Reads the content twice and writes it durably.
     *
     * @param file must not exist
     * @return the length of the file
     * @throws IOException also when the second pass returns other content than the first
     */
    public static long write(TableSource content, Path file, WorkProgress progress) throws IOException {
        BoltPlan plan = new BoltPlan(BoltFormat.DEFAULT_PAGE_BYTES);
        content.visit(new Measured("measuring", content.bytes(), progress) {
            @Override
            void begin(byte[] name) {
                plan.bucket(name.length);
            }

            @Override
            void take(byte[] key, byte[] value) {
                plan.pair(key.length, value.length);
            }
        });
        plan.finish();
        try (FileChannel channel =
                RegularFiles.openPrivate(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            BoltWriter writer = new BoltWriter(channel, plan);
            content.visit(new Measured("writing", content.bytes(), progress) {
                @Override
                void begin(byte[] name) throws IOException {
                    writer.bucket(name);
                }

                @Override
                void take(byte[] key, byte[] value) throws IOException {
                    writer.pair(ByteBuffer.wrap(key), ByteBuffer.wrap(value));
                }
            });
            writer.finish();
            channel.force(true);
            return channel.size();
        } catch (IllegalStateException | IllegalArgumentException e) {
            throw new IOException("failed to write database: " + e.getMessage(), e);
        }
    }

    /** Reports the progress of a pass. */
    private abstract static class Measured implements TableSource.Visitor {
        private static final long REPORT_EVERY_BYTES = 1 << 20;

        /** The size of the header that a page holds for each pair. */
        private static final int PAIR_OVERHEAD_BYTES = 16;

        private final String step;
        private final long all;
        private final WorkProgress progress;
        private long done;
        private long reportedAt;

        Measured(String step, long all, WorkProgress progress) {
            this.step = step;
            this.all = all;
            this.progress = progress;
        }

        abstract void begin(byte[] name) throws IOException;

        abstract void take(byte[] key, byte[] value) throws IOException;

        @Override
        public void bucket(String name) throws IOException {
            begin(name.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public void pair(byte[] key, byte[] value) throws IOException {
            take(key, value);
            done += PAIR_OVERHEAD_BYTES + (long) key.length + value.length;
            if (done - reportedAt >= REPORT_EVERY_BYTES) {
                reportedAt = done;
                progress.at(step, Math.min(done, all), all);
            }
        }
    }
}
