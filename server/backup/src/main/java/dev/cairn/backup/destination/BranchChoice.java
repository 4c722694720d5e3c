package dev.cairn.backup.destination;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource.Found;
import dev.cairn.storage.directory.BackupLink;
import dev.cairn.storage.snapshot.CompactedHistory;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The branches that a {@link BackupSource} had when it was opened. If the requested point could be on more than one
 * branch, this class does not choose: it lists the branches, and the operator names one. Confined to one thread.
 */
public final class BranchChoice {
    private static final Duration CLOCK_SKEW = Duration.ofSeconds(5);

    private final BackupSource source;
    private final Downloads downloads;
    private final Path root;
    private final WorkProgress progress;
    private final Branches history;
    private final LegacyChecks legacy;
    private final List<Branch> branches;

    /** @param root the directory below which the files are read */
    BranchChoice(BackupSource source, Downloads downloads, Path root, WorkProgress progress) throws IOException {
        this.source = source;
        this.downloads = downloads;
        this.root = root;
        this.progress = progress;
        this.history = new Branches(downloads.directories(), new SegmentEnds());
        this.legacy = new LegacyChecks(history, downloads, progress, source::placeOf);
        this.branches = history.branches().stream()
                .sorted(Comparator.comparing(branch -> branch.files().newest()))
                .toList();
    }

    /** All branches, the one with the newest file last. */
    public List<Branch> branches() {
        return branches;
    }

    /** The command-line argument that selects the directory which the branch's cluster used last. */
    public String placeOf(Branch branch) {
        return source.placeOf(branch.directory());
    }

    /** Reads the archive of a branch, and returns the revisions that it can restore. */
    public Coverage coverage(Branch branch) throws IOException {
        return Coverage.of(downloads.usable(branch.files(), true, placeOf(branch)), downloads);
    }

    /**
     * Passes on what a branch has archived after a revision, or from somewhat before a time, and returns the last
     * revision that it has reached.
     */
    public long readArchive(Branch branch, Target start, ArchiveVisitor visitor) throws IOException {
        return new ArchiveWalk(downloads, visitor).run(downloads.usable(branch.files(), true, placeOf(branch)), start);
    }

    /** Replaces the paths of downloaded files in a message with the places that they were downloaded from. */
    public String describe(String message) {
        return message.replace(root.toString(), source.topPlace());
    }

    /**
     * The branch that ends with this timeline. If there is none, returns the only branch that contains a timeline or a
     * line with this ID.
     */
    public Branch branchOf(long id) throws IOException {
        for (Branch branch : branches) {
            if (branch.id() == id) {
                return branch;
            }
        }
        List<Branch> containing = branches.stream()
                .filter(branch -> branch.contains(id) || !branch.line(id).isEmpty())
                .toList();
        if (containing.size() != 1) {
            throw new ArchiveException(
                    source.place() + " has no branch " + BackupDirectory.hex(id) + "; it has:" + list(branches));
        }
        return containing.getFirst();
    }

    /** Whether a file or a marker names this timeline. */
    public boolean knows(long timeline) {
        return branches.stream().anyMatch(branch -> branch.contains(timeline));
    }

    /**
     * The branches that began before the given branch and were still written after it had begun. A branch begins with
     * the first full backup in its last directory. A real restore stops the old cluster first, so if there is such a
     * branch, the given one is probably a restore drill or a clone.
     */
    public List<Branch> olderBranchesStillWritten(Branch branch) throws IOException {
        Instant begun = beginning(branch);
        List<Branch> older = new ArrayList<>();
        for (Branch other : branches) {
            Instant last = other.files().newest();
            for (Segment segment :
                    other.files().timelines(timeline -> timeline == other.id()).lastSegments()) {
                last = Collections.max(List.of(last, new SegmentEnds().timeOf(segment)));
            }
            if (!other.abandoned()
                    && beginning(other).isBefore(begun)
                    && Duration.between(begun, last).compareTo(CLOCK_SKEW) > 0) {
                older.add(other);
            }
        }
        return older;
    }

    /** The time of the oldest full backup in the last directory of a branch; {@link Instant#MAX} if there is none. */
    private Instant beginning(Branch branch) {
        return branch.files().fulls().stream()
                .filter(full -> directoryOf(full).directory().name().equals(branch.directory()))
                .map(Full::time)
                .min(Comparator.naturalOrder())
                .orElse(Instant.MAX);
    }

    /** The command-line arguments for all directories that a branch needs, beginning with the one that it used last. */
    public List<String> placesOf(Branch branch) {
        Stream<String> used = downloads.directories().stream()
                .map(Inventory::directory)
                .filter(directory -> !branch.files()
                        .among(file -> file.startsWith(directory.path()))
                        .isEmpty())
                .map(BackupDirectory::name);
        return Stream.concat(Stream.of(branch.directory()), used)
                .distinct()
                .map(source::placeOf)
                .toList();
    }

    /** Marks all other branches as abandoned, so that restores and retention follow this one. Deletes no backup. */
    public void choose(Branch chosen) throws IOException {
        for (Inventory inventory : downloads.directories()) {
            BackupDirectory directory = inventory.directory();
            Marker reversed = new Marker.Abandoned(chosen.id());
            if (inventory.markers().contains(reversed)) {
                downloads.bucket().unmark(directory, reversed.name());
            }
            for (Branch other : branches) {
                boolean here = other.directory().equals(directory.name()) || inventory.mentions(Set.of(other.id()));
                if (other.id() != chosen.id() && here) {
                    downloads.bucket().mark(directory, new Marker.Abandoned(other.id()).name());
                }
            }
        }
    }

    /**
     * Marks one branch as abandoned. No file is deleted because of that, and if its cluster runs, it removes the
     * marker.
     */
    public void abandon(Branch branch) throws IOException {
        downloads
                .bucket()
                .mark(BackupDirectory.named(root, branch.directory()), new Marker.Abandoned(branch.id()).name());
    }

    /** The branches that are not abandoned, the one with the newest file last. */
    public List<Branch> live() {
        return branches.stream().filter(branch -> !branch.abandoned()).toList();
    }

    /**
     * Finds the files that restore a point in time, and makes them readable. See {@link PointInTime#find}.
     *
     * @param id the branch that the operator has named, or a line of legacy files
     * @throws ArchiveException when the point cannot be restored, or when several branches may have it
     */
    public Found find(Target target, OptionalLong id, boolean withoutHash) throws IOException {
        if (id.isPresent()) {
            Branch branch = branchOf(id.getAsLong());
            Catalog line = branch.line(id.getAsLong());
            return find(branch, line.isEmpty() ? branch.files() : line, target, withoutHash);
        }
        List<Branch> abandoned = branches.stream().filter(Branch::abandoned).toList();
        // All are abandoned between a restore and the first backup of its cluster.
        List<Branch> live = abandoned.size() == branches.size() ? List.of(branches.getLast()) : live();
        if (live.size() > 1) {
            return findBeforeFork(live, target, withoutHash);
        }
        try {
            return refuseIfMixed(find(live.getFirst(), live.getFirst().files(), target, withoutHash));
        } catch (ArchiveException e) {
            if (live.size() == branches.size() || target instanceof Target.Latest) {
                throw e;
            }
            throw new ArchiveException(e.getMessage() + "\nAn abandoned branch may have this point:" + list(abandoned));
        }
    }

    /**
     * Finds a point that lies before the fork of these branches, and refuses any other. The branches agree on the
     * revisions before their fork, so the operator need not choose one.
     */
    private Found findBeforeFork(List<Branch> live, Target target, boolean withoutHash) throws IOException {
        long fork = Branch.forkRevision(live);
        if (fork > 0
                && (target instanceof Target.AtRevision at ? at.revision() < fork : target instanceof Target.AtTime)) {
            try {
                Found found = find(live.getFirst(), live.getFirst().files(), target, withoutHash);
                if (found.point().revision() < fork) {
                    return refuseIfMixed(found);
                }
            } catch (ArchiveException e) {
                // Another branch may have the point, which the list below shows.
            }
        }
        throw new ArchiveException(source.place() + " has backups of " + live.size() + " clusters; specify one of them"
                + " with --branch, or for good with 'etcdutl backup choose':" + list(live));
    }

    private Found refuseIfMixed(Found found) throws ArchiveException {
        if (found.point().timelines().stream().anyMatch(history::isMixed)) {
            throw new ArchiveException("two copies of a running member have written to " + placeOf(found.branch())
                    + ", so revision " + found.point().revision() + " may be that of either; accept that with --branch="
                    + BackupDirectory.hex(found.branch().id()) + ", or restore an earlier point");
        }
        return found;
    }

    private Found find(Branch branch, Catalog wanted, Target target, boolean withoutHash) throws IOException {
        Catalog files = downloads.usable(wanted, target instanceof Target.Latest, placeOf(branch));
        legacy.refuseLineConflicts(branch, files);
        PointInTime point;
        try {
            point = downloads.find(root.resolve(branch.directory()), files, target, withoutHash);
        } catch (ArchiveException e) {
            throw new ArchiveException(describe(String.valueOf(e.getMessage())));
        }
        if (target instanceof Target.Latest) {
            refuseIfHidden(branch, files, point);
        }
        Inventory home = directoryOf(point.full());
        legacy.refuseIfTwin(source.place(), downloads.directories(), home, files, point);
        List<String> notes = new ArrayList<>(point.notes());
        notes.addAll(source.notesOnOthers(downloads.directories()));
        String origin = home.links().stream()
                .filter(BackupLink::isToPredecessor)
                .map(BackupLink::directory)
                .min(Comparator.naturalOrder())
                .orElse(home.directory().name());
        return new Found(point, branch, describe(point.full().file().toString()), origin, notes);
    }

    private Inventory directoryOf(Full full) {
        return downloads.directories().stream()
                .filter(inventory ->
                        inventory.directory().path().equals(full.file().getParent()))
                .findAny()
                .orElseThrow();
    }

    /**
     * Refuses the result if a segment begins after its revision. The cluster then continued after a gap or in another
     * directory, but has no full backup from which that newer state could be restored.
     */
    private void refuseIfHidden(Branch branch, Catalog files, PointInTime point) throws ArchiveException {
        BackupDirectory home = directoryOf(point.full()).directory();
        for (Segment segment : files.segments()) {
            if (segment.after() > point.revision() && !LegacyChecks.mayBeUnused(segment, home)) {
                throw new ArchiveException("the newest state cannot be restored: " + placeOf(branch)
                        + " reaches at least revision " + files.highestRevision()
                        + ", but has no full backup for it; choose an earlier one with --to-revision="
                        + point.revision());
            }
        }
    }

    /** A line for each branch, which begins with the flag that selects it. */
    public String list(List<Branch> listed) throws IOException {
        StringBuilder text = new StringBuilder();
        for (Branch branch : listed) {
            text.append("\n  --branch=" + BackupDirectory.hex(branch.id()) + "  " + summary(branch) + "\n      in "
                    + placeOf(branch));
        }
        return text.toString();
    }

    /** The times, revisions and keys of a branch. Reads its newest full backup and the archive after it. */
    public String summary(Branch branch) throws IOException {
        Catalog files = branch.files();
        if (files.fulls().isEmpty()) {
            return "no full backup";
        }
        Full first = files.fulls().getFirst();
        String start = "from revision " + first.revision() + " at " + first.time();
        try {
            Catalog usable = downloads.usable(files, true, placeOf(branch));
            // With Instant.MIN as the current time, every backup seems to come from a wrong clock. That switches off
            // the check for a store that went back, which a summary does not need.
            Target latest = new Target.Latest(Instant.MIN);
            PointInTime point = downloads.find(root, usable, latest, false);
            try (DatabaseFile full = DatabaseFile.open(point.full().file(), true, progress)) {
                long keys = new CompactedHistory(point.from(full)).keys();
                return start + " to " + point.revision() + " at " + point.time() + ", with " + keys
                        + (keys == 1 ? " key" : " keys");
            }
        } catch (ArchiveException e) {
            return start + " to at least " + files.highestRevision() + " at about " + files.newest()
                    + "; its newest state cannot be read";
        } finally {
            downloads.release();
        }
    }
}
