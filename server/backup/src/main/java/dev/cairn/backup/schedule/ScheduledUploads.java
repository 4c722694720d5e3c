package dev.cairn.backup.schedule;

import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.UploadSettings;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.telemetry.metrics.BackupMetrics;
import dev.cairn.telemetry.metrics.UploadMetrics;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link Uploads} on two threads, and retries after failures. The housekeeping thread calls {@link #tick} once a
 * second, and never waits for an upload. {@link #finish} waits only a few seconds. It is safe to leave an upload
 * unfinished: the threads are daemons that only read the backup directory, and the next start uploads what is missing.
 */
final class ScheduledUploads implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduledUploads.class);

    private final BackupSettings backups;
    private final UploadSettings settings;
    private final WriterRole role;
    private final @Nullable RevisionArchive archive;
    private final MvccStore store;
    private final NanoClock nanos;
    private final BackupMetrics backupMetrics;
    private final UploadMetrics metrics;
    private final Uploads uploads;
    private final Worker fullWorker;
    private final Worker segmentWorker;
    private final UploadSchedule fullSchedule = new UploadSchedule();
    private final UploadSchedule segmentSchedule = new UploadSchedule();

    /** Written by the housekeeping thread. */
    private volatile long rollNanos;

    /** Written by the thread for full backups. */
    private volatile long fullsUploaded;

    private volatile boolean stopping;

    @FunctionalInterface
    private interface Attempt {
        void run() throws IOException;
    }

    ScheduledUploads(
            BackupSettings backups,
            BackupBucket bucket,
            BackupHost host,
            LocalBackups local,
            WriterRole role,
            @Nullable RevisionArchive archive,
            BackupMetrics backupMetrics) {
        this.backups = backups;
        this.settings = Objects.requireNonNull(backups.upload());
        this.role = role;
        this.archive = archive;
        this.store = host.store();
        this.nanos = host.nanos();
        this.backupMetrics = backupMetrics;
        this.metrics = backupMetrics.uploads();
        this.uploads = new Uploads(backups, bucket, host, local, role, archive, metrics);
        this.fullWorker = new Worker(host.newThread().apply("etcd-upload"), nanos);
        this.segmentWorker = new Worker(host.newThread().apply("etcd-upload-log"), nanos);
        this.rollNanos = nanos.nanos();
        metrics.ageSeconds.setSupplier(uploads::ageSeconds);
        metrics.revision.setSupplier(uploads::revision);
        metrics.windowSeconds.set((backups.archive() ? settings.interval() : backups.interval()).toSeconds());
        metrics.failing.setSupplier(() -> fullSchedule.isFailing()
                        || segmentSchedule.isFailing()
                        || uploads.key().isMissing()
                ? 1
                : 0);
        LOG.atInfo()
                .setMessage("enabled uploads of backups")
                .addKeyValue("url", settings.url())
                .addKeyValue("interval", settings.interval())
                .addKeyValue("retention", settings.retention())
                .addKeyValue("encrypted", bucket.encrypts())
                .log();
    }

    Uploads uploads() {
        return uploads;
    }

    void tick(long nowNanos) {
        if (nowNanos - rollNanos >= settings.interval().toNanos()) {
            rollNanos = nowNanos;
            if (archive != null) {
                archive.rollSegment();
            }
        }
        if (!uploads.isWatching()) {
            uploads.reset();
        }
        fullWorker.offer(this::checkFulls);
        segmentWorker.offer(this::checkSegments);
    }

    private void checkFulls() {
        // A change of any of these values starts an attempt. rollNanos changes once per upload interval, so the bucket
        // is checked that often for objects that someone else has removed.
        Object state = Arrays.asList(
                role.writing(), uploads.isWatching(), backupMetrics.taken.value(), fullsUploaded, rollNanos);
        attempt(fullSchedule, state, () -> {
            if (uploads.copyFulls(rate(backups.bytesPerSecond()))) {
                fullsUploaded++;
            }
        });
    }

    /** Segments have no rate limit, because they must keep up with the writes. */
    private void checkSegments() {
        // The uploaded revision drops to 0 when objects are found missing from the bucket, which starts an attempt.
        Object state = Arrays.asList(
                role.writing(),
                archive == null ? null : archive.openFile(),
                fullsUploaded,
                uploads.revision() == 0,
                uploads.holdsBack() ? rollNanos : 0);
        attempt(segmentSchedule, state, () -> uploads.copySegments(rate(0)));
    }

    private RateLimit rate(long bytesPerSecond) {
        return new RateLimit(bytesPerSecond, nanos, TimeUnit.NANOSECONDS::sleep, () -> !stopping);
    }

    private void attempt(UploadSchedule schedule, Object state, Attempt attempt) {
        if (!schedule.isDue(state, nanos.nanos())) {
            return;
        }
        try {
            attempt.run();
            schedule.succeeded(state, nanos.nanos());
        } catch (IOException | RuntimeException | LinkageError e) {
            // LinkageError is caught because the S3 libraries are loaded here, and a runtime made by jlink may lack a
            // module that they need.
            if (stopping) {
                return;
            }
            schedule.failed(nanos.nanos());
            metrics.failures.increment();
            LOG.atWarn()
                    .setMessage("failed to upload backups")
                    .addKeyValue("url", settings.url())
                    .addKeyValue("error", GoErrors.text(e))
                    .log();
        }
    }

    /**
     * Uploads the remaining files when the member stops. Waits at most this long, and then logs a warning if the bucket
     * may still lack revisions.
     */
    void finish(long seconds) throws InterruptedException {
        boolean writes = role.writing() != null;
        Future<?> last = segmentWorker.thread.submit(() -> {
            // Upload the segments first. A full backup may not finish in time, and is not needed if the segments
            // continue an older one.
            uploads.copySegments(rate(0));
            if (writes && uploads.revision() < store.currentRevision()) {
                uploads.copyFulls(rate(0));
                uploads.copySegments(rate(0));
            }
            return null;
        });
        String problem = null;
        try {
            last.get(seconds, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            problem = GoErrors.text(e);
        } catch (TimeoutException e) {
            problem = "not finished after " + seconds + "s";
        }
        if (problem == null && writes && uploads.revision() < store.currentRevision()) {
            problem = archive == null ? "--backup-archive is off" : "the last revisions are not archived";
        }
        if (problem != null) {
            LOG.atWarn()
                    .setMessage("stopping although the bucket may lack the last revisions")
                    .addKeyValue("url", settings.url())
                    .addKeyValue("uploaded-revision", uploads.revision())
                    .addKeyValue("revision", store.currentRevision())
                    .addKeyValue("reason", problem)
                    .log();
        }
    }

    @Override
    public void close() {
        stopping = true;
        fullWorker.thread.shutdownNow();
        segmentWorker.thread.shutdownNow();
    }
}
