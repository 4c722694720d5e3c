package dev.cairn.backup.upload;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Gap;
import dev.cairn.backup.destination.Destination;
import dev.cairn.backup.destination.Retention;
import dev.cairn.backup.recording.RevisionArchive;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.ForkDetector;
import dev.cairn.backup.writer.RateLimit;
import dev.cairn.backup.writer.Timeline;
import dev.cairn.config.BackupSettings;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads full backups, and runs the bucket's retention between them. It has its own thread, so that a long upload does
 * not hold up the segments. Methods for other threads say so.
 *
 * <p>A new writer takes a full backup for its own directory, but does not upload it if its segments continue a recent
 * one in the bucket.
 */
public final class FullUploads {
    private static final Logger LOG = LoggerFactory.getLogger(FullUploads.class);

    /** How often the writer lists old objects again, which a lifecycle rule or a person may have removed. */
    private static final long SCAN_NANOS = TimeUnit.DAYS.toNanos(1);

    private final Uploader uploader;
    private final BackupHost host;
    private final UploadKey key;
    private final UploadedState restorable;
    private final SegmentUploads segments;
    private final @Nullable RevisionArchive archive;
    private final long retentionCount;
    private final Duration fullInterval;
    private final ForkDetector fork;
    private final BucketRetention expiry;

    /** When the last scan began. */
    private long scannedNanos;

    /** Whether the last call of {@link #copyOrExpire} has uploaded a backup, so that it is the turn of retention. */
    private boolean expiryDue;

    /**
     * The local full backups whose checksum is wrong. They are not uploaded, so that they cannot push an intact backup
     * out of the bucket.
     */
    private final Set<Path> damaged = ConcurrentHashMap.newKeySet();

    /** The damage of the newest full backup, until another one has been taken; null if there is none. */
    private volatile @Nullable String newestDamage;

    FullUploads(
            BackupSettings backups,
            BackupHost host,
            Uploader uploader,
            UploadKey key,
            UploadedState restorable,
            BucketRetention expiry,
            SegmentUploads segments,
            @Nullable RevisionArchive archive) {
        this.uploader = uploader;
        this.host = host;
        this.key = key;
        this.restorable = restorable;
        this.segments = segments;
        this.archive = archive;
        this.retentionCount = Objects.requireNonNull(backups.upload()).retention();
        this.fullInterval = backups.interval();
        this.fork = new ForkDetector(host, uploader.url(), true);
        this.expiry = expiry;
        this.scannedNanos = host.nanos().nanos();
    }

    /** Any thread. */
    ForkDetector fork() {
        return fork;
    }

    /** Why old objects cannot be removed; empty if they can. Any thread. */
    String retentionFailure() {
        return expiry.failure();
    }

    /** Whether the bucket needs a newer full backup than these. Called by the thread that takes them. */
    public boolean needsFull(BackupDirectory directory, List<Full> present) throws IOException {
        Gap gap = segments.blockingGap();
        long wanted = gap == null ? 0 : gap.last();
        return newestDamage != null
                || key.hasChanged(directory)
                || present.stream().noneMatch(full -> full.revision() >= wanted);
    }

    /** Called by the thread that takes full backups, after each. */
    public void tookFull(BackupDirectory directory, Path file) throws IOException {
        key.tookFull(directory, file, damaged);
        // A backup of the same second and content has the name of the one that it replaces.
        damaged.remove(file);
        newestDamage = null;
    }

    /** Continues the scan of old objects, and returns whether that has ended it. */
    boolean continueScan() throws IOException {
        return uploader.continueScan();
    }

    /**
     * Uploads the newest full backup that the bucket needs, or removes old objects. The two take turns, because
     * otherwise the bucket would grow without limit while each upload takes longer than the interval of the backups.
     *
     * @return whether to call it again soon, because more may be missing
     */
    boolean copyOrExpire(RateLimit rate) throws IOException {
        boolean expiresFirst = expiryDue;
        expiryDue = false;
        if (!uploader.tracksBucket()) {
            return false;
        }
        Timeline timeline = uploader.writing();
        long reported = restorable.revision();
        Destination local =
                uploader.listDirectory(timeline == null ? host.timelines().last() : timeline.id());
        Destination stored = uploader.prepareBucket(local);
        if (timeline == null || key.isMissing()) {
            restorable.advance(stored.allFiles());
            return false;
        }
        if (!fork.check(stored, timeline)) {
            return false;
        }
        updateRestorable(stored.usableFiles(), reported);
        beginScanIfDue(stored);

        Retention retention = retention();
        Full missing = missingFull(local, stored, retention);
        // Nothing is removed while the newest full backup is damaged, so the uploads then have every turn.
        if (missing != null && (!expiresFirst || newestDamage != null)) {
            // The previous writer may still upload the segment that connects a recent backup with this one.
            if (!uploader.isHandingOver() || recentFulls(stored, missing).isEmpty()) {
                copyFull(local, missing, rate);
                expiryDue = true;
            }
            return true;
        }
        String damage = newestDamage;
        if (damage != null) {
            // The growing pause after failures also paces the replacements on a volume that damages each of them.
            throw new IOException(damage);
        }
        expiry.apply(stored, retention);
        return missing != null;
    }

    /** @param reported the restorable revision before the listing */
    private void updateRestorable(Catalog usable, long reported) throws IOException {
        if (restorable.reach(usable) < reported) {
            restorable.forget();
            LOG.atWarn()
                    .setMessage("the bucket has lost backups; uploading them again")
                    .addKeyValue("url", uploader.url())
                    .log();
        }
        restorable.advance(usable);
    }

    private void beginScanIfDue(Destination stored) {
        long now = host.nanos().nanos();
        if (uploader.index(stored.directory()).beginScan(stored, now - scannedNanos >= SCAN_NANOS)) {
            scannedNanos = now;
        }
    }

    private Retention retention() {
        return new Retention(retentionCount, fullInterval, host.clock().instant());
    }

    /** Checks that this member, which is not the writer, could upload. */
    void probe() throws IOException {
        Destination stored =
                uploader.prepareBucket(uploader.listDirectory(host.timelines().last()));
        if (!key.isMissing()) {
            stored.rewriteMarker();
        }
    }

    /** Uploads the newest full backup that the bucket needs, and does nothing else. Called by either upload thread. */
    void copyMissing(RateLimit rate) throws IOException {
        Destination local = uploader.listDirectory(host.timelines().last());
        Destination stored = uploader.prepareBucket(local);
        Full missing = key.isMissing() ? null : missingFull(local, stored, retention());
        if (missing != null) {
            copyFull(local, missing, rate);
        }
    }

    private @Nullable Full missingFull(Destination local, Destination stored, Retention retention) throws IOException {
        List<Full> candidates = new ArrayList<>();
        for (Full full : stored.missingFulls(local.allFiles().fulls())) {
            if (!damaged.contains(full.file()) && !isReachedByArchive(local, stored, full)) {
                candidates.add(full);
            }
        }
        List<Full> needed = stored.neededAmong(candidates, retention);
        return needed.isEmpty() ? null : needed.getLast();
    }

    /** The full backups in the bucket that are less than an interval older than this one, and could take its place. */
    private List<Full> recentFulls(Destination stored, Full full) {
        if (archive == null || full.isLegacy() || key.needs(full.file())) {
            return List.of();
        }
        return stored.usableFiles().withoutLegacy().fulls().stream()
                .filter(other -> !stored.isMixed(other.timeline()))
                .filter(other -> !other.position().exceeds(full.position())
                        && !other.file().equals(full.file()))
                .filter(other -> !other.time().isAfter(full.time()))
                .filter(other -> Duration.between(other.time(), full.time()).compareTo(fullInterval) < 0)
                .toList();
    }

    /** Whether the archive leads from a recent full backup in the bucket to this one. */
    private boolean isReachedByArchive(Destination local, Destination stored, Full full) throws IOException {
        List<Full> recent = recentFulls(stored, full);
        if (recent.isEmpty()) {
            return false;
        }
        // The closed segments only need to reach the sealed revision. The open segment will have the rest.
        long sealed = archive == null ? 0 : archive.sealedRevision();
        long enough = sealed == 0 ? full.revision() : Math.min(full.revision(), sealed);
        Catalog union = stored.usableFiles().with(local.files().segments());
        for (Full start : recent) {
            if (union.reach(start, uploader.ends(), enough) >= enough) {
                return true;
            }
        }
        return false;
    }

    private void copyFull(Destination local, Full full, RateLimit rate) throws IOException {
        try {
            verify(full.file(), local.allFiles().newestFull().equals(Optional.of(full)));
            uploader.upload(local.directory(), full.file(), full.file(), rate);
        } catch (NoSuchFileException e) {
            // The retention of the directory has removed it.
            return;
        }
        if (uploader.tracksBucket()) {
            restorable.advance(full.time(), full.revision());
        }
        LOG.atInfo()
                .setMessage("uploaded full backup")
                .addKeyValue("file", full.file())
                .addKeyValue("url", uploader.url())
                .log();
    }

    private void verify(Path full, boolean newest) throws IOException {
        try {
            DatabaseFile.checkHash(full, WorkProgress.UNSEEN);
        } catch (FileSystemException | ClosedByInterruptException e) {
            throw e;
        } catch (IOException e) {
            damaged.removeIf(file -> !Files.exists(file));
            damaged.add(full);
            String damage = full + " is damaged, and is not uploaded: " + e.getMessage();
            if (newest) {
                newestDamage = damage;
            }
            throw new IOException(damage, e);
        }
    }
}
