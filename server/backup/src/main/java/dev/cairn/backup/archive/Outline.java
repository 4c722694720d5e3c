package dev.cairn.backup.archive;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.BackupDirectory.Writer;
import dev.cairn.backup.archive.Extremes.Item;
import dev.cairn.backup.archive.Omissions.FullRun;
import dev.cairn.backup.archive.Omissions.SegmentRun;
import dev.cairn.storage.directory.BackupLink;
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
 * Collects the names in the directory of a bootstrap, in memory that does not depend on their number. Confined to one
 * thread at a time.
 *
 * <pre>
 * oldest files           runs                                    newest files
 * | | | | | |   |-----------------|  |------|   gap   |------|   | | | | | | | |
 * for retention    writer A          writer B         writer B   for uploads and most restores
 * </pre>
 *
 * <p>The oldest and the newest files are kept one by one. Those in between are folded into runs, of which only the
 * first and the last file remain. That is all that {@link History} needs to find branches, and {@link Catalog} to find
 * gaps. So memory grows only with the elections and gaps in the retained history.
 */
public final class Outline {
    /** How many of the newest files are kept one by one. A third as many of the oldest ones are kept too. */
    public record Limits(int fulls, int segments) {
        /** With the default flags, a destination has 7 full backups and 2,520 segments, so nothing is folded. */
        public static final Limits DEFAULT = new Limits(300, 3000);
    }

    /** Only files of one writer and one form share a run. */
    private record Series(Writer writer, boolean usable) {}

    private final BackupDirectory directory;
    private final Limits limits;
    private final boolean sorted;
    private final @Nullable Branch own;
    private final Extremes<Full> fulls;
    private final Extremes<Segment> segments;
    private final Map<Series, FullRun> fullRuns = new HashMap<>();

    /** The runs of each series, by the revision after which they begin. */
    private final Map<Series, NavigableMap<Long, SegmentRun>> segmentRuns = new HashMap<>();

    private final Set<Marker> markers = new HashSet<>();
    private final Set<BackupLink> links = new HashSet<>();
    private @Nullable Full unread;

    /** While the newest files are listed again: the outline that knows the older ones. */
    private @Nullable Outline previous;

    /**
     * @param sorted whether names are added in their order. Only then does a gap end a run, because in a random order
     *     most names would seem to follow a gap.
     * @param own only files of this branch count as the oldest, because no others expire; null for all files
     */
    public Outline(BackupDirectory directory, Limits limits, boolean sorted, @Nullable Branch own) {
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

    public BackupDirectory directory() {
        return directory;
    }

    /**
     * Adds a file, unless its name is not one of ours.
     *
     * @param level the directory of the full backups, or that of the segments
     */
    public void add(Path level, String name, boolean usable, long bytes) {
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
        } else if (unread == null || !segment.precedes(unread)) {
            add(new Item<>(segment, usable, bytes), segments, previous == null ? null : previous.segments);
        }
    }

    private static <T> void add(Item<T> item, Extremes<T> to, @Nullable Extremes<T> known) {
        if (known == null || !known.isOld(item)) {
            to.add(item);
        }
    }

    /** Adds a file that this member has just written. */
    public void add(Path file, long bytes) {
        add(Objects.requireNonNull(file.getParent()), String.valueOf(file.getFileName()), true, bytes);
    }

    /** Forgets a file that is not part of a run. */
    public void remove(Path file, boolean usable) {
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
    public void skipSegmentsBefore(Full full) {
        unread = full;
    }

    /**
     * Returns a copy without the newest files, markers and links, which are then listed into it again. It ignores older
     * files until {@link #endRefresh}. This outline stays as it is, in case the listing fails.
     */
    public Outline beginRefresh() {
        Outline copy = new Outline(directory, limits, sorted, own);
        copy.fulls.inherit(fulls);
        copy.segments.inherit(segments);
        copy.fullRuns.putAll(fullRuns);
        segmentRuns.forEach((series, runs) -> copy.segmentRuns.put(series, new TreeMap<>(runs)));
        copy.unread = unread;
        copy.previous = this;
        return copy;
    }

    /** Returns false if recent files have vanished, so that the older ones, which were not listed, are in doubt too. */
    public boolean endRefresh() {
        Outline before = Objects.requireNonNull(previous);
        previous = null;
        return !before.hasOldFiles() || !(fulls.lacksAnyOf(before.fulls) || segments.lacksAnyOf(before.segments));
    }

    /** Whether there are files that a refresh does not list. */
    public boolean hasOldFiles() {
        return unread != null || fulls.floor() != null || segments.floor() != null;
    }

    /** Whether retention needs a new listing of all names: there was none, or its oldest files are nearly used up. */
    public boolean needsFullListing() {
        return unread != null || fulls.isDepleted() || segments.isDepleted();
    }

    /** Where a sorted listing that has reached this name goes on. It skips names that {@link #add} would ignore. */
    public String resumeAfter(Path level, String name) {
        if (level.equals(directory.path())) {
            return previous == null || previous.fulls.floor() == null
                    ? name
                    : later(name, previous.beforeNewestFulls());
        }
        Segment floor = previous == null ? null : previous.segments.floor();
        if (floor != null) {
            return skipTo(floor.after(), floor.created(), name);
        }
        return unread == null ? name : skipTo(unread.revision(), unread.begunMillis(), name);
    }

    private String beforeNewestFulls() {
        return fulls.newest()
                .map(full -> String.valueOf(full.file().getFileName()).replace(".db", ""))
                .min(Comparator.naturalOrder())
                .orElse("");
    }

    private String skipTo(long after, long created, String name) {
        // All segments of an idle cluster begin at one revision. They sort by their writer, and only then by their
        // time.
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

    public BucketListing listing() {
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
        Set<Path> other = new HashSet<>();
        BiConsumer<Path, Item<?>> classify = (file, item) -> {
            if (item.usable()) {
                bytes.put(file, item.bytes());
            } else {
                other.add(file);
            }
        };
        listedFulls.forEach(item -> classify.accept(item.file().file(), item));
        listedSegments.forEach(item -> classify.accept(item.file().file(), item));
        Catalog files = new Catalog(
                listedFulls.stream().map(Item::file).toList(),
                listedSegments.stream().map(Item::file).toList());
        Omissions omitted = new Omissions(runs, List.copyOf(fullRuns.values()), unread);
        return new BucketListing(new Inventory(directory, files, markers, links, omitted), bytes, other);
    }
}
