package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.destination.Deletion;
import dev.cairn.backup.destination.Destination;
import dev.cairn.backup.destination.DirectoryIndex;
import dev.cairn.backup.destination.Retention;
import dev.cairn.backup.recording.RevisionArchive;
import dev.cairn.backup.upload.FullUploads;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.ForkDetector;
import dev.cairn.backup.writer.RateLimit;
import dev.cairn.backup.writer.Timeline;
import dev.cairn.config.BackupSettings;
import dev.cairn.gotext.GoErrors;
import dev.cairn.storage.directory.BackupLink;
import dev.cairn.telemetry.metrics.BackupMetrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the full backups of a member when they are due, and deletes old files from its directory. One thread at a time
 * calls {@link #work} repeatedly; any thread may read {@link #fork} and {@link #failure}.
 */
final class FullBackups {
    private static final Logger LOG = LoggerFactory.getLogger(FullBackups.class);

    /** How often the directory is listed while nothing is due. */
    private static final long LISTING_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final BackupSettings settings;
    private final BackupHost host;
    private final DirectoryIndex local;
    private final @Nullable RevisionArchive archive;
    private final @Nullable FullUploads uploads;
    private final BackupMetrics metrics;
    private final BackupSchedule schedule;
    private final ForkDetector fork;

    /** The full backups of this cluster at the last listing. */
    private List<Full> present = List.of();

    /**
     * Whether a full backup is needed at once: the last attempt failed, or the newest backup and the archive do not
     * lead to the present state.
     */
    private boolean needsFullNow;

    /**
     * The directory, the timeline and the number of starts of the archive at the last listing. If one of them changes,
     * the directory is listed again.
     */
    private List<Object> listedFor = List.of();

    private long nextListingNanos;

    /** Why the last attempt has failed; empty if it has not. */
    private volatile String failure = "";

    /** Why the archive was failing when this member last wrote the backups; empty if it was not. */
    private String archiveFailure = "";

    FullBackups(
            BackupSettings settings,
            BackupHost host,
            DirectoryIndex local,
            @Nullable RevisionArchive archive,
            @Nullable FullUploads uploads,
            BackupMetrics metrics) {
        this.settings = settings;
        this.host = host;
        this.local = local;
        this.archive = archive;
        this.uploads = uploads;
        this.metrics = metrics;
        this.schedule = new BackupSchedule(settings.interval());
        // With a bucket, restores read the bucket, and the operator chooses a branch there. The directories of other
        // bootstraps on this volume do not hold up retention, so they need no second choice on each member.
        this.fork = new ForkDetector(host, settings.directory().toString(), uploads == null);
    }

    /** Empty unless the directory also has the backups of another cluster. Any thread. */
    String fork() {
        return fork.text();
    }

    /** Why this member cannot write to its directory; empty if it can, as far as it knows. Any thread. */
    String failure() {
        return failure;
    }

    /**
     * Takes a full backup if one is due, and deletes expired files. A problem with the directory is logged, not thrown.
     *
     * @param timeline null if this member writes no backups
     */
    void work(@Nullable Timeline timeline, RateLimit rate) {
        if (timeline == null) {
            fork.clear();
            listedFor = List.of();
            probeAfterFailure(rate);
            return;
        }
        archiveFailure = archive == null ? "" : archive.failure();
        BackupDirectory directory = local.directory();
        List<Object> state = List.of(directory.path(), timeline.id(), archive == null ? 0 : archive.starts());
        long now = host.nanos().nanos();
        try {
            if (!state.equals(listedFor) || now - nextListingNanos >= 0 || isDue(directory)) {
                listedFor = state;
                nextListingNanos = now + LISTING_NANOS;
                if (listAndExpire(directory, timeline) && isDue(directory)) {
                    take(directory, timeline, rate);
                    listAndExpire(directory, timeline);
                }
            }
            // Clear the failure once no backup is overdue. If only a listing had failed, no new backup would clear it.
            boolean overdue = needsFullNow
                    || schedule.isLate(host.clock().instant(), host.nanos().nanos(), present);
            setFailure(overdue ? failure : "");
        } catch (CancellationException e) {
            LOG.atInfo()
                    .setMessage("cancelled full backup")
                    .addKeyValue("reason", e.getMessage())
                    .log();
        } catch (IOException | RuntimeException e) {
            fail(directory, e);
        }
    }

    /** A member that failed as the writer counts as failing until it has shown that it can write again. */
    private void probeAfterFailure(RateLimit rate) {
        setFailure(failure.isEmpty() ? archiveFailure : failure);
        archiveFailure = "";
        if (failure.isEmpty() || schedule.isPausing(host.nanos().nanos())) {
            return;
        }
        BackupDirectory directory = local.directory();
        try {
            // Nobody else frees space in a directory that only this member has.
            Destination destination = local.list(directory, host.timelines().last());
            if (missingBytes(directory) > 0) {
                deleteExpired(destination);
            }
            FullBackup.probe(host, directory, rate);
            schedule.succeeded();
            setFailure("");
            LOG.info("this member can write backups again");
        } catch (CancellationException e) {
            // The member stops, or has become the writer and takes a real backup.
        } catch (IOException | RuntimeException e) {
            fail(directory, e);
        }
    }

    private void setFailure(String reason) {
        failure = reason;
        metrics.fullFailing.set(!reason.isEmpty());
    }

    private void fail(BackupDirectory directory, Exception cause) {
        // The server interrupts this thread when it stops.
        if (Thread.currentThread().isInterrupted()
                || schedule.isPausing(host.nanos().nanos())) {
            return;
        }
        schedule.failed(host.nanos().nanos());
        needsFullNow = true;
        metrics.fullFailures.increment();
        setFailure(GoErrors.text(cause));
        LOG.atWarn()
                .setMessage("failed to take full backup")
                .addKeyValue("directory", directory.path())
                .addKeyValue("error", GoErrors.text(cause))
                .log();
    }

    private boolean isDue(BackupDirectory directory) throws IOException {
        boolean wanted = needsFullNow || (uploads != null && uploads.needsFull(directory, present));
        return schedule.isDue(host.clock().instant(), host.nanos().nanos(), present, wanted);
    }

    /** Lists the directory, and deletes what has expired. Returns false if the timeline may have ended. */
    private boolean listAndExpire(BackupDirectory directory, Timeline timeline) throws IOException {
        // Read this revision before the listing, so that the listing includes all segments up to it.
        long sealed = archive == null ? 0 : archive.sealedRevision();
        Destination destination = local.list(directory, timeline.id());
        if (!fork.check(destination, timeline)) {
            return false;
        }
        present = destination.allFiles().fulls();
        Catalog files = destination.files();
        Full newest = files.newestFull().orElse(null);
        needsFullNow = newest == null
                || (newest.timeline() != timeline.id() && destination.isMixed(newest.timeline()))
                || files.reach(newest, local.ends(), sealed) < sealed;
        Instant latestPlausible = host.clock().instant().plusSeconds(1);
        // Ignore times in the future. In the metric, they would hide that backups have stopped.
        present.stream()
                .map(Full::time)
                .filter(time -> !time.isAfter(latestPlausible))
                .max(Instant::compareTo)
                .ifPresent(time -> metrics.lastSuccessSeconds.set(time.getEpochSecond()));
        // Delete before writing anything, because a full volume may have no space even for a marker.
        deleteExpired(destination);
        destination.markTimelines();
        return true;
    }

    private void deleteExpired(Destination destination) throws IOException {
        BackupDirectory directory = destination.directory();
        Retention retention = new Retention(
                settings.retention(), settings.interval(), host.clock().instant());
        boolean failing = !failure.isEmpty() || metrics.archiveFailing.value() > 0;
        if (!destination.hasExpiredFiles(retention) && !(failing && missingBytes(directory) > 0)) {
            return;
        }
        Deletion deletion = destination.beginDeletion(retention).orElse(null);
        if (deletion == null) {
            return;
        }
        deletion.deleteExpired();
        if (failing && missingBytes(directory) > 0) {
            deletion.deleteExpiredBeyondCount();
            if (needsFullNow || metrics.archiveFailing.value() > 0) {
                deletion.deleteExpiredEndOfArchive(missingBytes(directory));
            }
        }
        deletion.deleteUnusedMarkers();
    }

    /** How many more free bytes the directory needs for a full backup; not positive if it has enough. */
    private long missingBytes(BackupDirectory directory) {
        // Ask for twice the store's size: a full backup can run out of space while half of a small volume is free.
        return 2 * host.store().sizeInUse() - host.freeSpace().freeBytes(directory.path());
    }

    private void take(BackupDirectory directory, Timeline timeline, RateLimit rate) throws IOException {
        long started = host.nanos().nanos();
        FullBackup.Result done = FullBackup.take(host, directory, timeline, rate);
        local.created(done.file());
        long tookMillis = TimeUnit.NANOSECONDS.toMillis(host.nanos().nanos() - started);
        if (uploads != null) {
            uploads.tookFull(directory, done.file());
        }
        schedule.succeeded();
        metrics.taken.increment();
        setFailure("");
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
        if (archive != null) {
            archive.rollSegment();
        }
        Path earlier =
                directory.top().resolve(BackupLink.directoryOf(host.identity().clusterId()));
        if (Files.isDirectory(earlier)) {
            LOG.atWarn()
                    .setMessage("keeping backups of an earlier release; remove them when they are no longer needed")
                    .addKeyValue("directory", earlier)
                    .log();
        }
    }
}
