package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Position;
import java.util.List;
import java.util.Map;

/**
 * The backups of one cluster: the files of its last timeline and of all ancestors of that timeline. Immutable.
 *
 * @param id the last timeline, or {@link BackupDirectory#legacyTimeline} if the branch has only legacy files
 * @param files the full backups and segments. A segment of an ancestor is limited to the part that belongs to this
 *     branch.
 * @param ends where the branch leaves each of its timelines; {@link Position#OPEN} for the last timeline
 * @param directory the name of the directory that the cluster used last
 */
public record Branch(long id, Catalog files, Map<Long, Position> ends, String directory, boolean abandoned) {
    public Branch {
        ends = Map.copyOf(ends);
    }

    public boolean contains(long timeline) {
        return ends.containsKey(timeline);
    }

    /** Whether a file of this timeline and directory, with content at this position, belongs to the branch. */
    boolean includes(BackupDirectory place, long timeline, Position position) {
        return timeline == BackupDirectory.NO_TIMELINE
                ? contains(place.legacyTimeline())
                : !position.exceeds(ends.getOrDefault(timeline, Position.ZERO));
    }

    /** The legacy files of one line. An operator may name a line in place of a branch. */
    Catalog line(long line) {
        return files.legacy().line(line);
    }

    /** The newest revision that all these branches have in common; 0 if they have no common ancestor. */
    static long forkRevision(List<Branch> branches) {
        long newest = 0;
        for (long timeline : branches.getFirst().ends.keySet()) {
            long shared = branches.stream()
                    .mapToLong(branch ->
                            branch.ends.getOrDefault(timeline, Position.ZERO).revision())
                    .min()
                    .orElseThrow();
            newest = Math.max(newest, shared);
        }
        return newest;
    }
}
