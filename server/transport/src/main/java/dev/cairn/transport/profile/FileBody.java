package dev.cairn.transport.profile;

import dev.cairn.transport.http.HttpStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a file at the speed of its reader, then deletes it. Confined to the connection's event loop. Reading does not
 * block in practice, because the file has just been written and is in the page cache.
 */
final class FileBody implements HttpStream {
    private static final Logger LOG = LoggerFactory.getLogger(FileBody.class);
    private static final int PART_BYTES = 64 << 10;

    private final Path file;
    private final InputStream in;
    private @Nullable Sink sink;

    FileBody(Path file) throws IOException {
        this.file = file;
        this.in = Files.newInputStream(file);
    }

    @Override
    public void begin(Sink opened) {
        sink = opened;
        onWritable();
    }

    @Override
    public void onWritable() {
        Sink to = sink;
        if (to == null) {
            return;
        }
        try {
            while (to.isWritable()) {
                byte[] part = in.readNBytes(PART_BYTES);
                if (part.length == 0) {
                    close();
                    to.end();
                    return;
                }
                to.write(part);
            }
        } catch (IOException e) {
            LOG.atWarn().setMessage("failed to send a recording").setCause(e).log();
            close();
            to.end();
        }
    }

    /** Closes and deletes the file. Also called if the client has disconnected. */
    void close() {
        sink = null;
        try {
            in.close();
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.atWarn()
                    .setMessage("failed to remove a recording")
                    .addKeyValue("path", file)
                    .setCause(e)
                    .log();
        }
    }
}
