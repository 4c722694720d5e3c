package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.Gap;
import dev.cairn.backup.destination.DirectoryIndex;
import dev.cairn.backup.recording.RevisionArchive;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.upload.ScheduledUploads;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.RateLimit;
import dev.cairn.backup.writer.Readiness;
import dev.cairn.backup.writer.Timeline;
import dev.cairn.backup.writer.Worker;
import dev.cairn.backup.writer.WriterRole;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.ServerConfig;
import dev.cairn.config.UploadSettings;
import dev.cairn.gotext.GoErrors;
import dev.cairn.loops.Duty;
import dev.cairn.member.stop.StartException;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.StoreFailedException;
import dev.cairn.proto.cairnpb.BackupStatus;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.storage.directory.BackupLink;
import dev.cairn.telemetry.metrics.BackupMetrics;
import dev.cairn.telemetry.metrics.UploadMetrics;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scheduled backups of one member. This duty runs on the housekeeping thread, and only starts work on two other
 * threads once a second. A network directory may not respond for minutes, and must not block the other duties.
 *
 * <p><b>Threads.</b> One thread calls {@link RevisionArchive#work}. The other calls {@link FullBackups#work}, which may
 * take minutes. Work that falls due while its thread is still busy is skipped. The thread that stops the server calls
 * {@link #close}, after the duty has ended and before the store is closed. {@link ScheduledUploads} has two more
 * threads. Any thread may call {@link #status}.
 */
public final class ScheduledBackups implements Duty, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduledBackups.class);
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The interval while this member is about to become the writer. It is short, because a compaction before the
     * archive begins would leave a gap.
     */
    private static final long STARTING_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The time that a new writer is assumed to need at most, from the election to its first segment. */
    private static final Duration TAKE_OVER = Duration.ofSeconds(10);

    /** The directory is reported as hanging if the archive makes no progress for this time. */
    private static final Duration ARCHIVE_STUCK = Duration.ofSeconds(30);

    /** The same limit for a full backup. It is longer, because syncing and checking a large file report no progress. */
    private static final Duration FULL_STUCK = Duration.ofMinutes(5);

    /** How long the server waits for running work when it stops. The work ends within moments unless a disk hangs. */
    private static final long STOP_SECONDS = 5;

    private static final String HANGS = "the backup directory hangs or is too slow";

    private final BackupSettings settings;
    private final BackupHost host;
    private final BackupMetrics metrics;
    private final DirectoryChoice directories;
    private final WriterRole role;
    private final RecentRevision recent;
    private final FullBackups fulls;
    private final @Nullable RevisionArchive archive;
    private final @Nullable ScheduledUploads uploads;
    private final Worker fullWorker;
    private final Worker archiveWorker;
    private final Readiness readiness = new Readiness();
    private final StandbyCheck standby = new StandbyCheck();
    private long nextNanos;
    private long seenLeader;
    private volatile boolean stuck;
    private volatile boolean stopping;

    /** @param bucket the result of {@link #openBucket} */
    public ScheduledBackups(
            BackupSettings settings, @Nullable BackupBucket bucket, BackupHost host, BackupMetrics metrics) {
        this.settings = settings;
        this.host = host;
        this.metrics = metrics;
        nextNanos = host.nanos().nanos();
        directories = new DirectoryChoice(
                settings.directory(),
                host.identity().clusterId(),
                host.bootstrapId(),
                host.directoryId(),
                host.links(),
                nextNanos);
        role = new WriterRole(host, () -> status(ReportRequest.getDefaultInstance()));
        UploadSettings upload = settings.upload();
        // A new writer may have to archive the last upload interval again, because the previous writer's machine may be
        // lost before it has uploaded those revisions.
        recent = new RecentRevision(
                host.store(), upload == null ? TAKE_OVER : TAKE_OVER.plus(upload.interval()), nextNanos);
        LOG.atInfo()
                .setMessage("enabled scheduled backups")
                .addKeyValue("directory", settings.directory())
                .addKeyValue("interval", settings.interval())
                .addKeyValue("retention", settings.retention())
                .addKeyValue("rate-limit", settings.bytesPerSecond())
                .addKeyValue("archive", settings.archive())
                .log();
        DirectoryIndex local = host.newIndex(directories);
        archive = settings.archive() ? new RevisionArchive(host, local, role::writing, recent::get, metrics) : null;
        uploads = bucket == null ? null : new ScheduledUploads(settings, bucket, host, local, role, archive, metrics);
        fulls = new FullBackups(settings, host, local, archive, uploads == null ? null : uploads.fulls(), metrics);
        fullWorker = new Worker(host.newThread().apply("etcd-fullbackup"), host.nanos());
        archiveWorker = new Worker(host.newThread().apply("etcd-archive"), host.nanos());
        metrics.intervalSeconds.set(settings.interval().toSeconds());
        metrics.writing.setSupplier(() -> role.writing() == null ? 0 : 1);
        metrics.forked.setSupplier(() -> fork().isEmpty() ? 0 : 1);
        metrics.gap.setSupplier(() -> gap().isEmpty() ? 0 : 1);
        metrics.archiveLag.setSupplier(this::archiveLag);
    }

    /**
     * Prepares the bucket of {@code --backup-url}, without using the network. It is a step of its own, so that a wrong
     * key file ends the start before the data directory is opened.
     *
     * @return null if there is no bucket
     */
    public static @Nullable BackupBucket openBucket(ServerConfig config) throws StartException {
        UploadSettings upload = config.backups().map(BackupSettings::upload).orElse(null);
        try {
            return upload == null ? null : BackupBucket.open(upload.url(), upload.keyFile());
        } catch (IOException e) {
            throw new StartException("cannot use --backup-url: " + GoErrors.text(e), e);
        }
    }

    /**
     * Returns the link that a restore or an earlier start has left in the WAL directory; null if there is none. An
     * upgraded member without a link gets one to the directory of its old backups.
     *
     * @param upgraded whether the member has stored data without a bootstrap ID, as under an earlier release. Its
     *     backups are then in the directory that is named by the cluster ID alone.
     */
    public static @Nullable BackupLink openLink(Path log, long cluster, boolean upgraded) {
        BackupLink link = upgraded ? BackupLink.continues(BackupLink.directoryOf(cluster)) : null;
        try {
            BackupLink stored = BackupLink.load(log);
            if (stored != null) {
                return stored;
            }
            if (link != null) {
                link.store(log);
            }
        } catch (IOException e) {
            // The member starts anyway. Without the link, a restore may have to ask which directory to use.
            LOG.atWarn()
                    .setMessage("failed to record which backups this cluster continues")
                    .addKeyValue("error", GoErrors.text(e))
                    .log();
        }
        return link;
    }

    @Override
    public int doWork(long nowNanos) {
        // While all members stop, one may lead for less than a second, and still take writes.
        long leader = host.status().leader();
        if (nowNanos - nextNanos < 0 && leader == seenLeader) {
            return 0;
        }
        seenLeader = leader;
        nextNanos = nowNanos + CHECK_NANOS;
        if (stopping) {
            return 1;
        }
        recent.update(nowNanos);
        readiness.update(
                !directoryFailure().isEmpty(),
                uploads != null && uploads.cannotUpload(),
                role.writing() != null,
                host.status().isLeader(),
                nowNanos);
        role.update(nowNanos);
        if (role.isStarting()) {
            nextNanos = nowNanos + STARTING_CHECK_NANOS;
        }
        if (!directories.update(role.writing() != null, role.hasEtcdPeer(), nowNanos)) {
            return 1;
        }
        reportStuckWork();
        if (uploads != null) {
            uploads.tick(nowNanos);
        }
        if (archive != null) {
            archiveWorker.offer(archive::work);
        }
        fullWorker.offer(this::checkFulls);
        return 1;
    }

    @Override
    public long nextDeadlineNanos() {
        return nextNanos;
    }

    private void checkFulls() {
        try {
            directories.writeLinks();
        } catch (IOException e) {
            // No warning is needed here. If the directory cannot be written, the writer's backups fail and report it.
            LOG.atDebug().setMessage("failed to link backups").setCause(e).log();
        }
        Timeline timeline = role.writing();
        if (timeline == null) {
            standby.run(directories.get(), host.nanos().nanos());
        } else {
            standby.forget();
        }
        BooleanSupplier wanted = () -> {
            fullWorker.progress();
            return !stopping && (role.writing() == null) == (timeline == null);
        };
        fulls.work(
                timeline, new RateLimit(settings.bytesPerSecond(), host.nanos(), TimeUnit.NANOSECONDS::sleep, wanted));
    }

    /** Reports a worker that hangs, since it cannot do that itself. The worker corrects the metric when it resumes. */
    private void reportStuckWork() {
        boolean archiveStuck = archiveWorker.isStuck(ARCHIVE_STUCK);
        boolean fullStuck = fullWorker.isStuck(FULL_STUCK);
        if (archiveStuck) {
            metrics.archiveFailing.set(true);
        }
        if (fullStuck) {
            metrics.fullFailing.set(true);
        }
        if ((archiveStuck || fullStuck) && !stuck) {
            LOG.atWarn()
                    .setMessage(HANGS)
                    .addKeyValue("directory", settings.directory())
                    .log();
        }
        stuck = archiveStuck || fullStuck;
    }

    private double archiveLag() {
        boolean archiving = archive != null && role.writing() != null && metrics.archiveRevision.value() > 0;
        return archiving ? Math.max(0, host.store().currentRevision() - metrics.archiveRevision.value()) : 0;
    }

    private boolean lacksKey() {
        return uploads != null && uploads.key().isMissing();
    }

    /** With a bucket, a gap in one member's directory is no loss as long as the bucket has the revisions. */
    private String gap() {
        if (archive == null) {
            return "";
        }
        return uploads == null ? archive.recentGap() : uploads.recentGap();
    }

    private String directoryFailure() {
        if (stuck) {
            return HANGS;
        }
        String ofArchive = archive == null ? "" : archive.failure();
        return ofArchive.isEmpty() ? fulls.failure() : ofArchive;
    }

    private String failure() {
        String ofDirectory = directoryFailure();
        return ofDirectory.isEmpty() && uploads != null ? uploads.failure() : ofDirectory;
    }

    private String fork() {
        String ofBucket = uploads == null ? "" : uploads.fork();
        return ofBucket.isEmpty() ? fulls.fork() : ofBucket;
    }

    /**
     * The highest revision up to which a compaction removes nothing that this member is reading for a backup, or would
     * upload again if the writer's machine were lost. Any thread.
     */
    public long compactableRevision() {
        long unpinned = host.store().compactableDespite(HistoryHolder.BACKUP);
        return archive == null || uploads == null ? unpinned : Math.min(unpinned, recent.get());
    }

    /** Returns this member's backup status for a report, and learns the timelines in the request. Never blocks. */
    public BackupStatus status(ReportRequest request) {
        Timeline writing = role.writing();
        BackupStatus.Builder status = BackupStatus.newBuilder()
                .setIntervalSeconds(settings.interval().toSeconds())
                .setLastSuccessSeconds((long) metrics.lastSuccessSeconds.value())
                .setLastBytes((long) metrics.lastBytes.value())
                .setLastRevision((long) metrics.lastRevision.value())
                .setArchiveRevision((long) metrics.archiveRevision.value())
                .setFailing(metrics.fullFailing.value() + metrics.archiveFailing.value() > 0)
                .setWriting(writing != null)
                .setTimeline(writing == null ? 0 : writing.id())
                .setCanStandIn(!stopping && host.status().hasLeader())
                .setArchives(archive != null)
                .setFork(fork())
                .setGap(gap())
                .setFailure(writing != null || !failure().isEmpty() ? failure() : standby.problem())
                .setNewestSeenSeconds(writing == null ? standby.newestSeconds() : 0)
                .setReadiness(readiness.level());
        UploadMetrics uploaded = metrics.scheduledUploads();
        if (uploads != null && uploaded != null) {
            status.setUploadAgeSeconds((long) uploaded.ageSeconds.value())
                    .setUploadFailing(uploaded.failing.value() > 0)
                    .setUploadWindowSeconds((long) uploaded.windowSeconds.value())
                    .setFailing(status.getFailing() || uploaded.failing.value() > 0)
                    .setEncrypts(uploads.key().encrypts())
                    .setKeyId(uploads.key().id())
                    .setKeyMissing(lacksKey());
        }
        if (request.hasBackupHistory()) {
            role.learn(request.getBackupHistory());
            status.setHistory(role.history());
        }
        return status.build();
    }

    /**
     * Stops all work, after archiving and uploading the last revisions. An unfinished full backup is deleted. Waits at
     * most {@link #STOP_SECONDS} for each of the archive, the full backup and the bucket.
     *
     * <p>When all members stop, leadership moves on faster than the writer's role. So each member that has no successor
     * adds what the destination lacks of its own revisions, whether it is the writer or not.
     */
    @Override
    public void close() {
        if (stopping) {
            return;
        }
        stopping = true;
        fullWorker.thread.shutdownNow();
        try {
            if (directories.isChosen()) {
                finish();
            }
            if (!fullWorker.thread.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn("timed out waiting for full backup to stop");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            archiveWorker.thread.shutdown();
            if (uploads != null) {
                uploads.close();
            }
        }
    }

    private void finish() throws InterruptedException {
        long revision = host.store().currentRevision();
        boolean hasSuccessor =
                (archive == null && uploads == null) || role.leave(host.status().appliedIndex());
        RevisionArchive revisions = archive;
        if (revisions != null) {
            Future<?> archived = archiveWorker.thread.submit(() -> {
                finishArchive(revisions);
                Timeline last = hasSuccessor || uploads != null ? null : role.lastTimeline();
                if (last != null) {
                    revisions.complete(last, revision);
                }
                return null;
            });
            try {
                archived.get(STOP_SECONDS, TimeUnit.SECONDS);
            } catch (ExecutionException e) {
                warnAtStop(revision, GoErrors.text(e));
            } catch (TimeoutException e) {
                warnAtStop(revision, "not finished after " + STOP_SECONDS + "s");
            }
        }
        if (uploads != null) {
            uploads.finish(STOP_SECONDS, revision, hasSuccessor ? null : this::fillAtStop);
        }
    }

    private void warnAtStop(long revision, String reason) {
        LOG.atWarn()
                .setMessage("stopping although the backup directory may lack the last revisions")
                .addKeyValue("directory", settings.directory())
                .addKeyValue("revision", revision)
                .addKeyValue("reason", reason)
                .log();
    }

    private void fillAtStop(Gap gap) throws ExecutionException, InterruptedException {
        RevisionArchive revisions = archive;
        if (revisions != null) {
            Future<?> filled = archiveWorker.thread.submit(() -> {
                Timeline last = role.lastTimeline();
                if (last != null) {
                    revisions.filler().fillNow(gap, last);
                }
                return null;
            });
            filled.get();
        }
    }

    private void finishArchive(RevisionArchive revisions) {
        if (role.writing() == null && host.status().isLeader()) {
            // A single member that ran for less than a second has no timeline yet. Flushing the store lets it draw one
            // now, so that its revisions are archived.
            try {
                host.store().flusher().flush();
                role.update(host.nanos().nanos());
            } catch (StoreFailedException | IllegalStateException e) {
                LOG.atDebug()
                        .setMessage("failed to begin a timeline")
                        .setCause(e)
                        .log();
            }
        }
        revisions.finish(role.writing());
    }
}
