package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.BackupDirectory.Writer;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.destination.Extremes.Item;
import dev.cairn.backup.destination.FoldedFiles.FullRun;
import dev.cairn.backup.destination.FoldedFiles.SegmentRun;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.storage.directory.BackupLink;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds an {@link Inventory} from names, in memory that does not depend on their number. Confined to one thread at a
 * time.
 *
 * <pre>
 * oldest files           runs                                    newest files
 * | | | | | |   |-----------------|  |------|   gap   |------|   | | | | | | | |
 * for retention    writer A          writer B         writer B   for uploads and most restores
 * </pre>
 *
 * <p>The oldest and the newest files are kept one by one. Those in between are folded into runs, of which only the
 * first and the last file remain. That is all that {@link Branches} needs to find branches, and {@link Catalog} to find
 * gaps. So memory grows only with the elections and gaps in the retained history.
 */
final class InventoryBuilder {
    /** Files share a run only if they have the same writer, and are all encrypted or all unencrypted. */
    private record Series(Writer writer, boolean usable) {}

    private final BackupDirectory directory;
    private final ListingLimits limits;
    private final boolean sorted;
    private final @Nullable Branch own;
    private final Extremes<Full> fulls;
    private final Extremes<Segment> segments;
    private final Map<Series, FullRun> fullRuns = new HashMap<>();

    /** The runs of each series, by the revision after which they begin. */
    private final Map<Series, NavigableMap<Long, SegmentRun>> segmentRuns = new HashMap<>();

    private final Set<Marker> markers = new HashSet<>();
    private final Set<BackupLink> links = new HashSet<>();

    /** The segments that precede this full backup are skipped; null if none are. */
    private @Nullable Full skippedBefore;

    /** While the newest files are listed again: the builder that knows the older ones. */
    private @Nullable InventoryBuilder previous;

    /**
     * @param sorted whether names are added in their order. Only then does a gap end a run, because in a random order
     *     most names would seem to follow a gap.
     * @param own only files of this branch count as the oldest, because no others expire; null for all files
     */
    InventoryBuilder(BackupDirectory directory, ListingLimits limits, boolean sorted, @Nullable Branch own) {
        this.directory = directory;
        this.limits = limits;
        this.sorted = sorted;
        this.own = own;
        fulls = new Extremes<>(
                Catalog.FULL_ORDER, limits.fulls(), full -> isOwn(full.timeline(), full.position()), this::foldFull);
        segments = new Extremes<>(
                Catalog.SEGMENT_ORDER,
                limits.segments(),
                segment -> isOwn(segment.timeline(), namedEnd(segment)),
                this::foldSegment);
    }

    private boolean isOwn(long timeline, Position position) {
        return own == null || own.includes(directory, timeline, position);
    }

    private static Position namedEnd(Segment segment) {
        Position end = segment.end();
        return end == null ? new Position(0, segment.after()) : end;
    }

    BackupDirectory directory() {
        return directory;
    }

    /**
     * Adds a file, unless its name is not that of a backup, a marker or a link.
     *
     * @param level the directory of the full backups, or that of the segments
     */
    void add(Path level, String name, boolean usable, long bytes) {
        if (level.equals(directory.path())) {
            Full full = directory.fullNamed(name);
            if (full != null) {
                add(new Item<>(full, usable, bytes), fulls, previous == null ? null : previous.fulls);
            }
            return;
        }
        Segment segment = directory.segmentNamed(name);
        if (segment == null) {
            Optional.ofNullable(Marker.parse(name)).ifPresent(markers::add);
            Optional.ofNullable(BackupLink.parse(name)).ifPresent(links::add);
        } else if (skippedBefore == null || !segment.precedes(skippedBefore)) {
            add(new Item<>(segment, usable, bytes), segments, previous == null ? null : previous.segments);
        }
    }

    private static <T> void add(Item<T> item, Extremes<T> to, @Nullable Extremes<T> known) {
        if (known == null || !known.isOld(item)) {
            to.add(item);
        }
    }

    /** Adds a file that this member has just written. */
    void add(Path file, long bytes) {
        add(Objects.requireNonNull(file.getParent()), String.valueOf(file.getFileName()), true, bytes);
    }

    /** Forgets a file that is not part of a run. */
    void remove(Path file, boolean usable) {
        String name = String.valueOf(file.getFileName());
        Optional.ofNullable(directory.fullNamed(name)).ifPresent(full -> fulls.remove(full, usable));
        Optional.ofNullable(directory.segmentNamed(name)).ifPresent(segment -> segments.remove(segment, usable));
    }

    private void foldFull(Item<Full> item) {
        Full full = item.file();
        fullRuns.merge(
                new Series(new Writer(full.line().orElse(0), full.timeline(), 0), item.usable()),
                new FullRun(full, full, 1, item.usable()),
                (run, added) -> new FullRun(
                        BinaryOperator.minBy(Catalog.FULL_ORDER).apply(run.first(), full),
                        BinaryOperator.maxBy(Catalog.FULL_ORDER).apply(run.last(), full),
                        run.count() + 1,
                        run.usable()));
    }

    private void foldSegment(Item<Segment> item) {
        Segment segment = item.file();
        NavigableMap<Long, SegmentRun> runs =
                segmentRuns.computeIfAbsent(new Series(segment.writer(), item.usable()), series -> new TreeMap<>());
        boolean showsGaps = sorted && segment.end() != null;
        SegmentRun run = new SegmentRun(segment, segment, namedEnd(segment).revision(), item.usable());
        while (true) {
            Map.Entry<Long, SegmentRun> below = showsGaps ? runs.floorEntry(run.reach()) : runs.lastEntry();
            if (below == null
                    || (showsGaps && below.getValue().reach() < run.first().after())) {
                break;
            }
            runs.remove(below.getKey());
            SegmentRun touching = below.getValue();
            run = new SegmentRun(
                    BinaryOperator.minBy(Catalog.SEGMENT_ORDER).apply(run.first(), touching.first()),
                    BinaryOperator.maxBy(Catalog.SEGMENT_ORDER).apply(run.last(), touching.last()),
                    Math.max(run.reach(), touching.reach()),
                    run.usable());
        }
        runs.put(run.first().after(), run);
    }

    /** Leaves out the segments that precede this full backup. Call it before any segment is added. */
    void skipSegmentsBefore(Full full) {
        skippedBefore = full;
    }

    /**
     * Returns a copy without the newest files, markers and links, which are then listed into it again. It ignores older
     * files until {@link #endRefresh}. This builder stays as it is, in case the listing fails.
     */
    InventoryBuilder beginRefresh() {
        InventoryBuilder copy = new InventoryBuilder(directory, limits, sorted, own);
        copy.fulls.inherit(fulls);
        copy.segments.inherit(segments);
        copy.fullRuns.putAll(fullRuns);
        segmentRuns.forEach((series, runs) -> copy.segmentRuns.put(series, new TreeMap<>(runs)));
        copy.skippedBefore = skippedBefore;
        copy.previous = this;
        return copy;
    }

    /** Returns false if recent files have vanished, so that the older ones, which were not listed, are in doubt too. */
    boolean endRefresh() {
        InventoryBuilder before = Objects.requireNonNull(previous);
        previous = null;
        return !before.hasOldFiles() || !(fulls.lacksAnyOf(before.fulls) || segments.lacksAnyOf(before.segments));
    }

    /** Whether there are files that a refresh does not list. */
    boolean hasOldFiles() {
        return skippedBefore != null || fulls.floor() != null || segments.floor() != null;
    }

    /** Whether retention needs a new scan of all names: there was none, or its oldest files are nearly used up. */
    boolean needsScan() {
        return skippedBefore != null || fulls.isDepleted() || segments.isDepleted();
    }

    /** Adds all objects of the directory. */
    void read(BackupBucket bucket) throws IOException {
        readLevel(bucket, directory.path(), "");
        readLevel(bucket, directory.archive(), "");
    }

    /** Adds the objects of one level whose names sort after this one. */
    void readLevel(BackupBucket bucket, Path level, String after) throws IOException {
        String next = after;
        while (next != null) {
            next = readPage(bucket, level, next);
        }
    }

    /** Adds one page of objects. Returns the name after which the next page begins; null at the end. */
    @Nullable
    String readPage(BackupBucket bucket, Path level, String after) throws IOException {
        return bucket.page(
                directory.relative(level) + '/',
                resumeAfter(level, after),
                (name, usable, bytes) -> add(level, name, usable, bytes));
    }

    /** Where a sorted listing that has reached this name continues. It skips names that {@link #add} would ignore. */
    private String resumeAfter(Path level, String name) {
        if (level.equals(directory.path())) {
            return previous == null || previous.fulls.floor() == null
                    ? name
                    : later(name, previous.beforeNewestFulls());
        }
        Segment floor = previous == null ? null : previous.segments.floor();
        if (floor != null) {
            return skipTo(floor.after(), floor.created(), name);
        }
        return skippedBefore == null ? name : skipTo(skippedBefore.revision(), skippedBefore.begunMillis(), name);
    }

    private String beforeNewestFulls() {
        return fulls.newest()
                .map(full -> String.valueOf(full.file().getFileName()).replace(".db", ""))
                .min(Comparator.naturalOrder())
                .orElse("");
    }

    private String skipTo(long after, long created, String name) {
        // All segments of an idle cluster begin at one revision. They sort by writer, and only then by time.
        Segment reached = directory.segmentNamed(name.replaceFirst("\\.log.*", ".log"));
        return later(
                name,
                reached != null && reached.after() == after
                        ? reached.nameAt(created)
                        : BackupDirectory.segmentPrefix(after));
    }

    private static String later(String one, String other) {
        return one.compareTo(other) > 0 ? one : other;
    }

    Inventory build() {
        List<SegmentRun> runs = segmentRuns.values().stream()
                .flatMap(each -> each.values().stream())
                .toList();
        List<Item<Full>> listedFulls = Stream.concat(
                        fulls.kept(),
                        fullRuns.values().stream()
                                .flatMap(run -> Stream.of(run.first(), run.last())
                                        .map(full -> new Item<>(full, run.usable(), 0))))
                .toList();
        List<Item<Segment>> listedSegments = Stream.concat(
                        segments.kept(),
                        runs.stream()
                                .flatMap(run ->
                                        run.bounds().stream().map(segment -> new Item<>(segment, run.usable(), 0))))
                .toList();
        Map<Path, Long> bytes = new HashMap<>();
        Set<Path> unusable = new HashSet<>();
        BiConsumer<Path, Item<?>> classify = (file, item) -> {
            if (item.usable()) {
                bytes.put(file, item.bytes());
            } else {
                unusable.add(file);
            }
        };
        listedFulls.forEach(item -> classify.accept(item.file().file(), item));
        listedSegments.forEach(item -> classify.accept(item.file().file(), item));
        Catalog files = new Catalog(
                listedFulls.stream().map(Item::file).toList(),
                listedSegments.stream().map(Item::file).toList());
        FoldedFiles folded = new FoldedFiles(runs, List.copyOf(fullRuns.values()), skippedBefore);
        return new Inventory(directory, files, markers, links, bytes, unusable, folded);
    }
}
