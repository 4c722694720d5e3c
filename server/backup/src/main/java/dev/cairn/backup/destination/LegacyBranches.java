package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.storage.directory.BackupLink;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Gives the files of earlier releases their place in a {@link Branches}. Confined to one thread.
 *
 * <p>They name no timeline, so all such files in one directory are treated as one unit. The unit is an ancestor of a
 * cluster that later wrote to the same directory, or to a directory with a {@link BackupLink} to it, provided that none
 * of its files is newer than the first full backup of that cluster. Otherwise the unit is a branch of its own.
 */
final class LegacyBranches {
    /** By how much the clocks of two members may differ during an upgrade. */
    private static final Duration SKEW = Duration.ofMinutes(1);

    private final List<Inventory> directories;
    private final Set<Marker> markers;

    /** The time of the last record in each writer's last segment. */
    private final Map<Path, Instant> lastTimes = new HashMap<>();

    /** @param files the files of all the directories */
    LegacyBranches(List<Inventory> directories, Catalog files, Set<Marker> markers, SegmentEnds ends)
            throws IOException {
        this.directories = directories;
        this.markers = markers;
        for (Segment segment : files.legacy().lastSegments()) {
            lastTimes.put(segment.file(), ends.timeOf(segment));
        }
    }

    /** The branches of the units that none of these branches contains. */
    List<Branch> besides(List<Branch> found) {
        List<Branch> units = new ArrayList<>();
        for (Inventory inventory : directories) {
            long id = inventory.directory().legacyTimeline();
            Catalog files = inventory.files().legacy();
            if (!files.isEmpty() && found.stream().noneMatch(branch -> branch.contains(id))) {
                boolean abandoned = markers.contains(new Marker.Abandoned(id));
                Branch unit = new Branch(
                        id,
                        files,
                        Map.of(id, Position.OPEN),
                        inventory.directory().name(),
                        abandoned);
                units.add(withAncestors(unit, List.of(inventory)));
            }
        }
        return units.stream()
                .filter(unit ->
                        units.stream().noneMatch(other -> other.contains(unit.id()) && !unit.contains(other.id())))
                .toList();
    }

    /**
     * Adds to a branch the units that precede it.
     *
     * @param used the directories that contain the branch's own files
     */
    Branch withAncestors(Branch own, List<Inventory> used) {
        Catalog files = own.files();
        Map<Long, Position> ends = new HashMap<>(own.ends());
        Set<Inventory> seen = new HashSet<>(used);
        Deque<Inventory> left = new ArrayDeque<>(used);
        while (!left.isEmpty()) {
            Inventory inventory = left.poll();
            Catalog unit = inventory.files().legacy();
            if (!unit.isEmpty() && precedes(unit, own.files())) {
                files = files.and(unit);
                ends.putIfAbsent(inventory.directory().legacyTimeline(), Position.ZERO);
            }
            for (Inventory other : directories) {
                if (inventory
                                .links()
                                .contains(BackupLink.continues(other.directory().name()))
                        && seen.add(other)) {
                    left.add(other);
                }
            }
        }
        return new Branch(own.id(), files, ends, own.directory(), own.abandoned());
    }

    private boolean precedes(Catalog unit, Catalog later) {
        if (!lineConflicts(unit).isEmpty()) {
            return false;
        }
        if (later.fulls().isEmpty()) {
            return true;
        }
        Full first = later.fulls().getFirst();
        Instant latest = first.time().plus(SKEW);
        return unit.highestRevision() <= first.revision()
                && !unit.newest().isAfter(latest)
                && unit.segments().stream()
                        .noneMatch(segment ->
                                lastTimes.getOrDefault(segment.file(), latest).isAfter(latest));
    }

    /** The conflicts between lines. A marker counts only while both of its lines have a full backup in the catalog. */
    List<Marker.Conflict> lineConflicts(Catalog among) {
        Set<OptionalLong> lines =
                among.legacy().fulls().stream().map(Full::line).collect(Collectors.toSet());
        return markers.stream()
                .filter(Marker.Conflict.class::isInstance)
                .map(Marker.Conflict.class::cast)
                .filter(conflict -> lines.contains(OptionalLong.of(conflict.timeline()))
                        && lines.contains(OptionalLong.of(conflict.other())))
                .toList();
    }
}
