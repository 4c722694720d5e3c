package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.SegmentEnds;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Builds the tree of timelines in some backup directories, and finds its branches. Members and restores both use this
 * class to decide which files belong to a cluster. Confined to one thread. It reads only the last segment of each
 * writer.
 *
 * <pre>
 * revision   1      40      55      70
 *            A------+-------B-------+---- C      production, with two elections
 *                   |
 *                   +---- X                      a clone, started on a copy that was made at revision 40
 * </pre>
 *
 * <p>The markers say that B and X each descend from A at revision 40, and C from B. So there are two branches, C and X,
 * which share the files of A. If production had stayed in A, there would also be two branches, because A would have
 * files beyond revision 40, which X does not continue. If production had stayed in A and written nothing, X would look
 * like its successor. For that case, the writer of A records a {@link Marker.Conflict} when it sees X.
 */
final class Branches {
    private final List<Inventory> directories;
    private final Catalog files;
    private final Set<Marker> markers = new HashSet<>();
    private final Map<Long, List<Marker.Edge>> edgesByChild = new HashMap<>();

    /** How far the files of each timeline reach. A timeline that has only a marker is at {@link Position#ZERO}. */
    private final Map<Long, Position> contents = new TreeMap<>(Long::compareUnsigned);

    private final LegacyBranches legacy;

    Branches(List<Inventory> directories, SegmentEnds ends) throws IOException {
        this.directories = List.copyOf(directories);
        this.files = directories.stream().map(Inventory::files).reduce(Catalog.EMPTY, Catalog::and);
        directories.forEach(directory -> markers.addAll(directory.markers()));
        for (Marker marker : markers) {
            if (marker instanceof Marker.Edge edge) {
                edgesByChild
                        .computeIfAbsent(edge.timeline(), child -> new ArrayList<>())
                        .add(edge);
                contents.putIfAbsent(edge.timeline(), Position.ZERO);
            }
        }
        Catalog named = files.withoutLegacy();
        for (Full full : named.fulls()) {
            contents.merge(full.timeline(), full.position(), Position::max);
        }
        for (Segment segment : named.lastSegments()) {
            contents.merge(segment.timeline(), ends.of(segment), Position::max);
        }
        legacy = new LegacyBranches(this.directories, files, markers, ends);
    }

    /** How far the files of a timeline reach. */
    Position content(long timeline) {
        return contents.getOrDefault(timeline, Position.ZERO);
    }

    /** Whether two copies of one running process have written files of this timeline. */
    boolean isMixed(long timeline) {
        return markers.contains(new Marker.Conflict(timeline, timeline));
    }

    /**
     * Whether a conflict marker shows that the branch is a clone: it descends from the timeline, although that
     * timeline had not ended.
     */
    boolean isInConflict(long timeline, Branch branch) {
        return markers.stream()
                .anyMatch(marker -> marker instanceof Marker.Conflict conflict
                        && conflict.timeline() == timeline
                        && conflict.other() != timeline
                        && branch.contains(conflict.other()));
    }

    /** The conflicts between the legacy lines of these files. */
    List<Marker.Conflict> lineConflicts(Catalog among) {
        return legacy.lineConflicts(among);
    }

    /** All branches, including abandoned ones. Each file is in at least one. */
    List<Branch> branches() {
        Set<Long> parents = new HashSet<>();
        edgesByChild.values().forEach(edges -> edges.forEach(edge -> parents.add(edge.parent())));
        List<Branch> found = new ArrayList<>();
        // Visit descendants before their ancestors. A timeline is a branch of its own only if no branch continues it,
        // so all branches that might continue it must have been found first.
        List<Long> timelines = new ArrayList<>(contents.keySet());
        timelines.sort(Comparator.<Long, Boolean>comparing(parents::contains)
                .thenComparing(this::firstIndex, Comparator.reverseOrder()));
        for (long timeline : timelines) {
            if (found.stream().noneMatch(branch -> continues(branch, timeline))) {
                found.add(branch(timeline));
            }
        }
        found.addAll(legacy.besides(found));
        return found;
    }

    private long firstIndex(long timeline) {
        return edgesByChild.getOrDefault(timeline, List.of()).stream()
                .mapToLong(edge -> edge.end().index())
                .max()
                .orElse(0);
    }

    private boolean continues(Branch branch, long timeline) {
        Position end = branch.ends().get(timeline);
        return end != null && !content(timeline).exceeds(end) && !isInConflict(timeline, branch);
    }

    /** The backups that lead to the end of this timeline, whether or not another timeline continues it. */
    Branch branch(long timeline) {
        Map<Long, Position> ends = new HashMap<>(Map.of(timeline, Position.OPEN));
        Deque<Long> left = new ArrayDeque<>(List.of(timeline));
        while (!left.isEmpty()) {
            for (Marker.Edge edge : edgesByChild.getOrDefault(left.poll(), List.of())) {
                if (edge.parent() != 0) {
                    if (!ends.containsKey(edge.parent())) {
                        left.add(edge.parent());
                    }
                    // Markers can disagree about the end, because a member may have seen only a part of the parent's
                    // term. The highest end is the true one.
                    ends.merge(edge.parent(), edge.end(), Position::max);
                }
            }
        }
        List<Inventory> used = directories.stream()
                .filter(directory -> directory.mentions(ends.keySet()))
                .sorted(Comparator.comparing((Inventory directory) -> !directory.mentions(Set.of(timeline)))
                        .thenComparing(directory -> directory.files().highestRevision(), Comparator.reverseOrder()))
                .toList();
        String last = used.isEmpty() ? "" : used.getFirst().directory().name();
        boolean abandoned = markers.contains(new Marker.Abandoned(timeline));
        return legacy.withAncestors(new Branch(timeline, files.upTo(ends), ends, last, abandoned), used);
    }
}
