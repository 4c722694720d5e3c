package dev.cairn.backup.archive;

import dev.cairn.files.Directories;
import dev.cairn.files.RegularFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Appends to one segment. Confined to one thread at a time. After an exception the segment must not be continued: data
 * after the last {@link #sync} may or may not be in the file, and must be archived again in the next segment.
 */
public final class SegmentWriter implements AutoCloseable {
    private final Path file;
    private final FileChannel channel;
    private long number;
    private long bytes;

    private SegmentWriter(Path file, FileChannel channel) {
        this.file = file;
        this.channel = channel;
    }

    /** Creates a segment in a prepared directory. The file and its name are durable after the first {@link #sync}. */
    public static SegmentWriter create(BackupDirectory directory, SegmentHeader header) throws IOException {
        Path file = directory.segment(header);
        FileChannel channel = RegularFiles.openPrivate(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        SegmentWriter writer = new SegmentWriter(file, channel);
        try {
            writer.write(ArchiveFormat.encode(header));
            Directories.sync(directory.archive());
            return writer;
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    public void append(Group group) throws IOException {
        write(ArchiveFormat.encode(group, number++));
    }

    private void write(ByteBuffer from) throws IOException {
        bytes += from.remaining();
        RegularFiles.writeFully(channel, from);
    }

    /** Makes everything appended so far durable. */
    public void sync() throws IOException {
        channel.force(false);
    }

    /** The length of the file. */
    public long bytes() {
        return bytes;
    }

    public Path file() {
        return file;
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
