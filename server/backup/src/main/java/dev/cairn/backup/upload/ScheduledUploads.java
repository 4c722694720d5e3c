package dev.cairn.backup.upload;

import dev.cairn.backup.archive.Gap;
import dev.cairn.backup.destination.DirectoryIndex;
import dev.cairn.backup.recording.RevisionArchive;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.RateLimit;
import dev.cairn.backup.writer.Worker;
import dev.cairn.backup.writer.WriterRole;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.UploadSettings;
import dev.cairn.gotext.GoErrors;
import dev.cairn.loops.NanoClock;
import dev.cairn.telemetry.metrics.BackupMetrics;
import dev.cairn.telemetry.metrics.UploadMetrics;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Runs {@link FullUploads} and {@link SegmentUploads} on a thread each, and retries after failures. The housekeeping
 * thread calls {@link #tick} once a second, and never waits for an upload. {@link #finish} waits only a few seconds. It
 * is safe to leave an upload unfinished: the threads are daemons that only read the backup directory, and the next
 * start uploads what is missing.
 */
public final class ScheduledUploads implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduledUploads.class);

    private final BackupSettings backups;
    private final UploadSettings settings;
    private final WriterRole role;
    private final @Nullable RevisionArchive archive;
    private final NanoClock nanos;
    private final BackupMetrics backupMetrics;
    private final UploadMetrics metrics;
    private final UploadKey key;
    private final UploadedState restorable;
    private final Uploader uploader;
    private final FullUploads fulls;
    private final SegmentUploads segments;
    private final Worker fullWorker;
    private final Worker segmentWorker;
    private final UploadSchedule fullSchedule = new UploadSchedule();
    private final UploadSchedule segmentSchedule = new UploadSchedule();
    private final UploadSchedule scanSchedule = new UploadSchedule();

    /** Written by the housekeeping thread. */
    private volatile long rollNanos;

    /** Counts uploads of full backups and finished scans. Written by the thread for full backups. */
    private volatile long bucketChanges;

    private volatile boolean stopping;

    @FunctionalInterface
    private interface Attempt {
        void run() throws IOException;
    }

    public ScheduledUploads(
            BackupSettings backups,
            BackupBucket bucket,
            BackupHost host,
            DirectoryIndex local,
            WriterRole role,
            @Nullable RevisionArchive archive,
            BackupMetrics backupMetrics) {
        this.backups = backups;
        this.settings = Objects.requireNonNull(backups.upload());
        this.role = role;
        this.archive = archive;
        this.nanos = host.nanos();
        this.backupMetrics = backupMetrics;
        this.metrics = backupMetrics.uploads();
        this.key = new UploadKey(bucket, role::peerEncrypts);
        this.restorable = new UploadedState(local.ends(), host.clock(), host.nanos());
        this.uploader = new Uploader(bucket, key, host, local, role, metrics);
        this.segments = new SegmentUploads(host, uploader, restorable, archive);
        var expiry = new BucketRetention(uploader.url(), role, metrics);
        this.fulls = new FullUploads(backups, host, uploader, key, restorable, expiry, segments, archive);
        this.fullWorker = new Worker(host.newThread().apply("etcd-upload"), nanos);
        this.segmentWorker = new Worker(host.newThread().apply("etcd-upload-log"), nanos);
        this.rollNanos = nanos.nanos();
        metrics.ageSeconds.setSupplier(() -> uploader.tracksBucket() ? restorable.ageSeconds() : 0);
        metrics.revision.setSupplier(restorable::revision);
        metrics.windowSeconds.set((backups.archive() ? settings.interval() : backups.interval()).toSeconds());
        metrics.missingRevisions.setSupplier(segments.gaps()::missingRevisions);
        metrics.failing.setSupplier(() -> !failure().isEmpty() || key.isMissing() ? 1 : 0);
        LOG.atInfo()
                .setMessage("enabled uploads of backups")
                .addKeyValue("url", settings.url())
                .addKeyValue("interval", settings.interval())
                .addKeyValue("retention", settings.retention())
                .addKeyValue("encrypted", bucket.encrypts())
                .log();
    }

    public FullUploads fulls() {
        return fulls;
    }

    public UploadKey key() {
        return key;
    }

    /** Empty unless the bucket also has the backups of another cluster. Any thread. */
    public String fork() {
        return fulls.fork().text();
    }

    /** Describes a gap in the bucket that was found within the last hour; empty if there is none. Any thread. */
    public String recentGap() {
        return segments.gaps().recent();
    }

    /** Whether the last attempt to upload has failed. Any thread. */
    public boolean cannotUpload() {
        return fullSchedule.isFailing() || segmentSchedule.isFailing();
    }

    /** Why something fails with the bucket; empty if nothing does. Any thread. */
    public String failure() {
        return Stream.of(
                        fullSchedule.failure(),
                        segmentSchedule.failure(),
                        scanSchedule.failure(),
                        fulls.retentionFailure())
                .filter(reason -> !reason.isEmpty())
                .findFirst()
                .orElse("");
    }

    public void tick(long nowNanos) {
        if (nowNanos - rollNanos >= settings.interval().toNanos()) {
            rollNanos = nowNanos;
            if (archive != null) {
                archive.rollSegment();
            }
        }
        if (!uploader.tracksBucket()) {
            // The uploads of another member would make this knowledge stale.
            restorable.restart();
            fulls.fork().clear();
            segments.gaps().reset();
        }
        fullWorker.offer(this::checkFulls);
        segmentWorker.offer(this::checkSegments);
    }

    private void checkFulls() {
        attempt(scanSchedule, nanos.nanos(), () -> {
            if (fulls.continueScan()) {
                bucketChanges++;
            }
        });
        if (!uploader.tracksBucket()) {
            // If the bucket fails for all members, each finds that out here, and none takes over in vain.
            boolean suspect = cannotUpload() || role.peerUploadFails();
            attempt(fullSchedule, suspect, () -> {
                if (suspect) {
                    fulls.probe();
                }
                if (fullSchedule.isFailing()) {
                    // Perhaps only large objects fail.
                    fulls.copyMissing(rate(backups.bytesPerSecond()));
                }
            });
            return;
        }
        // A change of any of these values starts an attempt. rollNanos changes once per upload interval, so the bucket
        // is checked that often for objects that someone else has removed.
        Object state = Arrays.asList(role.writing(), backupMetrics.taken.value(), bucketChanges, rollNanos);
        attempt(fullSchedule, state, () -> {
            if (fulls.copyOrExpire(rate(backups.bytesPerSecond()))) {
                bucketChanges++;
            }
        });
    }

    /** Segments have no rate limit, because they must keep up with the writes. */
    private void checkSegments() {
        // The uploaded revision drops to 0 when objects are found missing from the bucket, which starts an attempt.
        Object state = Arrays.asList(
                role.writing(),
                archive == null ? null : archive.openFile(),
                archive == null ? 0 : archive.filler().finished(),
                uploader.isHandingOver(),
                bucketChanges,
                restorable.revision() == 0,
                segments.blockingGap() == null ? 0 : rollNanos);
        attempt(segmentSchedule, state, () -> segments.copy(rate(0)));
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
            schedule.failed(GoErrors.text(e), nanos.nanos());
            metrics.failures.increment();
            LOG.atWarn()
                    .setMessage("failed to upload backups")
                    .addKeyValue("url", settings.url())
                    .addKeyValue("error", GoErrors.text(e))
                    .log();
        }
    }

    /** Archives revisions on the archive's thread, and waits for that. */
    @FunctionalInterface
    public interface Filling {
        void fill(Gap gap) throws ExecutionException, InterruptedException;
    }

    /**
     * Uploads the remaining files when the member stops. Waits at most this long, and then logs a warning if the bucket
     * may still lack revisions that no other member will upload.
     *
     * @param revision the last one that this member may have acknowledged
     * @param filling null if the member has a successor
     */
    public void finish(long seconds, long revision, @Nullable Filling filling) throws InterruptedException {
        AtomicLong reached = new AtomicLong(restorable.revision());
        Future<?> last = segmentWorker.thread.submit(() -> {
            // Upload the segments first. A full backup may not finish in time, and is not needed if the segments
            // continue an older one.
            reached.set(segments.copy(rate(0)));
            long before = 0;
            while (filling != null && before < reached.get() && reached.get() < revision) {
                before = reached.get();
                filling.fill(segments.nextGap(before, revision));
                reached.set(segments.copy(rate(0)));
            }
            if (role.writing() != null && reached.get() < revision) {
                fulls.copyMissing(rate(0));
                reached.set(segments.copy(rate(0)));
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
        if (problem == null && filling != null && reached.get() < revision) {
            problem = archive == null ? "--backup-archive is off" : "the last revisions are not archived";
        }
        if (problem != null) {
            LoggingEventBuilder warning = LOG.atWarn()
                    .setMessage("stopping although the bucket may lack the last revisions")
                    .addKeyValue("url", settings.url());
            // A member that is not the writer knows the bucket's revision only if it could list the bucket just now.
            if (reached.get() > 0) {
                warning = warning.addKeyValue("uploaded-revision", reached.get());
            }
            warning.addKeyValue("revision", revision)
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
