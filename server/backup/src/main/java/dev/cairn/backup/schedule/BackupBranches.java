package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Branch;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.History;
import dev.cairn.backup.archive.Inventory;
import dev.cairn.backup.archive.LegacyLayout;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.member.api.Completion;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The backups at a destination, which is a directory or a bucket, divided into this member's branch and the others.
 * Immutable.
 *
 * @param found the files at the destination
 * @param own the branch that leads to the state of the member
 * @param others the other branches, except those that were abandoned in favour of this one
 */
record BackupBranches(Inventory found, History history, Branch own, List<Branch> others) {
    private static final long CONFIRM_SECONDS = 10;

    /** Writes or removes a marker at the destination. */
    @FunctionalInterface
    interface Marking {
        void mark(String name) throws IOException;
    }

    /** Lists the directories of other bootstraps at the destination whose names match the predicate. */
    @FunctionalInterface
    interface Siblings {
        List<Inventory> list(Predicate<String> names) throws IOException;
    }

    /** @param timeline the last timeline of the member */
    static BackupBranches of(Inventory found, long timeline, Timelines timelines, SegmentEnds ends) throws IOException {
        History history = new History(List.of(found.with(timelines.edgesTo(timeline))), ends);
        Branch own = history.branch(timeline);
        List<Branch> others = history.branches().stream()
                .filter(branch -> branch.id() != timeline && (own.abandoned() || !branch.abandoned()))
                .toList();
        return new BackupBranches(found, history, own, others);
    }

    /** The files of this member's branch, without those of the {@link LegacyLayout}. */
    Catalog current() {
        return LegacyLayout.otherFiles(own.files());
    }

    /**
     * Describes the fork, if the destination also has another cluster's backups. Nothing may be deleted during a fork.
     */
    Optional<String> fork() {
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

    /**
     * Writes conflict markers for the two kinds of fork that only the running writer can detect.
     *
     * <ul>
     *   <li>Another timeline descends from the writer's timeline, although that has not ended. The other timeline then
     *       belongs to a clone.
     *   <li>A file of the writer's timeline is ahead of the writer's store. A copy of this process has then written the
     *       file.
     * </ul>
     *
     * @return false if the member could not confirm that its timeline goes on, or has just found a copy of itself. The
     *     survey may then be out of date.
     */
    boolean recordConflicts(BackupHost host, Timeline timeline, Marking destination) throws IOException {
        List<Marker> conflicts = new ArrayList<>();
        for (Branch other : others) {
            if (other.contains(own.id()) && !history.isInConflict(own.id(), other)) {
                conflicts.add(new Marker.Conflict(own.id(), other.id()));
            }
        }
        if (conflicts.isEmpty() && !isAhead(host)) {
            return true;
        }
        // A leader that was deposed or paused would see the same, caused by its true successor. So confirm with a
        // linearizable read that the term has not ended.
        if (!catchUp(host) || host.status().term() != timeline.term()) {
            return false;
        }
        if (isAhead(host)) {
            conflicts.add(new Marker.Conflict(own.id(), own.id()));
        }
        for (Marker conflict : conflicts) {
            destination.mark(conflict.name());
        }
        return !isAhead(host);
    }

    /**
     * Removes the marker that abandons this cluster's branch, if the cluster still runs. That happens when the operator
     * chose a restore that was only a restore drill. With the marker in place, the next restore would return the other
     * cluster's data without asking.
     *
     * @return whether the marker was removed
     */
    boolean revive(BackupHost host, Timeline timeline, Marking removal) throws IOException {
        if (!own.abandoned() || !catchUp(host) || host.status().term() != timeline.term()) {
            return false;
        }
        removal.mark(new Marker.Abandoned(own.id()).name());
        return true;
    }

    /** The names of the other directories that have a branch which a restore would offer besides this member's. */
    List<String> rivals(List<Inventory> siblings, Timelines timelines) throws IOException {
        if (siblings.isEmpty()) {
            return List.of();
        }
        List<Inventory> all = new ArrayList<>(siblings);
        all.add(found.with(timelines.edgesTo(own.id())));
        History place = new History(all, new SegmentEnds());
        Branch self = place.branch(own.id());
        return place.branches().stream()
                .filter(branch -> !branch.abandoned()
                        && !branch.directory().equals(found.directory().name()))
                // Until this member has written a file, its ancestor in another directory looks like a separate branch.
                // It is a rival only if it has something that this member's branch lacks.
                .filter(branch -> !self.contains(branch.id())
                        || !Set.copyOf(self.files().fulls())
                                .containsAll(branch.files().fulls())
                        || place.content(branch.id()).exceeds(self.ends().getOrDefault(branch.id(), Position.ZERO)))
                .map(Branch::directory)
                .distinct()
                .toList();
    }

    private boolean isAhead(BackupHost host) {
        Position reached =
                new Position(host.status().appliedIndex(), host.store().currentRevision());
        return !history.isMixed(own.id()) && history.content(own.id()).exceeds(reached);
    }

    /** Waits until the store has everything that its cluster had committed before this call. */
    private static boolean catchUp(BackupHost host) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        host.reads().await(Completion.of(index -> done.complete(true), error -> done.complete(false)));
        try {
            return done.get(CONFIRM_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
    }

    /**
     * The files that contain only history which led to the member's state. Only these may be deleted. The result is
     * empty unless a fork is ruled out, and while the files are ahead of the store.
     */
    Catalog ancestors(long storeRevision, SegmentEnds ends) throws IOException {
        Catalog files = own.files();
        if (!allowsDeletion() || files.highestRevision() > storeRevision) {
            return Catalog.EMPTY;
        }
        List<Segment> whole = new ArrayList<>();
        for (Segment segment : files.segments()) {
            boolean wentOn = history.content(segment.timeline()).exceeds(segment.limit());
            if (!wentOn || !ends.of(segment).exceeds(segment.limit())) {
                whole.add(segment);
            }
        }
        return new Catalog(files.fulls(), whole);
    }

    /**
     * The edge markers that this member's branch needs, oldest first: those of the timelines that the member remembers,
     * and those that connect an older file to them.
     */
    List<Marker.Edge> neededEdges(Timelines timelines) {
        Set<Marker.Edge> needed = new HashSet<>(timelines.edgesTo(own.id()));
        long oldest = LongStream.concat(
                        current().fulls().stream().mapToLong(Full::index),
                        current().segments().stream()
                                .mapToLong(segment -> segment.limit().index()))
                .min()
                .orElse(0);
        ownEdges().filter(edge -> edge.end().index() >= oldest).forEach(needed::add);
        return needed.stream()
                .sorted(Comparator.comparingLong(edge -> edge.end().index()))
                .toList();
    }

    /**
     * The edge markers of this member's branch that are no longer needed, oldest first. If they are deleted in this
     * order, an interruption cuts no timeline off from the branch.
     */
    List<Marker.Edge> spentEdges(Timelines timelines) {
        List<Marker.Edge> needed = neededEdges(timelines);
        Set<Long> connected = needed.stream().map(Marker.Edge::timeline).collect(Collectors.toSet());
        return !allowsDeletion()
                ? List.of()
                : ownEdges()
                        .filter(edge -> !connected.contains(edge.timeline()))
                        .sorted(Comparator.comparingLong(edge -> edge.end().index()))
                        .toList();
    }

    private boolean allowsDeletion() {
        return found.omitted().isComplete() && fork().isEmpty();
    }

    private Stream<Marker.Edge> ownEdges() {
        return found.markers().stream()
                .filter(Marker.Edge.class::isInstance)
                .map(Marker.Edge.class::cast)
                .filter(edge -> own.contains(edge.timeline()));
    }

    /** Writes those of these markers that the destination lacks. */
    void addMissing(List<Marker.Edge> edges, Marking destination) throws IOException {
        for (Marker.Edge edge : edges) {
            if (!found.markers().contains(edge)) {
                destination.mark(edge.name());
            }
        }
    }
}
