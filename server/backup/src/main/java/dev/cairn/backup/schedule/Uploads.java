package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Conflict;
import dev.cairn.backup.archive.Group;
import dev.cairn.backup.archive.SegmentReader;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.remote.BackupBucket.Listing;
import dev.cairn.config.UploadSettings;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.storage.directory.Link;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.telemetry.metrics.UploadMetrics;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the backup directory to a bucket. One thread calls {@link #copyFulls} and another {@link #copySegments}, so
 * that a long upload does not hold up the archive. Neither touches the store or shares a lock with the member.
 *
 * <p>There is no queue: each call compares the directory with the bucket. So the next call makes up for a failure, a
 * restart or a change of leader. Names are unique and objects are written as a whole, so two members may upload the
 * same file at once. A segment that has grown since its upload is uploaded again.
 *
 * <p>Only the leader uploads full backups and removes objects. Other members upload the segments that they wrote
 * themselves, because the leader may not see their directories.
 */
final class Uploads {
    private static final Logger LOG = LoggerFactory.getLogger(Uploads.class);
    private static final long NO_SEGMENTS = Long.MAX_VALUE - 1;

    private final BackupBucket bucket;
    private final Supplier<BackupDirectory> directories;
    private final long member;
    private final long count;
    private final BooleanSupplier leading;
    private final LongSupplier storeRevision;
    private final Clock clock;
    private final NanoClock nanos;
    private final UploadMetrics metrics;

    private final UploadedState restorable;

    /** Full backups that fail their checksum in the directory. They must replace no sound one in the bucket. */
    private final Set<Path> damaged = ConcurrentHashMap.newKeySet();

    /** The lines that went on otherwise in the bucket than in the directory. Nothing more of them is uploaded. */
    private final Set<Long> forked = ConcurrentHashMap.newKeySet();

    /** The lines that a restore cannot follow to their end, because of a damaged segment or a former key. */
    private final Set<Long> broken = ConcurrentHashMap.newKeySet();

    private final OtherLines others;

    /** The line that this member has written last. Another one may be of a history that the store has left. */
    private volatile OptionalLong archived = OptionalLong.empty();

    Uploads(
            BackupBucket bucket,
            Supplier<BackupDirectory> directories,
            long member,
            UploadSettings settings,
            BooleanSupplier leading,
            LongSupplier storeRevision,
            Clock clock,
            NanoClock nanos,
            UploadMetrics metrics) {
        this.bucket = bucket;
        this.directories = directories;
        this.member = member;
        this.count = settings.retention();
        this.others = new OtherLines(settings.interval());
        this.leading = leading;
        this.storeRevision = storeRevision;
        this.clock = clock;
        this.nanos = nanos;
        this.metrics = metrics;
        this.restorable = new UploadedState(clock, nanos);
    }

    /** Called once a second while another member leads, whose uploads this one does not see. Any thread. */
    void resetAsFollower() {
        restorable.restart();
        others.forget();
    }

    /** The age of the newest state in the bucket, or the time as leader while none is known. Any thread. */
    long ageSeconds() {
        return leading.getAsBoolean() ? restorable.ageSeconds() : 0;
    }

    /** The revision of the newest state in the bucket; 0 while none is known. Any thread. */
    long revision() {
        return restorable.revision();
    }

    /**
     * Uploads the newest full backup that the bucket lacks, and then removes old objects.
     *
     * @return whether one was uploaded, so that more may be missing
     */
    boolean copyFulls(RateLimit rate) throws IOException {
        if (!leading.getAsBoolean()) {
            return false;
        }
        BackupDirectory directory = directories.get();
        Catalog present = directory.catalog();
        noticeNewKey(directory, present);
        boolean reported = restorable.isKnown();
        Listing listing = bucket.list(directory, count == 0 ? firstRevision(present) : 0);
        findForks(directory, listing);
        watchOtherLines(present, listing);
        if (reported && listing.usable().fulls().isEmpty()) {
            restorable.forget();
            LOG.atWarn()
                    .setMessage("the bucket has lost its full backups; uploading them again")
                    .addKeyValue("url", bucket.url())
                    .log();
        }
        Catalog local = sound(present);
        copyLinks(directory, listing);
        Retention retention = retention();
        if (!restorable.isKnown()) {
            estimateProgress(sound(listing.usable()), retention);
        }
        Catalog stored = settled(listing);
        Set<Full> wanted = wanted(local, stored, retention);
        Full missing = null;
        for (Full full : local.fulls()) {
            if (wanted.contains(full) && lacking(listing, full.file()) > 0) {
                missing = full;
            }
        }
        boolean uploaded = missing != null && copyFull(directory, listing, missing, rate);
        if (missing != null && uploaded) {
            stored = stored.and(new Catalog(List.of(missing), List.of()));
        }
        // A sound backup in the form that a restore reads must remain.
        if (uploaded
                || retention.fulls(stored).stream().anyMatch(listing.usable().fulls()::contains)) {
            // Only stored backups are counted: one that still waits for its upload replaces none.
            remove(directory, listing, retention.unneeded(stored, wanted));
        }
        if (missing == null) {
            refuseCopies(directory, present, listing);
        }
        return missing != null;
    }

    /** Returns false if the retention of the directory has removed the file meanwhile. */
    private boolean copyFull(BackupDirectory directory, Listing listing, Full full, RateLimit rate) throws IOException {
        verify(full.file());
        if (!upload(directory, listing, full.file(), rate)) {
            return false;
        }
        // Where an older backup is the fallback for this one, a revision is reported once its segment is uploaded.
        boolean follows = full.line().isPresent()
                && listing.usable().fulls().stream()
                        .anyMatch(older -> older.line().equals(full.line()));
        restorable.advance(full.time(), follows ? 0 : full.revision());
        LOG.atInfo()
                .setMessage("uploaded full backup")
                .addKeyValue("file", full.file())
                .addKeyValue("url", bucket.url())
                .log();
        return true;
    }

    /** The stored files, except those of lines that another cluster may be writing: they neither count nor go. */
    private Catalog settled(Listing listing) {
        Set<Long> unsettled = others.unsettled(nanos.nanos());
        return listing.all().lines(line -> line.stream().noneMatch(unsettled::contains));
    }

    private void watchOtherLines(Catalog local, Listing listing) {
        Set<Long> own = local.segments().stream().map(Segment::line).collect(Collectors.toSet());
        others.observe(
                listing.all().segments().stream()
                        .filter(segment -> !own.contains(segment.line()))
                        .toList(),
                clock.instant(),
                nanos.nanos());
    }

    /** Tells restores and the operator when another cluster writes to the directory of this founding. */
    private void refuseCopies(BackupDirectory directory, Catalog local, Listing listing) throws IOException {
        List<Long> alive = others.alive(nanos.nanos());
        OptionalLong own = newestLine(local);
        if (alive.isEmpty() || own.isEmpty() || !leading.getAsBoolean()) {
            return;
        }
        for (long line : alive) {
            Conflict conflict = new Conflict(own.getAsLong(), line);
            if (!listing.conflicts().contains(conflict)) {
                Path file = Files.write(directory.archive().resolve(conflict.name()), new byte[0]);
                bucket.upload(directory, file, 0, bytes -> {});
            }
        }
        throw new IOException("a cluster on a copy of a data directory uploads to the same place; this one writes line "
                + BackupDirectory.hex(own.getAsLong())
                + ". Give the copy another --backup-url, and remove its objects");
    }

    private static OptionalLong newestLine(Catalog local) {
        return local.segments().isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(
                        local.segments().get(local.segments().size() - 1).line());
    }

    /** A new key gets a new line, so that it restores the newest state by itself. */
    private void noticeNewKey(BackupDirectory directory, Catalog local) throws IOException {
        OptionalLong line = newestLine(local);
        if (line.isEmpty() || !bucket.encrypts()) {
            return;
        }
        Path file = directory.archive().resolve("key");
        String prefix = BackupDirectory.hex(line.getAsLong()) + ' ';
        String noted = Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
        if (!noted.startsWith(prefix)) {
            Files.writeString(file, prefix + bucket.keyId());
        } else if (!noted.equals(prefix + bucket.keyId()) && broken.add(line.getAsLong())) {
            LOG.info("the key of the backups has changed; beginning a new archive");
        }
    }

    /** The sound part of a damaged segment is still of use, so it is uploaded all the same. */
    private void check(Segment segment) throws IOException {
        try (SegmentReader reader = SegmentReader.open(segment)) {
            for (Group group = reader.next(); group != null; group = reader.next()) {
                // The reader compares the checksums.
            }
            ArchiveException flaw = reader.flaw();
            if (flaw != null && !reader.isTorn() && broken.add(segment.line())) {
                LOG.atWarn()
                        .setMessage("found damaged archive segment; leaving its line")
                        .addKeyValue("error", flaw.getMessage())
                        .log();
            }
        }
    }

    private void copyLinks(BackupDirectory directory, Listing listing) throws IOException {
        for (Link link : directory.links()) {
            if (!listing.links().contains(link)) {
                bucket.upload(directory, directory.file(link), 0, bytes -> {});
            }
        }
    }

    private Retention retention() {
        return new Retention(count, storeRevision.getAsLong(), clock.instant());
    }

    /** Called once a second while this member writes a line. Any thread. */
    void archiving(long line) {
        archived = OptionalLong.of(line);
    }

    /** Whether the archive must leave this line. Any thread. */
    boolean mustLeave(long line) {
        return isForked(line) || broken.contains(line);
    }

    private boolean isForked(long line) {
        return forked.contains(line);
    }

    /**
     * One directory has all segments of a line, except old ones. If the bucket has others, the directory was put back
     * to an earlier state, probably with the store, and their revisions may now have other content.
     */
    private void findForks(BackupDirectory directory, Listing listing) throws IOException {
        // After the listing, so that every segment that was uploaded from here is seen.
        List<Segment> local = directory.segments();
        Set<Segment> present = Set.copyOf(local);
        Set<Long> lines = local.stream().map(Segment::line).collect(Collectors.toSet());
        Map<List<Long>, Segment> oldest = new HashMap<>();
        local.forEach(segment -> oldest.putIfAbsent(List.of(segment.line(), segment.member()), segment));
        for (Segment stored : listing.all().segments()) {
            // Retention removes the segments of a member from its oldest on, and leaves its last one.
            Segment first = oldest.get(List.of(stored.line(), stored.member()));
            boolean lost = present.contains(stored)
                    ? stored.member() == member && isLonger(listing, stored.file())
                    : lines.contains(stored.line())
                            && (first == null || Catalog.SEGMENT_ORDER.compare(stored, first) > 0);
            if (lost && forked.add(stored.line())) {
                LOG.atWarn()
                        .setMessage("the bucket has revisions that the backup directory has lost; leaving their line")
                        .addKeyValue("segment", directory.relative(stored.file()))
                        .addKeyValue("url", bucket.url())
                        .log();
            }
        }
    }

    private boolean isLonger(Listing listing, Path file) throws IOException {
        try {
            return listing.bytes().getOrDefault(file, 0L) > bucket.storedBytes(Files.size(file));
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /** Without damaged files and forked lines. */
    private Catalog sound(Catalog files) {
        return new Catalog(
                files.fulls().stream()
                        .filter(full -> !damaged.contains(full.file())
                                && full.line().stream().noneMatch(this::isForked))
                        .toList(),
                files.segments().stream()
                        .filter(segment -> !isForked(segment.line()))
                        .toList());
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
     * Uploads the segments that the bucket lacks, oldest first, so that it has no gap.
     *
     * @param openFile returns the segment that this member is writing
     */
    void copySegments(Supplier<@Nullable Path> openFile, RateLimit rate) throws IOException {
        BackupDirectory directory = directories.get();
        Catalog present = directory.catalog();
        // After the listing, so that a segment that is opened in between is not taken for a closed one.
        Path open = openFile.get();
        boolean leads = leading.getAsBoolean();
        // On every member, so that wrong credentials show before it becomes the leader.
        Listing listing = bucket.list(directory, firstRevision(present));
        findForks(directory, listing);
        Catalog local = sound(present);
        copyLinks(directory, listing);
        Catalog stored = settled(listing);
        Retention retention = retention();
        Set<Path> wanted = Retention.files(local.and(stored), wanted(local, stored, retention));
        Segment newest = null;
        for (Segment segment : local.segments()) {
            if (wanted.contains(segment.file())
                    && !segment.file().equals(open)
                    && (leads || segment.member() == member)) {
                if (lacking(listing, segment.file()) > 0) {
                    check(segment);
                    upload(directory, listing, segment.file(), rate);
                }
                newest = archived.equals(OptionalLong.of(segment.line())) ? segment : newest;
            }
        }
        // The directory has all segments after its own full backups; after an older one, the bucket may have a gap.
        List<Full> common = local.fulls().stream()
                .filter(full -> listing.bytes().containsKey(full.file()))
                .toList();
        if (newest != null && !mustLeave(newest.line()) && new Catalog(common, List.of()).hasFullFor(newest)) {
            recordEnd(newest);
        }
    }

    private static long firstRevision(Catalog local) {
        return local.segments().isEmpty()
                ? NO_SEGMENTS
                : local.segments().get(0).after();
    }

    /**
     * The full backups that the bucket is to have. For the leader they include its own newest one, however old, because
     * its segments are of no use without it.
     */
    private Set<Full> wanted(Catalog local, Catalog stored, Retention retention) {
        if (!leading.getAsBoolean()) {
            return retention.fulls(stored);
        }
        Set<Full> wanted = retention.fulls(local.and(stored));
        retention.newestFirst(local.fulls()).stream().limit(1).forEach(wanted::add);
        return wanted;
    }

    /** The size of a file of which the bucket lacks all or a part; otherwise 0. */
    private long lacking(Listing listing, Path file) throws IOException {
        try {
            long bytes = Files.size(file);
            return listing.bytes().getOrDefault(file, 0L) < bucket.storedBytes(bytes) ? bytes : 0;
        } catch (NoSuchFileException e) {
            // The retention of the directory has removed it.
            return 0;
        }
    }

    private boolean upload(BackupDirectory directory, Listing listing, Path file, RateLimit rate) throws IOException {
        long bytes = lacking(listing, file);
        if (bytes > 0) {
            bucket.upload(directory, file, bytes, rate::took);
            metrics.bytes.add(bucket.storedBytes(bytes));
        }
        return bytes > 0;
    }

    private void remove(BackupDirectory directory, Listing listing, List<Path> old) throws IOException {
        Set<Path> other = Stream.concat(
                        listing.other().fulls().stream().map(Full::file),
                        listing.other().segments().stream().map(Segment::file))
                .collect(Collectors.toSet());
        int removed = 0;
        while (removed < old.size() && leading.getAsBoolean()) {
            Path file = old.get(removed++);
            if (other.contains(file)) {
                bucket.delete(directory, file, false);
            }
            if (listing.bytes().containsKey(file)) {
                bucket.delete(directory, file, true);
            }
        }
        if (removed > 0) {
            LOG.atInfo()
                    .setMessage("removed old backups from bucket")
                    .addKeyValue("objects", removed)
                    .addKeyValue("url", bucket.url())
                    .log();
        }
    }

    /** Tells a new leader roughly how far its predecessor got, until it has uploaded something itself. */
    private void estimateProgress(Catalog stored, Retention retention) {
        retention.newestFirst(stored.fulls()).forEach(full -> restorable.advance(full.time(), full.revision()));
        for (Segment segment : stored.segments()) {
            if (segment.member() != member && stored.hasFullFor(segment)) {
                // Names do not show a gap, so they vouch for no revision.
                restorable.advance(Instant.ofEpochMilli(segment.created()), 0);
            }
        }
    }

    private void recordEnd(Segment segment) throws IOException {
        try (SegmentReader reader = SegmentReader.open(segment)) {
            for (Group group = reader.next(); group != null; group = reader.next()) {
                restorable.advance(Instant.ofEpochMilli(group.time()), group.complete());
            }
        }
    }
}
