package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.storage.directory.BackupLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A directory or a bucket as a member has just listed it, divided into the member's branch and the others. Immutable;
 * a change of the stored files shows in the next listing.
 *
 * <p>Its catalogs show the branch and the reach of the archive, but do not name each old file. So whatever depends on
 * single files is decided elsewhere: by {@link #missingFulls} and {@link SegmentDiff} for uploads, and by
 * {@link Deletion} for retention.
 */
public final class Destination {
    final DestinationIndex index;
    final Inventory inventory;
    final Branches history;

    /** The branch that leads to the state of the member. */
    final Branch own;

    /** The other branches, except those that were abandoned in favour of this one. */
    private final List<Branch> others;

    /** The markers of the timelines that the member remembers, oldest first. */
    private final List<Marker.Edge> edges;

    /** @param timeline the last timeline of the member */
    Destination(DestinationIndex index, Inventory inventory, long timeline) throws IOException {
        this.index = index;
        this.inventory = inventory;
        edges = index.host.edgesTo().apply(timeline);
        history = new Branches(List.of(inventory.with(edges)), index.host.ends());
        own = history.branch(timeline);
        others = history.branches().stream()
                .filter(branch -> branch.id() != timeline && (own.abandoned() || !branch.abandoned()))
                .toList();
    }

    public BackupDirectory directory() {
        return inventory.directory();
    }

    /** The last timeline of the member, which names its branch. */
    public long timeline() {
        return own.id();
    }

    /** The files of the member's branch that name their timelines. Writers continue only these. */
    public Catalog files() {
        return own.files().withoutLegacy();
    }

    /** Also the files of earlier releases, which uploads and retention cover too. */
    public Catalog allFiles() {
        return own.files();
    }

    /** The files of the member's branch that a restore with the member's key, or without one, can read. */
    public Catalog usableFiles() {
        return own.files().among(inventory.bytes()::containsKey);
    }

    /** Whether any backup is encrypted although the member has no key, or unencrypted although it has one. */
    public boolean hasUnusableFiles() {
        return !inventory.unusable().isEmpty();
    }

    /** Returns those of these local full backups that this destination lacks. */
    public List<Full> missingFulls(List<Full> local) throws IOException {
        List<Full> missing = new ArrayList<>();
        for (Full full : local) {
            if (!inventory.folded().includes(full) && lacks(full.file(), full.file())) {
                missing.add(full);
            }
        }
        return missing;
    }

    /** Whether the object of a local file is missing or too short. The caller rules out that it is folded. */
    boolean lacks(Path file, Path object) throws IOException {
        try {
            return inventory.bytes().getOrDefault(object, 0L) < index.storedBytes(Files.size(file));
        } catch (NoSuchFileException e) {
            // The retention of the directory has removed the file.
            return false;
        }
    }

    /** Returns those of these full backups that retention would need if they were added, oldest first. */
    public List<Full> neededAmong(List<Full> added, Retention retention) {
        List<Full> all = allFiles().and(new Catalog(added, List.of())).fulls();
        return retention.needed(all, inventory.folded()).stream()
                .filter(added::contains)
                .toList();
    }

    /** Whether this listing shows anything to delete. It is a cheap test before {@link #beginDeletion}. */
    public boolean hasExpiredFiles(Retention retention) throws IOException {
        return Deletion.of(this, retention).filter(Deletion::hasWork).isPresent();
    }

    /** Returns the only means to delete backups; empty unless deleting is safe now. It may list the files again. */
    public Optional<Deletion> beginDeletion(Retention retention) throws IOException {
        Optional<Destination> recent = index.listForDeletion(this);
        return recent.isEmpty() ? Optional.empty() : Deletion.of(recent.get(), retention);
    }

    /** Describes the fork, if the destination also has another cluster's backups. */
    public Optional<String> fork() {
        String self = BackupDirectory.hex(own.id());
        if (history.isMixed(own.id())) {
            return Optional.of("a copy of this running member also writes branch " + self
                    + "; stop the copy, and restart this member");
        }
        if (own.abandoned()) {
            return Optional.of("this cluster writes branch " + self + ", but another one was chosen");
        }
        return others.isEmpty()
                ? Optional.empty()
                : Optional.of("this cluster writes branch " + self + ", but there is also "
                        + others.stream()
                                .limit(3)
                                .map(other -> BackupDirectory.hex(other.id()))
                                .collect(Collectors.joining(", ")));
    }

    /** Whether two copies of one running process have written files of this timeline. */
    public boolean isMixed(long timeline) {
        return history.isMixed(timeline);
    }

    /** Whether the operator has chosen another branch than the member's. */
    public boolean isAbandoned() {
        return own.abandoned();
    }

    /** Whether the files of the member's timeline go beyond this position, and no marker records that yet. */
    public boolean isAheadOf(Position position) {
        return !history.isMixed(own.id()) && history.content(own.id()).exceeds(position);
    }

    /** The IDs of the other branches that descend from the member's timeline, and have no conflict marker yet. */
    public List<Long> unmarkedDescendants() {
        return others.stream()
                .filter(other -> other.contains(own.id()) && !history.isInConflict(own.id(), other))
                .map(Branch::id)
                .toList();
    }

    /**
     * Lists the other directories whose names match. Returns the names of those with a branch that a restore would
     * offer besides the member's.
     */
    public List<String> directoriesOfOtherClusters(Predicate<String> names) throws IOException {
        String name = directory().name();
        List<Inventory> all = new ArrayList<>(index.siblings(directory(), names.and(other -> !other.equals(name))));
        if (all.isEmpty()) {
            return List.of();
        }
        all.add(inventory.with(edges));
        Branches place = new Branches(all, new SegmentEnds());
        Branch self = place.branch(own.id());
        return place.branches().stream()
                .filter(branch -> !branch.abandoned() && !branch.directory().equals(name))
                // Until this member has written a file, its ancestor in another directory looks like a separate branch.
                // It counts only if it has something that this member's branch lacks.
                .filter(branch -> !self.contains(branch.id())
                        || !Set.copyOf(self.files().fulls())
                                .containsAll(branch.files().fulls())
                        || place.content(branch.id()).exceeds(self.ends().getOrDefault(branch.id(), Position.ZERO)))
                .map(Branch::directory)
                .distinct()
                .toList();
    }

    public void mark(Marker marker) throws IOException {
        index.mark(directory(), marker.name());
    }

    /** Removes the marker that abandons the member's branch. */
    public void unmarkAbandoned() throws IOException {
        index.unmark(directory(), new Marker.Abandoned(own.id()).name());
    }

    /** Writes the markers of the member's timelines that are missing. They must precede the files of the timelines. */
    public void markTimelines() throws IOException {
        markMissing(edges);
    }

    /** Writes a marker again that is already there, if there is one. That tests the permission to write. */
    public void rewriteMarker() throws IOException {
        List<Marker.Edge> stored =
                edges.stream().filter(inventory.markers()::contains).toList();
        if (!stored.isEmpty()) {
            mark(stored.getLast());
        }
    }

    /** Writes the links of another destination that this one lacks. */
    public void copyLinks(Destination from) throws IOException {
        for (BackupLink link : from.inventory.links()) {
            if (!inventory.links().contains(link)) {
                index.mark(directory(), link.name());
            }
        }
    }

    /** Writes the markers that the files of another destination need, and returns this destination with them. */
    public Destination copyMarkers(Destination from) throws IOException {
        List<Marker.Edge> needed = from.neededEdges();
        if (inventory.markers().containsAll(needed)) {
            return this;
        }
        markMissing(needed);
        return new Destination(index, inventory.with(needed), own.id());
    }

    private void markMissing(List<Marker.Edge> wanted) throws IOException {
        for (Marker.Edge edge : wanted) {
            if (!inventory.markers().contains(edge)) {
                mark(edge);
            }
        }
    }

    /**
     * The edge markers that the member's branch needs, oldest first: those of the timelines that the member remembers,
     * and those that connect an older file to them.
     */
    List<Marker.Edge> neededEdges() {
        Catalog files = files();
        long oldest = LongStream.concat(
                        files.fulls().stream().mapToLong(Full::index),
                        files.segments().stream()
                                .mapToLong(segment -> segment.limit().index()))
                .min()
                .orElse(0);
        return Stream.concat(
                        edges.stream(), storedEdges().filter(edge -> edge.end().index() >= oldest))
                .distinct()
                .sorted(Comparator.comparingLong(edge -> edge.end().index()))
                .toList();
    }

    /** The edge markers of the member's branch that this destination has. */
    Stream<Marker.Edge> storedEdges() {
        return inventory.markers().stream()
                .filter(Marker.Edge.class::isInstance)
                .map(Marker.Edge.class::cast)
                .filter(edge -> own.contains(edge.timeline()));
    }
}
