package dev.cairn.backup.upload;

import dev.cairn.backup.destination.Deletion;
import dev.cairn.backup.destination.Destination;
import dev.cairn.backup.destination.Retention;
import dev.cairn.backup.writer.WriterRole;
import dev.cairn.gotext.GoErrors;
import dev.cairn.telemetry.metrics.UploadMetrics;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes expired objects from the bucket. A failure is reported, but neither delays uploads nor changes the writer,
 * because a bucket may forbid deletions on purpose. Confined to the thread that uploads full backups; any thread calls
 * {@link #failure}.
 */
final class BucketRetention {
    private static final Logger LOG = LoggerFactory.getLogger(BucketRetention.class);

    private final String url;
    private final WriterRole role;
    private final UploadMetrics metrics;
    private volatile String failure = "";

    BucketRetention(String url, WriterRole role, UploadMetrics metrics) {
        this.url = url;
        this.role = role;
        this.metrics = metrics;
    }

    /** Why this writer's last attempt has failed; empty if it has not. */
    String failure() {
        return role.writing() == null ? "" : failure;
    }

    /** Removes what has expired among the listed objects, and stops at the first failure. */
    void apply(Destination stored, Retention retention) {
        // A bucket that keeps all backups may forbid deletions, so it keeps its markers too.
        if (retention.count() == 0) {
            return;
        }
        try {
            Deletion deletion = stored.beginDeletion(retention).orElse(null);
            if (deletion != null) {
                deletion.deleteExpired();
                deletion.deleteUnusedMarkers();
            }
            // No deletion is attempted during a fork, which has its own alert.
            if (deletion != null || stored.fork().isPresent()) {
                failure = "";
            }
        } catch (IOException e) {
            metrics.failures.increment();
            String reason = GoErrors.text(e) + "; if the bucket must keep all objects, set --backup-upload-retention=0";
            if (!reason.equals(failure)) {
                LOG.atWarn()
                        .setMessage("failed to remove old backups from bucket")
                        .addKeyValue("url", url)
                        .addKeyValue("error", reason)
                        .log();
            }
            failure = reason;
        }
    }
}
