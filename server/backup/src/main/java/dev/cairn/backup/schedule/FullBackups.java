package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.LegacyLayout;
import dev.cairn.backup.archive.Marker;
import dev.cairn.config.BackupSettings;
import dev.cairn.files.Directories;
import dev.cairn.gotext.GoErrors;
import dev.cairn.telemetry.metrics.BackupMetrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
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
    private static final long SURVEY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final BackupSettings settings;
    private final BackupHost host;
    private final LocalBackups local;
    private final @Nullable RevisionArchive archive;
    private final @Nullable Uploads uploads;
    private final BackupMetrics metrics;
    private final BackupSchedule schedule;
    private final ForkNotice fork;

    /** The full backups of this cluster at the last survey. */
    private List<Full> present = List.of();

    /**
     * Whether a full backup is needed at once: the last attempt failed, or the newest backup and the archive do not
     * lead to the present state.
     */
    private boolean detached;

    /**
     * The directory, the timeline and the archive's count of beginnings at the last survey. If one of them changes, the
     * directory is surveyed again.
     */
    private List<Object> surveyed = List.of();

    private long nextSurveyNanos;

    /** Why the last attempt has failed; empty if it has not. */
    private volatile String failure = "";

    /** Why the archive was failing when this member last wrote the backups; empty if it was not. */
    private String archiveFailure = "";

    FullBackups(
            BackupSettings settings,
            BackupHost host,
            LocalBackups local,
            @Nullable RevisionArchive archive,
            @Nullable Uploads uploads,
            BackupMetrics metrics) {
        this.settings = settings;
        this.host = host;
        this.local = local;
        this.archive = archive;
        this.uploads = uploads;
        this.metrics = metrics;
        this.schedule = new BackupSchedule(settings.interval());
        this.fork = new ForkNotice(host, settings.directory().toString());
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
            surveyed = List.of();
            probeAfterFailure(rate);
            return;
        }
        archiveFailure = archive == null ? "" : archive.failure();
        BackupDirectory directory = local.directory();
        List<Object> state = List.of(directory.path(), timeline.id(), archive == null ? 0 : archive.beginnings());
        long now = host.nanos().nanos();
        try {
            if (!state.equals(surveyed) || now - nextSurveyNanos >= 0 || isDue(directory)) {
                surveyed = state;
                nextSurveyNanos = now + SURVEY_NANOS;
                if (tidy(directory, timeline) && isDue(directory)) {
                    take(directory, timeline, rate);
                    tidy(directory, timeline);
                }
            }
            // Clear the failure once no backup is overdue. If only a survey had failed, no new backup would clear it.
            boolean overdue = detached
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
            // Nobody else makes room in a directory that only this member has.
            BackupBranches survey = local.survey(directory, host.timelines().last());
            if (missingBytes(directory) > 0) {
                deleteExpired(directory, survey);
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
        detached = true;
        metrics.fullFailures.increment();
        setFailure(GoErrors.text(cause));
        LOG.atWarn()
                .setMessage("failed to take full backup")
                .addKeyValue("directory", directory.path())
                .addKeyValue("error", GoErrors.text(cause))
                .log();
    }

    private boolean isDue(BackupDirectory directory) throws IOException {
        boolean wanted = detached || (uploads != null && uploads.needsFull(directory, present));
        return schedule.isDue(host.clock().instant(), host.nanos().nanos(), present, wanted);
    }

    /** Surveys the directory and deletes what has expired. Returns false if the timeline may have ended. */
    private boolean tidy(BackupDirectory directory, Timeline timeline) throws IOException {
        // Read this revision before the listing, so that the listing includes all segments up to it.
        long sealed = archive == null ? 0 : archive.sealedRevision();
        BackupBranches survey = local.survey(directory, timeline.id());
        if (!survey.recordConflicts(host, timeline, name -> local.mark(directory, name))) {
            return false;
        }
        // With a bucket, restores read that, and the operator chooses there. The directories of other bootstraps on
        // this
        // volume do not hold up retention, so they need no second choice on each member.
        BackupBranches.Siblings siblings = uploads == null ? directory::siblings : names -> List.of();
        fork.update(survey, timeline, name -> local.delete(directory.archive().resolve(name)), siblings);
        present = survey.own().files().fulls();
        Full newest = survey.current().newestFull().orElse(null);
        detached = newest == null
                || (newest.timeline() != timeline.id() && survey.history().isMixed(newest.timeline()))
                || survey.current().reach(newest, local.ends(), sealed) < sealed;
        Instant believed = host.clock().instant().plusSeconds(1);
        // Ignore times in the future. In the metric, they would hide that backups have stopped.
        present.stream()
                .map(Full::time)
                .filter(time -> !time.isAfter(believed))
                .max(Instant::compareTo)
                .ifPresent(time -> metrics.lastSuccessSeconds.set(time.getEpochSecond()));
        // Delete before writing anything, because a full volume may have no room even for a marker.
        deleteExpired(directory, survey);
        survey.addMissing(host.timelines().edgesTo(timeline.id()), name -> local.mark(directory, name));
        return true;
    }

    private Retention retention(BackupBranches survey) {
        return new Retention(
                settings.retention(),
                settings.interval(),
                host.clock().instant(),
                survey.found().omitted());
    }

    private Catalog ancestors(BackupBranches survey) throws IOException {
        return survey.ancestors(host.store().currentRevision(), local.ends());
    }

    private void deleteExpired(BackupDirectory directory, BackupBranches known) throws IOException {
        boolean failing = !failure.isEmpty() || metrics.archiveFailing.value() > 0;
        if (retention(known).unneeded(ancestors(known), false).isEmpty()
                && known.spentEdges(host.timelines()).isEmpty()
                && !(failing && missingBytes(directory) > 0)) {
            return;
        }
        // The listing may be minutes old, and a clone may have begun to write since.
        local.forgetListing();
        BackupBranches survey = local.survey(directory, known.own().id());
        Retention retention = retention(survey);
        Catalog ancestors = ancestors(survey);
        delete(directory, retention.unneeded(ancestors, false));
        if (failing && missingBytes(directory) > 0) {
            delete(directory, retention.unneeded(ancestors, true));
            if (detached || metrics.archiveFailing.value() > 0) {
                deleteExpiredArchive(directory, ancestors, retention);
            }
        }
        for (Marker.Edge edge : survey.spentEdges(host.timelines())) {
            local.delete(directory.archive().resolve(edge.name()));
        }
    }

    /** How many more free bytes the directory needs for a full backup; not positive if it has enough. */
    private long missingBytes(BackupDirectory directory) {
        // Ask for twice the store's size: a full backup can run out of room while half of a small volume is free.
        return 2 * host.store().sizeInUse() - host.room().freeBytes(directory.path());
    }

    /**
     * Deletes expired segments, newest first, to make room for a new full backup. This is the last resort when one full
     * backup and its archive have filled the volume, so that archiving stopped long ago. Deleting from the end keeps
     * the remaining segments usable. Nothing is deleted unless that frees enough room.
     */
    private void deleteExpiredArchive(BackupDirectory directory, Catalog ancestors, Retention retention)
            throws IOException {
        long missing = missingBytes(directory);
        Set<Path> bounds = retention.omitted().bounds();
        List<Path> expired = new ArrayList<>();
        for (int i = ancestors.segments().size() - 1; i >= 0 && missing > 0; i--) {
            Path file = ancestors.segments().get(i).file();
            if (bounds.contains(file)) {
                break;
            }
            if (retention.isExpired(
                            Instant.ofEpochMilli(ancestors.segments().get(i).created()))
                    && Files.exists(file)
                    && retention.isExpired(
                            local.ends().check(ancestors.segments().get(i)).time())) {
                expired.add(file);
                missing -= Files.size(file);
            }
        }
        if (missing <= 0) {
            delete(directory, expired);
        }
    }

    private void delete(BackupDirectory directory, List<Path> files) throws IOException {
        for (Path file : files) {
            if (local.delete(file)) {
                LOG.atInfo()
                        .setMessage("removed old backup")
                        .addKeyValue("file", file)
                        .log();
            }
        }
        if (!files.isEmpty()) {
            Directories.sync(directory.path());
        }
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
                directory.top().resolve(LegacyLayout.directoryOf(host.identity().clusterId()));
        if (Files.isDirectory(earlier)) {
            LOG.atWarn()
                    .setMessage("keeping backups of an earlier release; remove them when they are no longer needed")
                    .addKeyValue("directory", earlier)
                    .log();
        }
    }
}
