package dev.cairn.etcdutl.history;

import dev.cairn.proto.mvccpb.KeyValue;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * A sequence of key-values in a temporary file. The file has no name once it is open, so not even a kill leaves the
 * values on the disk. It is written first, and then read any number of times, by one reader at a time.
 */
final class Spool implements AutoCloseable {
    private final FileChannel file;
    private final OutputStream out;
    private long count;
    private long bytes;

    /** Gives one key-value after the other. */
    interface Reader {
        /** Null at the end. */
        @Nullable
        KeyValue next() throws IOException;
    }

    Spool(Path directory) throws IOException {
        file = FileChannel.open(
                Files.createTempFile(directory, "cairn-keys-", ""),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
        out = new BufferedOutputStream(Channels.newOutputStream(file));
    }

    void add(KeyValue row) throws IOException {
        row.writeDelimitedTo(out);
        count++;
        bytes += row.getSerializedSize();
    }

    long count() {
        return count;
    }

    long bytes() {
        return bytes;
    }

    Reader read() throws IOException {
        out.flush();
        InputStream in = new BufferedInputStream(Channels.newInputStream(file.position(0)));
        return () -> KeyValue.parseDelimitedFrom(in);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
