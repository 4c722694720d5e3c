package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.ServerConfig;
import dev.cairn.config.UploadSettings;
import dev.cairn.files.Directories;
import dev.cairn.files.FileFailures;
import dev.cairn.member.api.StartException;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.thread.Duty;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.storage.directory.Link;
import dev.cairn.telemetry.metrics.BackupMetrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scheduled backups of one member. The duty itself, on the housekeeping thread, only starts work on two other
 * threads once a second: a network directory may not respond for minutes, and must not block other duties.
 *
 * <p><b>Threads.</b> {@code archive} calls {@link RevisionArchive#work}. {@code full} checks {@link BackupSchedule} and
 * writes full backups, one at a time, which may take minutes. Work that falls due while the same thread is still busy
 * is skipped. The thread that stops the server calls {@link #close}, after the duty has ended and before the store is
 * closed. {@link ScheduledUploads} has two more threads.
 */
public final class ScheduledBackups implements Duty, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduledBackups.class);
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long the server waits for running work when it stops. The work ends within moments unless a disk hangs. */
    private static final long STOP_SECONDS = 5;

    private final BackupSettings settings;
    private final DirectoryChoice directories;
    private final MvccStore store;
    private final long member;
    private final LongSupplier founding;
    private final BooleanSupplier leader;
    private final BooleanSupplier leading;
    private final BackupSchedule schedule;
    private final @Nullable RevisionArchive archive;
    private final @Nullable ScheduledUploads uploads;
    private final Worker fullWorker;
    private final Worker archiveWorker;
    private final Clock clock;
    private final NanoClock nanos;
    private final BackupMetrics metrics;
    private long nextNanos;
    private volatile boolean stopping;

    /**
     * @param bucket the result of {@link #openBucket}
     * @param founding returns the founding ID of the cluster; 0 for none
     * @param directoryId the ID of the data directory of this member
     * @param link the result of {@link #openLink}
     * @param leading whether this member is the leader
     * @param newLine returns a random number for each new line of the archive
     * @param newThread returns a pool of one thread with this name
     */
    public ScheduledBackups(
            BackupSettings settings,
            @Nullable BackupBucket bucket,
            MvccStore store,
            MemberIdentity identity,
            LongSupplier founding,
            long directoryId,
            @Nullable Link link,
            BooleanSupplier leading,
            LongSupplier newLine,
            Function<String, ExecutorService> newThread,
            Clock clock,
            NanoClock nanos,
            BackupMetrics metrics) {
        this.settings = settings;
        this.directories = new DirectoryChoice(
                settings.directory(), identity.clusterId(), founding, directoryId, link, nanos.nanos());
        this.store = store;
        this.member = identity.memberId();
        this.founding = founding;
        this.leader = leading;
        this.leading = () -> !stopping && leading.getAsBoolean();
        this.schedule = new BackupSchedule(settings.interval());
        this.archive = settings.archive()
                ? new RevisionArchive(
                        store, directories, identity.clusterId(), member, this.leading, newLine, clock, nanos, metrics)
                : null;
        this.fullWorker = new Worker(newThread.apply("etcd-fullbackup"));
        this.archiveWorker = new Worker(newThread.apply("etcd-archive"));
        this.clock = clock;
        this.nanos = nanos;
        this.metrics = metrics;
        this.nextNanos = nanos.nanos();
        LOG.atInfo()
                .setMessage("enabled scheduled backups")
                .addKeyValue("directory", settings.directory())
                .addKeyValue("interval", settings.interval())
                .addKeyValue("retention", settings.retention())
                .addKeyValue("rate-limit", settings.bytesPerSecond())
                .addKeyValue("archive", settings.archive())
                .log();
        UploadSettings upload = settings.upload();
        this.uploads = upload == null
                ? null
                : new ScheduledUploads(
                        settings,
                        upload,
                        Objects.requireNonNull(bucket, "bucket"),
                        directories,
                        member,
                        leading,
                        store::currentRevision,
                        newThread,
                        clock,
                        nanos,
                        metrics);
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
            throw new StartException("cannot use --backup-url: " + FileFailures.text(e), e);
        }
    }

    /**
     * The link that a restore or an earlier start has left beside the log; null if there is none.
     *
     * @param upgraded whether the member has stored data without a founding ID, as under an earlier release. Its
     *     backups are then in the directory that is named by the cluster ID alone.
     */
    public static @Nullable Link openLink(Path log, long cluster, boolean upgraded) {
        Link link = upgraded ? Link.continues(Link.directoryOf(cluster)) : null;
        try {
            Link stored = Link.load(log);
            if (stored != null) {
                return stored;
            }
            if (link != null) {
                link.store(log);
            }
        } catch (IOException e) {
            // At worst, a restore asks which directory to use.
            LOG.atWarn()
                    .setMessage("failed to record which backups this cluster continues")
                    .addKeyValue("error", FileFailures.text(e))
                    .log();
        }
        return link;
    }

    @Override
    public int doWork(long nowNanos) {
        if (nowNanos - nextNanos < 0) {
            return 0;
        }
        nextNanos = nowNanos + CHECK_NANOS;
        if (stopping || !directories.update(leading.getAsBoolean(), nowNanos)) {
            return 1;
        }
        RevisionArchive revisions = archive;
        if (uploads != null) {
            uploads.tick(nowNanos, revisions);
        }
        if (revisions != null) {
            archiveWorker.offer(revisions::work);
        }
        fullWorker.offer(this::checkSchedule);
        return 1;
    }

    @Override
    public long nextDeadlineNanos() {
        return nextNanos;
    }

    /** Writes a full backup if one is due. Runs on the thread for full backups; tests call it directly. */
    void checkSchedule() {
        BackupDirectory directory = directories.get();
        OptionalLong line = archive == null ? OptionalLong.empty() : archive.line();
        try {
            directories.writeLinks();
        } catch (IOException e) {
            // The leader reports a directory that cannot be written, when its backups fail.
            LOG.atDebug().setMessage("failed to link backups").setCause(e).log();
        }
        if (!leading.getAsBoolean()) {
            metrics.fullFailing.set(false);
            return;
        }
        if (archive != null && line.isEmpty()) {
            // The archive itself reports why it has no line.
            return;
        }
        try {
            List<Full> present = directory.fulls();
            Instant believed = clock.instant().plusSeconds(1);
            // A date in the future would hide that backups have stopped.
            present.stream()
                    .map(Full::time)
                    .filter(time -> !time.isAfter(believed))
                    .max(Instant::compareTo)
                    .ifPresent(time -> metrics.lastSuccessSeconds.set(time.getEpochSecond()));
            if (schedule.isDue(clock.instant(), nanos.nanos(), present, line)) {
                take(directory, line);
            }
        } catch (CancellationException e) {
            LOG.atInfo()
                    .setMessage("cancelled full backup")
                    .addKeyValue("reason", e.getMessage())
                    .log();
        } catch (IOException | RuntimeException e) {
            if (stopping) {
                return;
            }
            schedule.failed(nanos.nanos());
            metrics.fullFailures.increment();
            metrics.fullFailing.set(true);
            LOG.atWarn()
                    .setMessage("failed to take full backup")
                    .addKeyValue("directory", directory.path())
                    .addKeyValue("error", e.toString())
                    .log();
        }
    }

    private void take(BackupDirectory directory, OptionalLong line) throws IOException {
        long started = nanos.nanos();
        RateLimit rate = new RateLimit(
                settings.bytesPerSecond(), nanos, napping -> TimeUnit.NANOSECONDS.sleep(napping), leading);
        FullBackup.Result done = FullBackup.take(store, directory, member, founding.getAsLong(), line, rate, clock);
        long tookMillis = TimeUnit.NANOSECONDS.toMillis(nanos.nanos() - started);
        schedule.succeeded();
        metrics.taken.increment();
        metrics.fullFailing.set(false);
        metrics.lastSuccessSeconds.set(done.time().getEpochSecond());
        metrics.lastDurationMillis.set(tookMillis);
        metrics.lastBytes.set(done.bytes());
        metrics.lastRevision.set(done.revision());
        LOG.atInfo()
                .setMessage("took full backup")
                .addKeyValue("file", done.file())
                .addKeyValue("revision", done.revision())
                .addKeyValue("bytes", done.bytes())
                .addKeyValue("took", tookMillis + "ms")
                .log();
        RevisionArchive revisions = archive;
        if (revisions != null) {
            revisions.rollSegment();
        }
        removeOld(directory, done.file());
    }

    /** @param verified the full backup that was just taken */
    private void removeOld(BackupDirectory directory, Path verified) throws IOException {
        Catalog catalog = directory.catalog();
        List<Full> newest = directory.catalog(List.of(verified)).fulls();
        Retention retention = new Retention(settings.retention(), store.currentRevision(), clock.instant());
        for (Path file : retention.unneeded(catalog, newest)) {
            Files.deleteIfExists(file);
            LOG.atInfo()
                    .setMessage("removed old backup")
                    .addKeyValue("file", file)
                    .log();
        }
        Directories.sync(directory.path());
        List<Full> ahead = retention.ahead(catalog.fulls());
        if (!ahead.isEmpty()) {
            LOG.atWarn()
                    .setMessage("keeping backups that are ahead of the store; if it went back, move them elsewhere")
                    .addKeyValue("files", ahead.stream().map(Full::file).toList())
                    .log();
        }
        if (Files.isDirectory(directories.unlabelled().path())) {
            LOG.atWarn()
                    .setMessage("keeping backups of an earlier release; remove them when they are no longer needed")
                    .addKeyValue("directory", directories.unlabelled().path())
                    .log();
        }
    }

    /**
     * Stops all work, after archiving and uploading the last revisions. An unfinished full backup is deleted. Waits at
     * most {@link #STOP_SECONDS} for each of the archive, the full backup and the bucket.
     */
    @Override
    public void close() {
        if (stopping) {
            return;
        }
        stopping = true;
        RevisionArchive revisions = archive;
        if (revisions != null && directories.isChosen()) {
            archiveWorker.thread.execute(() -> revisions.finish(leader.getAsBoolean()));
        }
        archiveWorker.thread.shutdown();
        fullWorker.thread.shutdownNow();
        try {
            if (!archiveWorker.thread.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn("timed out waiting for the last revisions to be archived");
            }
            if (!fullWorker.thread.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn("timed out waiting for full backup to stop");
            }
            if (uploads != null && directories.isChosen()) {
                uploads.finish(revisions, STOP_SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            if (uploads != null) {
                uploads.close();
            }
        }
    }
}
