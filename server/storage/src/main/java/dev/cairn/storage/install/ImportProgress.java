package dev.cairn.storage.install;

import dev.cairn.mvcc.snapshot.StoreLoader;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Logs how far an import has got, every five seconds and at its end. Confined to one thread at a time. */
final class ImportProgress {
    private static final Logger LOG = LoggerFactory.getLogger(ImportProgress.class);
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Path file;
    private final long sizeBytes;
    private final StoreLoader loader;
    private final long begunNanos = System.nanoTime();
    private long nextNanos = begunNanos + INTERVAL_NANOS;
    private long readBytes;

    /** @param sizeBytes 0 for a file that is still arriving */
    ImportProgress(Path file, long sizeBytes, StoreLoader loader) {
        this.file = file;
        this.sizeBytes = sizeBytes;
        this.loader = loader;
    }

    void read(long bytes) {
        readBytes += bytes;
        long now = System.nanoTime();
        if (now - nextNanos >= 0) {
            nextNanos = now + INTERVAL_NANOS;
            line("importing database").addKeyValue("read-bytes", readBytes).log();
        }
    }

    void done(long appliedIndex) {
        line("imported database").addKeyValue("consistent-index", appliedIndex).log();
    }

    private LoggingEventBuilder line(String message) {
        LoggingEventBuilder line = LOG.atInfo().setMessage(message).addKeyValue("path", file);
        return (sizeBytes == 0 ? line : line.addKeyValue("size-bytes", sizeBytes))
                .addKeyValue("revisions", loader.revisions())
                .addKeyValue("took", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos) + "ms");
    }
}
