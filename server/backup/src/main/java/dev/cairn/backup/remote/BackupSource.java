package dev.cairn.backup.remote;

import dev.cairn.backup.archive.ArchiveEnd;
import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Conflict;
import dev.cairn.backup.archive.Coverage;
import dev.cairn.backup.archive.NewestState;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.config.BucketUrl;
import dev.cairn.files.FileFailures;
import dev.cairn.storage.directory.Link;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The backups at the place that an operator names, in a directory or a bucket: all foundings there, those with one
 * cluster ID, or one of them. Messages name files by that place. Confined to one thread.
 */
public final class BackupSource {
    /** Stands for the scratch directory where only names are needed. */
    private static final Path NOWHERE = Path.of("backups");

    /** After a cluster ID, this selects only the directory of earlier releases. No founding has this ID. */
    private static final String NO_FOUNDING = '-' + BackupDirectory.hex(0);

    private final BackupBucket top;
    private final String topPlace;
    private final String place;

    /** The directory in which the files can be read as they are; null if they must be downloaded or decrypted. */
    private final @Nullable Path local;

    /** The directory below the top that was named; null if the top itself was. */
    private final @Nullable String named;

    /**
     * The backups of one founding.
     *
     * @param place the argument that selects them
     * @param files names only, encrypted or not
     */
    public record Founding(String name, String place, Catalog files, Set<Link> links) {
        boolean isUnlabelled() {
            return BackupDirectory.isUnlabelled(name);
        }
    }

    /**
     * The way to a point in time.
     *
     * @param fullBackup where the full backup is
     * @param origin the directory in which the history of the cluster began
     * @param notes sentences for the operator
     */
    public record Found(PointInTime way, String fullBackup, String origin, List<String> notes) {}

    /**
     * How far some clusters have got, by the names of their files.
     *
     * @param newest the date of the newest backup or link; {@link Instant#MIN} if there is none
     */
    public record Reach(long highestRevision, Instant newest) {
        /** A restored cluster writes its link at once, but its first backup may take long or fail. */
        static Reach of(List<Founding> foundings) {
            Catalog files = foundings.stream().map(Founding::files).reduce(Catalog.EMPTY, Catalog::and);
            List<Link> links = foundings.stream()
                    .flatMap(founding -> founding.links().stream())
                    .toList();
            return new Reach(
                    links.stream().mapToLong(Link::revision).reduce(files.highestRevision(), Math::max),
                    links.stream().map(Link::time).reduce(files.newest(), BinaryOperator.maxBy(Instant::compareTo)));
        }
    }

    private BackupSource(BackupBucket top, String topPlace, @Nullable Path local, @Nullable String named) {
        this.top = top;
        this.topPlace = topPlace;
        this.place = named == null ? topPlace : topPlace + '/' + named;
        this.local = local;
        this.named = named;
    }

    public static BackupSource of(BackupBucket bucket) throws IOException {
        boolean one = BackupDirectory.isFounding(bucket.url().name())
                && directories(bucket).isEmpty();
        BackupBucket top = one ? bucket.parent() : bucket;
        return new BackupSource(
                top, top.url().toString(), null, one ? bucket.url().name() : null);
    }

    /** @param encryption the key, if the directory is a download of encrypted objects */
    public static BackupSource of(Path directory, @Nullable Encryption encryption) throws IOException {
        if (!Files.isDirectory(directory) && !isSelector(directory)) {
            throw new ArchiveException(directory + " is not a backup directory");
        }
        Path absolute = Files.isSymbolicLink(directory)
                ? directory.toRealPath()
                : directory.toAbsolutePath().normalize();
        Path parent = absolute.getParent();
        Path top = parent != null && directories(bucketAt(absolute, null)).isEmpty() ? parent : absolute;
        return new BackupSource(
                bucketAt(top, encryption),
                top.toString(),
                encryption == null ? top : null,
                top.equals(absolute) ? null : String.valueOf(absolute.getFileName()));
    }

    /** Whether the path selects backups in its parent, even if no directory has this name. */
    public static boolean isSelector(Path path) {
        String name = String.valueOf(path.getFileName());
        return !Files.exists(path) && BackupDirectory.isUnlabelled(name.replaceFirst(NO_FOUNDING + "$", ""));
    }

    private static BackupBucket bucketAt(Path directory, @Nullable Encryption encryption) {
        return new BackupBucket(
                new DirectoryBucket(directory), new BucketUrl("local", "", null, null, false, null), encryption);
    }

    private static List<String> directories(BackupBucket bucket) throws IOException {
        return bucket.names().stream()
                .filter(name -> name.endsWith("/"))
                .map(name -> name.substring(0, name.length() - 1))
                .filter(BackupDirectory::isFounding)
                .toList();
    }

    private Founding founding(String name) throws IOException {
        BackupBucket.Listing listing = top.list(BackupDirectory.named(NOWHERE, name), 0);
        return new Founding(
                name,
                topPlace + '/' + name + (BackupDirectory.isUnlabelled(name) ? NO_FOUNDING : ""),
                listing.all(),
                listing.links());
    }

    private List<Founding> atTop() throws IOException {
        List<Founding> found = new ArrayList<>();
        for (String name : directories(top)) {
            found.add(founding(name));
        }
        return found;
    }

    /** The directories that the place selects, even those that have only links. */
    private List<Founding> selected() throws IOException {
        List<Founding> found;
        if (named != null && !BackupDirectory.isUnlabelled(named)) {
            found = List.of(founding(named.replaceFirst(NO_FOUNDING + "$", "")));
        } else {
            String cluster = named == null ? "" : named;
            found = atTop().stream()
                    .filter(founding -> founding.name().startsWith(cluster)
                            || founding.links().stream()
                                    .anyMatch(link -> link.directory().startsWith(cluster)))
                    .toList();
        }
        if (found.stream().allMatch(founding -> founding.files().fulls().isEmpty())) {
            throw new ArchiveException(place + " has no full backup");
        }
        return found;
    }

    /** The foundings at the place that have backups; at least one. */
    public List<Founding> foundings() throws IOException {
        return selected().stream().filter(each -> !each.files().isEmpty()).toList();
    }

    /** Only the operator knows which of several clusters has the data that is wanted. */
    private ArchiveException several(Path scratch, WorkProgress progress) throws IOException {
        List<Founding> all = foundings();
        StringBuilder text =
                new StringBuilder(place + " has backups of " + all.size() + " clusters; specify one of them:");
        for (Founding founding : all) {
            Catalog files = founding.files();
            text.append("\n  ").append(founding.place());
            if (!files.fulls().isEmpty()) {
                Full first = files.fulls().get(0);
                NewestState end = new Reading(founding, scratch, progress).end();
                text.append("  from " + first.time() + " to about " + end.time() + ", revisions " + first.revision()
                        + " to at least " + end.revision());
            }
        }
        return new ArchiveException(text.toString());
    }

    /** The reach of all foundings, also beside the selected ones. Any of their clusters may have served clients. */
    public Reach known() throws IOException {
        if (named != null && !BackupDirectory.isFounding(named)) {
            return Reach.of(List.of(founding(named)));
        }
        try {
            return Reach.of(atTop());
        } catch (IOException e) {
            throw new IOException(
                    "cannot find the highest revision in " + topPlace + ": " + FileFailures.text(e)
                            + "; choose it with --first-revision",
                    e);
        }
    }

    /**
     * Finds the way to a point in time, and makes its files readable. See {@link PointInTime#find}.
     *
     * @throws ArchiveException also when the place may have the backups of several histories
     */
    public Found find(Target target, boolean withoutHash, Path scratch, WorkProgress progress) throws IOException {
        return find(target, OptionalLong.empty(), withoutHash, scratch, progress);
    }

    /** @param line the only line to read; if empty, all */
    public Found find(Target target, OptionalLong line, boolean withoutHash, Path scratch, WorkProgress progress)
            throws IOException {
        List<Founding> all = selected();
        Lineage lineage = Lineage.of(all, founding -> new Reading(founding, scratch, progress).end());
        if (lineage == null) {
            throw several(scratch, progress);
        }
        ArchiveException reason = null;
        for (Founding founding : lineage.candidates(target)) {
            PointInTime way;
            try {
                Reading reading = new Reading(founding, scratch, progress);
                Catalog files = reading.usable(target instanceof Target.Latest)
                        .lines(each -> line.isEmpty() || each.equals(line));
                reading.refuseConflicts(files);
                way = PointInTime.find(reading.directory.path(), files, reading, target, withoutHash, progress);
            } catch (ArchiveException e) {
                reason = reason == null ? e : reason;
                continue;
            }
            Founding claimed = lineage.claimedBy(founding);
            if (claimed != null && !new Reading(claimed, scratch, progress).isContinuedBy(way)) {
                throw several(scratch, progress);
            }
            if (target instanceof Target.Latest) {
                refuseIfHidden(all, way);
            }
            List<String> notes = new ArrayList<>(way.notes());
            notes.addAll(notes(all, founding));
            String full =
                    topPlace + '/' + founding.name() + '/' + way.full().file().getFileName();
            return new Found(way, full, lineage.origin(), notes);
        }
        throw new ArchiveException(
                describe(String.valueOf(Objects.requireNonNull(reason).getMessage()), scratch));
    }

    /** The cluster may have gone on in a directory whose full backup is missing. */
    private static void refuseIfHidden(List<Founding> all, PointInTime way) throws ArchiveException {
        long revision = way.revision();
        for (Founding other : all) {
            // A name tells where a segment begins, but not where it ends.
            boolean later = other.files().highestRevision() > revision
                    || other.files().newest().isAfter(way.time());
            if (later && other.files().fulls().isEmpty()) {
                throw new ArchiveException("the newest state cannot be restored: " + other.place()
                        + " reaches at least revision " + other.files().highestRevision()
                        + ", but has no full backup; choose an earlier one with --to-revision=" + revision);
            }
        }
    }

    /** Tells about other directories, in which the cluster has gone on or may have. */
    private List<String> notes(List<Founding> all, Founding chosen) {
        List<String> notes = new ArrayList<>();
        long used = all.stream().filter(each -> !each.files().isEmpty()).count();
        if (used > 1) {
            notes.add("The " + used + " directories in " + place + " continue each other; this point is from "
                    + chosen.place() + ".");
        } else if (named != null && chosen.files().fulls().stream().allMatch(full -> full.index() == 0)) {
            notes.add("An earlier release wrote " + place + ". After an upgrade, backups are written beside it.");
        }
        Reach selected = Reach.of(all);
        try {
            Reach known = named == null ? selected : known();
            if (known.highestRevision() > selected.highestRevision()
                    && known.newest().isAfter(selected.newest())) {
                notes.add(topPlace + " has newer backups of another cluster. If this one was recovered or restored,"
                        + " they may be the ones that you want.");
            }
        } catch (IOException e) {
            notes.add("Cannot look for newer backups in " + topPlace + ".");
        }
        return notes;
    }

    /** Reads the whole archive. The scratch directory holds one segment at a time. */
    public Coverage coverage(Founding founding, Path scratch, WorkProgress progress) throws IOException {
        Reading reading = new Reading(founding, scratch, progress);
        return Coverage.of(reading.usable(true), reading, file -> {
            if (local == null) {
                Files.delete(file);
            }
        });
    }

    /** Replaces the paths of downloads in a message by their origins. */
    public String describe(String message, Path scratch) {
        return local == null ? message.replace(scratch.toString(), topPlace) : message;
    }

    /** The files of one founding, which are downloaded on demand. */
    private final class Reading implements PointInTime.Fetcher {
        private final Founding founding;
        private final BackupDirectory directory;
        private final BackupBucket.Listing listing;
        private final WorkProgress progress;
        private final Map<Path, String> damaged = new HashMap<>();
        private long done;

        Reading(Founding founding, Path scratch, WorkProgress progress) throws IOException {
            this.founding = founding;
            this.directory = BackupDirectory.named(local == null ? scratch : local, founding.name());
            this.listing = top.list(directory, 0);
            this.progress = progress;
            if (local == null) {
                directory.prepare();
            }
        }

        /** The files that can be read with the key, or without one. */
        Catalog usable(boolean toNewest) throws ArchiveException {
            Catalog usable = listing.usable();
            Catalog other = listing.other();
            int order = Long.compare(other.highestRevision(), usable.highestRevision());
            boolean newer = order > 0 || (order == 0 && other.newest().isAfter(usable.newest()));
            if (usable.fulls().isEmpty() ? !other.fulls().isEmpty() : newer && toNewest) {
                throw top.wrongForm("the newest backups in " + founding.place() + " are");
            }
            return usable;
        }

        /** A conflict ends when one of its lines has been removed. */
        void refuseConflicts(Catalog files) throws ArchiveException {
            for (Conflict conflict : listing.conflicts()) {
                List<String> choices = new ArrayList<>();
                for (long line : List.of(conflict.line(), conflict.other())) {
                    Catalog own = files.lines(OptionalLong.of(line)::equals);
                    if (!own.fulls().isEmpty()) {
                        choices.add("\n  --line=" + BackupDirectory.hex(line) + "  from "
                                + own.fulls().get(0).time() + " to about " + own.newest() + ", revisions "
                                + own.lowestRevision() + " to at least " + own.highestRevision());
                    }
                }
                if (choices.size() == 2) {
                    throw new ArchiveException(founding.place() + " has backups of a cluster and of its copy;"
                            + " specify one of them:" + String.join("", choices));
                }
            }
        }

        NewestState end() throws IOException {
            NewestState byName = NewestState.named(founding.files());
            if (listing.usable().fulls().isEmpty()) {
                return byName;
            }
            NewestState read = NewestState.find(listing.usable(), this);
            return read.revision() < byName.revision() && read.time().isBefore(byName.time()) ? byName : read;
        }

        /** Whether a point agrees with the last rows of this archive, as far as it has their revisions. */
        boolean isContinuedBy(PointInTime way) throws IOException {
            long end = Math.min(way.revision(), end().revision());
            Segment last = null;
            for (Segment segment : listing.usable().segments()) {
                last = segment.after() < end ? segment : last;
            }
            if (last == null) {
                return true;
            }
            try {
                fetch(last.file());
            } catch (ArchiveException damage) {
                return true;
            }
            try (DatabaseFile full = DatabaseFile.open(way.full().file(), true, progress)) {
                return ArchiveEnd.of(last).isContinuedBy(way.from(full));
            }
        }

        @Override
        public void fetch(Path file) throws IOException {
            String known = damaged.get(file);
            if (known != null) {
                throw new ArchiveException(known);
            }
            if (local != null || Files.exists(file)) {
                return;
            }
            long all = listing.bytes().getOrDefault(file, 0L);
            done = 0;
            try {
                top.download(directory.relative(file), file, bytes -> {
                    done += bytes;
                    progress.at("downloading", done, all);
                });
            } catch (ArchiveException e) {
                damaged.put(file, String.valueOf(e.getMessage()));
                Files.deleteIfExists(file);
                throw e;
            }
        }
    }
}
