package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Branch;
import dev.cairn.backup.archive.BucketListing;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Gap;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.Omissions;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.remote.BucketIndex;
import dev.cairn.config.BackupSettings;
import dev.cairn.storage.directory.BackupLink;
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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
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
 * <p>Only the writer removes objects. Other members repeat an upload that failed, and upload the segments they wrote
 * themselves, because the writer may not see their directories. A new writer takes a full backup for its own directory,
 * but does not upload it if its segments continue a recent one in the bucket. If neither side has some
 * revisions, the writer has them archived again.
 */
final class Uploads {
    private static final Logger LOG = LoggerFactory.getLogger(Uploads.class);

    /**
     * For this time, a new writer holds back its full backup if the bucket has a recent one. The previous writer may
     * still upload the segment that connects the two.
     */
    private static final long HAND_OVER_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** How often the writer looks at old objects again, which a lifecycle rule or a person may have removed. */
    private static final long SCAN_NANOS = TimeUnit.DAYS.toNanos(1);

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
    private final BucketGaps gaps;
    private final BucketRetention expiry;

    /** An index serves one term as writer, because another writer changes old objects too. */
    private record Indexed(Object writerTerm, BucketIndex index) {}

    private final AtomicReference<@Nullable Indexed> indexed = new AtomicReference<>();

    /** When the last scan began. Confined to the thread for full backups. */
    private long scannedNanos;

    /** Whether the last call of {@link #copyFulls} was an upload's turn. Confined to the thread for full backups. */
    private boolean removalDue;

    /**
     * The bucket is known to have the segments after this full backup that a survey of the directory omits; null if it
     * may lack some. Confined to the thread for segments.
     */
    private @Nullable Full caughtUpFrom;

    /**
     * The local full backups whose checksum is wrong. They are not uploaded, so that they cannot push an intact backup
     * out of the bucket.
     */
    private final Set<Path> damaged = ConcurrentHashMap.newKeySet();

    /** The damage of the newest full backup, until another one has been taken; null if there is none. */
    private volatile @Nullable String newestDamage;

    /** The gap after the bucket's newest state, which holds back the segments after it; null for none. */
    private volatile @Nullable Gap blocking;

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
        this.gaps = new BucketGaps(host, bucket.url().toString());
        this.expiry = new BucketRetention(bucket, host, role, metrics);
        this.scannedNanos = host.nanos().nanos();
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
        gaps.reset();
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
        return blocking != null;
    }

    BucketGaps gaps() {
        return gaps;
    }

    /** Why old objects cannot be removed; empty if they can. Any thread. */
    String retentionFailure() {
        return expiry.failure();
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
        Gap gap = blocking;
        long wanted = gap == null ? 0 : gap.last();
        return newestDamage != null
                || key.hasChanged(directory)
                || present.stream().noneMatch(full -> full.revision() >= wanted);
    }

    /** Called by the thread that takes full backups, after each. */
    void tookFull(BackupDirectory directory, Path file) throws IOException {
        key.tookFull(directory, file, damaged);
        // A backup of the same second and content has the name of the one that it replaces.
        damaged.remove(file);
        newestDamage = null;
    }

    private BucketIndex index() {
        Indexed current = indexed.updateAndGet(known -> {
            BackupDirectory directory = local.directory();
            Object writerTerm = List.of(role.writerTerm(), directory.path());
            return known != null && known.writerTerm().equals(writerTerm)
                    ? known
                    : new Indexed(writerTerm, new BucketIndex(bucket, directory));
        });
        return Objects.requireNonNull(current).index();
    }

    /** Reads on in the scan of old objects, and returns whether that has ended it. For the thread for full backups. */
    boolean continueScan() throws IOException {
        BucketIndex index = index();
        boolean scanning = index.isScanning();
        index.continueScan();
        return scanning && !index.isScanning();
    }

    private Sides compare(long timeline) throws IOException {
        BucketIndex index = index();
        BackupDirectory directory = index.directory();
        BackupBranches present = local.survey(directory, timeline);
        BucketListing listing = index.list(host.store().currentRevision());
        key.inspect(listing);
        BackupBranches stored = BackupBranches.of(listing.all(), timeline, host.timelines(), local.ends());
        if (key.isMissing()) {
            return new Sides(present, index, listing, stored);
        }
        for (BackupLink link : present.found().links()) {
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
            stored = BackupBranches.of(listing.all().with(edges), timeline, host.timelines(), local.ends());
        }
        return new Sides(present, index, listing, stored);
    }

    /**
     * Uploads the newest full backup that the bucket needs, or removes old objects. The two take turns, because
     * otherwise the bucket would grow without limit while each upload takes longer than the interval of the backups.
     *
     * @return whether to call it again soon, because more may be missing
     */
    boolean copyFulls(RateLimit rate) throws IOException {
        boolean removesFirst = removalDue;
        removalDue = false;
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
        detectLoss(sides, reported);
        recordProgress(sides.usable());
        beginScanIfDue(sides);
        return uploadOrRemove(sides, rate, removesFirst);
    }

    private void detectLoss(Sides sides, long reportedRevision) throws IOException {
        if (reach(sides.usable()) < reportedRevision) {
            restorable.forget();
            LOG.atWarn()
                    .setMessage("the bucket has lost backups; uploading them again")
                    .addKeyValue("url", bucket.url())
                    .log();
        }
    }

    private void beginScanIfDue(Sides sides) {
        long now = host.nanos().nanos();
        if (sides.index().beginScan(sides.stored().own(), now - scannedNanos >= SCAN_NANOS)) {
            scannedNanos = now;
        }
    }

    private boolean uploadOrRemove(Sides sides, RateLimit rate, boolean removesFirst) throws IOException {
        Retention retention = retention(sides);
        Full missing = missingFull(sides, retention);
        // Nothing is removed while the newest full backup is damaged, so the uploads then have every turn.
        boolean isRemovalsTurn = removesFirst && newestDamage == null;
        if (missing != null && !isRemovalsTurn) {
            boolean handingOver =
                    isHandingOver() && !recentFulls(sides, missing).isEmpty();
            if (!handingOver) {
                copyFull(sides, missing, rate);
                removalDue = true;
            }
            return true;
        }
        String damage = newestDamage;
        if (damage != null) {
            // The growing pause after failures also paces the replacements on a volume that damages each of them.
            throw new IOException(damage);
        }
        expiry.apply(sides, retention, local.ends());
        return missing != null;
    }

    private Retention retention(Sides sides) {
        return new Retention(count, fullInterval, host.clock().instant(), sides.omitted());
    }

    /**
     * Checks that this member, which does not write, could upload. It stores a marker again that the bucket already
     * has.
     */
    void probe() throws IOException {
        Sides sides = compare(host.timelines().last());
        if (key.isMissing()) {
            return;
        }
        List<Marker.Edge> edges =
                new ArrayList<>(host.timelines().edgesTo(sides.stored().own().id()));
        edges.retainAll(sides.listing().all().markers());
        if (!edges.isEmpty()) {
            bucket.mark(sides.directory(), edges.get(edges.size() - 1).name());
        }
    }

    /** Uploads the newest full backup that the bucket needs, and does nothing else. Called by either thread. */
    void copyMissingFull(RateLimit rate) throws IOException {
        Sides sides = compare(host.timelines().last());
        Full missing = key.isMissing() ? null : missingFull(sides, retention(sides));
        if (missing != null) {
            copyFull(sides, missing, rate);
        }
    }

    private @Nullable Full missingFull(Sides sides, Retention retention) throws IOException {
        Catalog intact = sides.local().own().files().among(file -> !damaged.contains(file));
        List<Full> lacking = new ArrayList<>();
        for (Full full : intact.fulls()) {
            if (!sides.omitted().includes(full)
                    && isLacking(sides, full.file(), full.file())
                    && !isContinued(sides, full)) {
                lacking.add(full);
            }
        }
        Catalog all = sides.stored().own().files().and(new Catalog(lacking, List.of()));
        lacking.retainAll(retention.needed(all.fulls()));
        return lacking.isEmpty() ? null : lacking.get(lacking.size() - 1);
    }

    /** The full backups in the bucket that are less than an interval older than this one, and could take its place. */
    private List<Full> recentFulls(Sides sides, Full full) {
        if (archive == null || full.isLegacy() || key.needs(full.file())) {
            return List.of();
        }
        return sides.usable().fulls().stream()
                .filter(stored ->
                        !stored.isLegacy() && !sides.stored().history().isMixed(stored.timeline()))
                .filter(stored -> !stored.position().exceeds(full.position())
                        && !stored.file().equals(full.file()))
                .filter(stored -> !stored.time().isAfter(full.time()))
                .filter(stored -> Duration.between(stored.time(), full.time()).compareTo(fullInterval) < 0)
                .toList();
    }

    /** Whether the archive leads from a recent full backup in the bucket to this one. */
    private boolean isContinued(Sides sides, Full full) throws IOException {
        if (recentFulls(sides, full).isEmpty()) {
            return false;
        }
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
            verify(full.file(), sides.local().own().files().newestFull().equals(Optional.of(full)));
            upload(sides, full.file(), full.file(), rate);
        } catch (NoSuchFileException e) {
            // The retention of the directory has removed it.
            return;
        }
        if (isWatching()) {
            restorable.advance(full.time(), full.revision());
        }
        LOG.atInfo()
                .setMessage("uploaded full backup")
                .addKeyValue("file", full.file())
                .addKeyValue("url", bucket.url())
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

    /**
     * Uploads the segments that the bucket lacks, oldest first. Those after a gap wait until it is filled or a full
     * backup follows it, so that the newest state in the bucket can always be restored.
     *
     * @return the newest revision that the bucket can now restore; 0 for none
     */
    long copySegments(RateLimit rate) throws IOException {
        boolean writes = role.writing() != null;
        boolean mayFill = archive != null && archive.filler().isIdle();
        long sealed = archive == null ? 0 : archive.sealedRevision();
        Full caughtUp = caughtUpFrom;
        caughtUpFrom = null;
        // Every member lists the bucket, so that wrong credentials or a missing key show before it becomes the writer.
        Sides sides = compare(host.timelines().last());
        Catalog usable = sides.usable();
        if (key.isMissing() || usable.fulls().isEmpty()) {
            return 0;
        }
        Full oldest = usable.fulls().get(0);
        boolean oversees = writes && sides.omitted().isComplete();
        List<Segment> backlog = oversees && !oldest.equals(caughtUp) ? backlog(sides, oldest) : List.of();
        Set<Segment> lacking = lackingSegments(sides, backlog, writes);
        Catalog both = usable.and(new Catalog(List.of(), List.copyOf(lacking)));
        long reached = copyInOrder(sides, both, lacking, rate);
        if (writes) {
            recordProgress(usable);
        }
        if (oversees && backlog.stream().noneMatch(lacking::contains)) {
            caughtUpFrom = oldest;
            Optional<Gap> fillable = gaps.update(both, local.ends(), sealed, !isHandingOver());
            if (archive != null && mayFill) {
                fillable.ifPresent(archive.filler()::request);
            }
        }
        return reached;
    }

    /** Whether the previous writer may still upload its last segments. Any thread. */
    boolean isHandingOver() {
        return role.nanosAsWriter() < HAND_OVER_NANOS;
    }

    /** The oldest segments that the bucket lacks and the survey of the directory omits, as after days of failures. */
    private List<Segment> backlog(Sides sides, Full oldest) throws IOException {
        Omissions unlisted = sides.local().found().omitted();
        if (unlisted.segments().isEmpty()) {
            return List.of();
        }
        Branch own = sides.local().own();
        Set<String> stored =
                sides.usable().segments().stream().map(Segment::stem).collect(Collectors.toSet());
        Predicate<Segment> missing = segment -> !segment.precedes(oldest)
                && !sides.omitted().includes(segment)
                && !stored.contains(segment.stem())
                && unlisted.includes(segment)
                && own.includes(sides.directory(), segment.timeline(), new Position(0, segment.after()));
        return local.oldestSegments(sides.directory(), missing).stream()
                .map(segment -> segment.limitedTo(own.ends().getOrDefault(segment.timeline(), Position.OPEN)))
                .toList();
    }

    /** The local segments that this member has to upload, including those that are still open. */
    private Set<Segment> lackingSegments(Sides sides, List<Segment> backlog, boolean writes) throws IOException {
        Catalog usable = sides.usable();
        Map<String, Path> objects = new HashMap<>();
        usable.segments().forEach(segment -> objects.put(segment.stem(), segment.file()));
        Set<Path> bounds = sides.local().found().omitted().bounds();
        List<Segment> present = new ArrayList<>(sides.local().own().files().segments());
        present.removeIf(segment -> bounds.contains(segment.file()));
        present.addAll(backlog);
        Set<Path> wanted = Retention.files(usable.and(new Catalog(List.of(), present)), usable.fulls());
        Set<Segment> lacking = new HashSet<>();
        for (Segment segment : present) {
            if (wanted.contains(segment.file())
                    && (writes || segment.member() == host.identity().memberId())
                    && !sides.omitted().includes(segment)
                    && isLacking(sides, segment.file(), objects.getOrDefault(segment.stem(), segment.file()))) {
                lacking.add(segment);
            }
        }
        return lacking;
    }

    /** Uploads closed segments up to the first gap after the newest full backup, and returns where that gap begins. */
    private long copyInOrder(Sides sides, Catalog both, Set<Segment> lacking, RateLimit rate) throws IOException {
        long reached = both.newestFull().orElseThrow().revision();
        Gap gap = null;
        for (Segment segment : both.segments()) {
            if (isOpen(segment)) {
                continue;
            }
            if (!segment.isLegacy() && segment.after() > reached) {
                gap = new Gap(reached, segment.after(), Instant.ofEpochMilli(segment.created()));
                break;
            }
            Position end = lacking.contains(segment) ? copySegment(sides, segment, rate) : segment.end();
            if (end != null) {
                reached = Math.max(
                        reached, Math.min(end.revision(), segment.limit().revision()));
            }
        }
        blocking = gap;
        return reached;
    }

    /** Call this after the listing, so that a segment that is opened in between is not treated as closed. */
    private boolean isOpen(Segment segment) {
        return archive != null
                && (segment.file().equals(archive.openFile())
                        || segment.file().equals(archive.filler().openFile()));
    }

    /** The first revisions after this one that neither side has, for a member that stops at the given revision. */
    Gap remainder(long reached, long revision) {
        Gap gap = blocking;
        return gap == null ? new Gap(reached, revision, host.clock().instant()) : gap;
    }

    /** Uploads a segment, and returns where its intact part ends. That part is usable even if the rest is damaged. */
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
        if (!segment.isLegacy() && isWatching()) {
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
        sides.index().uploaded(object, bucket.storedBytes(bytes));
        metrics.bytes.add(bucket.storedBytes(bytes));
    }

    /** The newest revision that these objects restore, by their names; 0 if there is no full backup. */
    private long reach(Catalog stored) throws IOException {
        Full newest = stored.newestFull().orElse(null);
        if (newest == null) {
            return 0;
        }
        return newest.isLegacy() ? newest.revision() : stored.reach(newest, local.ends(), Long.MAX_VALUE);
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
