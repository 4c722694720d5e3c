package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.remote.BackupBucket.Listing;
import dev.cairn.config.BackupSettings;
import dev.cairn.storage.directory.Link;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.telemetry.metrics.UploadMetrics;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the backup directory to a bucket. One thread calls {@link #copyFulls} and another {@link #copySegments}, so
 * that a long upload does not hold up the archive. Neither reads the store or shares a lock with the member.
 *
 * <p>There is no queue: each call compares the directory with the bucket. So the next call makes up for a failure, a
 * restart or a change of leader. Names are unique and objects are written as a whole, so two members may upload the
 * same file at once. A segment that has grown since its upload is uploaded again.
 *
 * <p>Only the writer uploads full backups and removes objects. Other members upload the segments that they wrote
 * themselves, because the writer may not see their directories. A new writer takes a full backup for its own directory,
 * but does not upload it if its segments continue a recent one in the bucket.
 */
final class Uploads {
    private static final Logger LOG = LoggerFactory.getLogger(Uploads.class);

    /**
     * For this time, a new writer holds back its full backup if the bucket has a recent one. The previous writer may
     * still upload the segment that connects the two.
     */
    private static final long HAND_OVER_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** If the bucket keeps everything, only the segments after this many full backups are listed. */
    private static final int FULLS_COMPARED = 8;

    private final BackupBucket bucket;
    private final BackupHost host;
    private final LocalBackups local;
    private final WriterRole role;
    private final @Nullable RevisionArchive archive;
    private final long count;
    private final Duration fullInterval;
    private final UploadMetrics metrics;
    private final UploadedState restorable;
    private final UploadKey key;
    private final ForkNotice fork;

    /**
     * The local full backups whose checksum is wrong. They are not uploaded, so that they cannot push a sound backup
     * out of the bucket.
     */
    private final Set<Path> damaged = ConcurrentHashMap.newKeySet();

    /** The bucket has a gap before this revision, which only a full backup can close; 0 for none. */
    private volatile long gapEnd;

    private volatile boolean holdsBack;

    /** The directory and the bucket at one moment. */
    private record Sides(BackupDirectory directory, Survey local, Listing listing, Survey stored) {
        /** The objects of this cluster that a restore with the member's key can read. */
        Catalog usable() {
            return listing.usable(stored.own().files());
        }
    }

    Uploads(
            BackupSettings backups,
            BackupBucket bucket,
            BackupHost host,
            LocalBackups local,
            WriterRole role,
            @Nullable RevisionArchive archive,
            UploadMetrics metrics) {
        this.bucket = bucket;
        this.host = host;
        this.local = local;
        this.role = role;
        this.archive = archive;
        this.count = Objects.requireNonNull(backups.upload()).retention();
        this.fullInterval = backups.interval();
        this.metrics = metrics;
        this.restorable = new UploadedState(host.clock(), host.nanos());
        this.key = new UploadKey(bucket, role::peerEncrypts);
        this.fork = new ForkNotice(host, bucket.url().toString());
    }

    /**
     * Whether this member tracks the state of the bucket. The writer does. So does a leader that lacks the key, so that
     * its metrics show how old the backups are. Any thread.
     */
    boolean isWatching() {
        return role.writing() != null || (host.status().isLeader() && key.isMissing());
    }

    /**
     * Forgets the state of the bucket. Called once a second while this member does not track that state, which another
     * member's uploads would make stale. Any thread.
     */
    void reset() {
        restorable.restart();
        fork.clear();
        gapEnd = 0;
    }

    /**
     * The age of the newest state in the bucket. While no state is known, returns how long this member has tracked the
     * bucket. Any thread.
     */
    long ageSeconds() {
        return isWatching() ? restorable.ageSeconds() : 0;
    }

    /** The revision of the newest state in the bucket; 0 while none is known. Any thread. */
    long revision() {
        return restorable.revision();
    }

    /**
     * Whether the last call of {@link #copySegments} has left segments that wait for a gap to be closed. Any thread.
     */
    boolean holdsBack() {
        return holdsBack;
    }

    UploadKey key() {
        return key;
    }

    /** Empty unless the bucket also has the backups of another cluster. Any thread. */
    String fork() {
        return fork.text();
    }

    /** Whether the bucket needs a newer full backup than these. Called by the thread that takes them. */
    boolean needsFull(BackupDirectory directory, List<Full> present) throws IOException {
        long wanted = gapEnd;
        return key.hasChanged(directory) || present.stream().noneMatch(full -> full.revision() >= wanted);
    }

    /** Called by the thread that takes full backups, after each. */
    void tookFull(BackupDirectory directory, Path file) throws IOException {
        key.tookFull(directory, file);
    }

    private Sides compare(long timeline) throws IOException {
        BackupDirectory directory = local.directory();
        Survey present = local.survey(directory, timeline);
        Listing listing = bucket.list(directory, count == 0 ? FULLS_COMPARED : 0);
        key.inspect(listing);
        Survey stored = Survey.of(listing.all(), timeline, host.timelines(), local.ends());
        if (key.isMissing()) {
            return new Sides(directory, present, listing, stored);
        }
        for (Link link : present.found().links()) {
            if (!listing.all().links().contains(link)) {
                bucket.mark(directory, link.name());
            }
        }
        // The markers must reach the bucket before any file of their timelines. A member that has never written backups
        // has no such files, and uploads no markers.
        List<Marker.Edge> edges = role.writing() == null && present.current().isEmpty()
                ? List.of()
                : present.neededEdges(host.timelines());
        if (!listing.all().markers().containsAll(edges)) {
            stored.addMissing(edges, name -> bucket.mark(directory, name));
            stored = Survey.of(listing.all().with(edges), timeline, host.timelines(), local.ends());
        }
        return new Sides(directory, present, listing, stored);
    }

    /**
     * Uploads the newest full backup that the bucket needs, and then removes old objects.
     *
     * @return whether to call it again soon, because more may be missing
     */
    boolean copyFulls(RateLimit rate) throws IOException {
        if (!isWatching()) {
            return false;
        }
        Timeline timeline = role.writing();
        long reported = restorable.revision();
        Sides sides = compare(timeline == null ? host.timelines().last() : timeline.id());
        if (timeline == null || key.isMissing()) {
            recordProgress(sides.stored().own().files());
            return false;
        }
        if (!sides.stored().recordConflicts(host, timeline, name -> bucket.mark(sides.directory(), name))) {
            return false;
        }
        fork.update(
                sides.stored(),
                timeline,
                name -> bucket.unmark(sides.directory(), name),
                names -> bucket.siblings(sides.directory(), names));
        if (reach(sides.usable()) < reported) {
            restorable.forget();
            LOG.atWarn()
                    .setMessage("the bucket has lost backups; uploading them again")
                    .addKeyValue("url", bucket.url())
                    .log();
        }
        recordProgress(sides.usable());
        Retention retention = new Retention(count, fullInterval, host.clock().instant());
        Full missing = missingFull(sides, retention);
        if (missing != null) {
            boolean handingOver = role.nanosAsWriter() < HAND_OVER_NANOS
                    && !recentFulls(sides, missing).isEmpty();
            if (!handingOver) {
                copyFull(sides, missing, rate);
            }
            return true;
        }
        // Remove nothing unless the newest full backup can be restored with this member's key, or without a key if the
        // member has none.
        if (sides.stored().own().files().newestFull().equals(sides.usable().newestFull())) {
            remove(sides, retention);
        }
        return false;
    }

    private @Nullable Full missingFull(Sides sides, Retention retention) throws IOException {
        Catalog sound = sides.local().own().files().among(file -> !damaged.contains(file));
        List<Full> lacking = new ArrayList<>();
        for (Full full : sound.fulls()) {
            if (isLacking(sides, full.file(), full.file()) && !isContinued(sides, full)) {
                lacking.add(full);
            }
        }
        Catalog all = sides.stored().own().files().and(new Catalog(lacking, List.of()));
        lacking.retainAll(retention.needed(all.fulls()));
        return lacking.isEmpty() ? null : lacking.get(lacking.size() - 1);
    }

    /** The full backups in the bucket that are less than an interval older than this one, and could take its place. */
    private List<Full> recentFulls(Sides sides, Full full) {
        if (archive == null || full.timeline() == 0 || key.needs(full.file())) {
            return List.of();
        }
        return sides.usable().fulls().stream()
                .filter(stored ->
                        stored.timeline() != 0 && !sides.stored().history().isMixed(stored.timeline()))
                .filter(stored -> !stored.position().exceeds(full.position())
                        && !stored.file().equals(full.file()))
                .filter(stored -> !stored.time().isAfter(full.time()))
                .filter(stored -> Duration.between(stored.time(), full.time()).compareTo(fullInterval) < 0)
                .toList();
    }

    /** Whether the archive leads from a recent full backup in the bucket to this one. */
    private boolean isContinued(Sides sides, Full full) throws IOException {
        // The closed segments only need to reach the sealed revision. The open segment will have the rest.
        long sealed = archive == null ? 0 : archive.sealedRevision();
        long enough = sealed == 0 ? full.revision() : Math.min(full.revision(), sealed);
        Catalog both = sides.usable()
                .and(new Catalog(List.of(), sides.local().current().segments()));
        for (Full stored : recentFulls(sides, full)) {
            if (both.reach(stored, local.ends(), enough) >= enough) {
                return true;
            }
        }
        return false;
    }

    private void copyFull(Sides sides, Full full, RateLimit rate) throws IOException {
        try {
            verify(full.file());
            upload(sides, full.file(), full.file(), rate);
        } catch (NoSuchFileException e) {
            // The retention of the directory has removed it.
            return;
        }
        restorable.advance(full.time(), full.revision());
        LOG.atInfo()
                .setMessage("uploaded full backup")
                .addKeyValue("file", full.file())
                .addKeyValue("url", bucket.url())
                .log();
    }

    private void verify(Path full) throws IOException {
        try {
            DatabaseFile.checkHash(full, WorkProgress.UNSEEN);
        } catch (FileSystemException | ClosedByInterruptException e) {
            throw e;
        } catch (IOException e) {
            damaged.removeIf(file -> !Files.exists(file));
            damaged.add(full);
            throw new IOException(full + " is damaged, and is not uploaded: " + e.getMessage(), e);
        }
    }

    /**
     * Uploads the segments that the bucket lacks, oldest first. Those after a gap wait for the next full backup, so
     * that the newest state in the bucket can always be restored.
     */
    void copySegments(RateLimit rate) throws IOException {
        boolean writes = role.writing() != null;
        // Every member lists the bucket, so that wrong credentials or a missing key show before it becomes the writer.
        Sides sides = compare(host.timelines().last());
        // Read this after the listing, so that a segment that is opened in between is not treated as closed.
        Path open = archive == null ? null : archive.openFile();
        Catalog usable = sides.usable();
        if (key.isMissing() || usable.fulls().isEmpty()) {
            return;
        }
        Map<String, Path> objects = new HashMap<>();
        usable.segments().forEach(segment -> objects.put(segment.stem(), segment.file()));
        Catalog both =
                usable.and(new Catalog(List.of(), sides.local().own().files().segments()));
        List<Full> fulls = usable.fulls();
        int first = count == 0 ? Math.max(0, fulls.size() - FULLS_COMPARED + 1) : 0;
        Set<Path> wanted = Retention.files(both, fulls.subList(first, fulls.size()));
        Set<Segment> present = Set.copyOf(sides.local().own().files().segments());
        long reached = fulls.get(fulls.size() - 1).revision();
        long afterGap = 0;
        for (Segment segment : both.segments()) {
            if (segment.file().equals(open)) {
                continue;
            }
            if (segment.timeline() != 0 && segment.after() > reached) {
                afterGap = segment.after();
                break;
            }
            Position end = segment.end();
            if (present.contains(segment)
                    && wanted.contains(segment.file())
                    && (writes || segment.member() == host.identity().memberId())
                    && isLacking(sides, segment.file(), objects.getOrDefault(segment.stem(), segment.file()))) {
                end = copySegment(sides, segment, rate);
            }
            if (end != null) {
                reached = Math.max(
                        reached, Math.min(end.revision(), segment.limit().revision()));
            }
        }
        holdsBack = afterGap > 0;
        gapEnd = writes ? afterGap : 0;
        if (writes) {
            recordProgress(usable);
        }
    }

    /** Uploads a segment, and returns where its sound part ends. That part is usable even if the rest is damaged. */
    private Position copySegment(Sides sides, Segment segment, RateLimit rate) throws IOException {
        SegmentEnds.Checked checked = local.ends().check(segment);
        ArchiveException damage = checked.damage();
        if (damage != null) {
            LOG.atWarn()
                    .setMessage("found damaged archive segment")
                    .addKeyValue("error", damage.getMessage())
                    .log();
        }
        upload(sides, segment.file(), segment.uploaded(checked.end()).file(), rate);
        if (segment.timeline() != 0 && isWatching()) {
            restorable.advance(
                    checked.time(),
                    Math.min(checked.end().revision(), segment.limit().revision()));
        }
        return checked.end();
    }

    private boolean isLacking(Sides sides, Path file, Path object) throws IOException {
        try {
            return sides.listing().bytes().getOrDefault(object, 0L) < bucket.storedBytes(Files.size(file));
        } catch (NoSuchFileException e) {
            // The retention of the directory has removed it.
            return false;
        }
    }

    private void upload(Sides sides, Path file, Path object, RateLimit rate) throws IOException {
        long bytes = Files.size(file);
        bucket.upload(sides.directory(), file, object, bytes, rate::took);
        metrics.bytes.add(bucket.storedBytes(bytes));
    }

    private void remove(Sides sides, Retention retention) throws IOException {
        Catalog ancestors = sides.stored().ancestors(host.store().currentRevision(), local.ends());
        List<Path> old = retention.unneeded(ancestors, false);
        int removed = 0;
        while (removed < old.size() && role.writing() != null) {
            Path file = old.get(removed++);
            if (sides.listing().other().contains(file)) {
                bucket.delete(sides.directory(), file, false);
            }
            if (sides.listing().bytes().containsKey(file)) {
                bucket.delete(sides.directory(), file, true);
            }
        }
        if (removed > 0) {
            LOG.atInfo()
                    .setMessage("removed old backups from bucket")
                    .addKeyValue("objects", removed)
                    .addKeyValue("url", bucket.url())
                    .log();
        }
        for (Marker.Edge edge :
                count == 0 ? List.<Marker.Edge>of() : sides.stored().spentEdges(host.timelines())) {
            bucket.unmark(sides.directory(), edge.name());
        }
    }

    /** The newest revision that these objects restore, by their names; 0 if there is no full backup. */
    private long reach(Catalog stored) throws IOException {
        Full newest = stored.newestFull().orElse(null);
        if (newest == null) {
            return 0;
        }
        return newest.timeline() == 0 ? newest.revision() : stored.reach(newest, local.ends(), Long.MAX_VALUE);
    }

    /**
     * Updates the restorable state from the names of these objects. A name tells only when a segment was begun, so the
     * state seems older than it is until this member uploads a segment itself.
     */
    private void recordProgress(Catalog stored) throws IOException {
        Full newest = stored.newestFull().orElse(null);
        if (newest == null) {
            return;
        }
        long reached = reach(stored);
        restorable.advance(newest.time(), reached);
        stored.continuing(newest).stream()
                .filter(segment -> segment.after() <= reached)
                .forEach(segment -> restorable.advance(Instant.ofEpochMilli(segment.created()), reached));
    }
}
