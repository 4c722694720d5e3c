package dev.cairn.backup.archive;

import dev.cairn.storage.directory.BackupLink;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * The files in the directory of one bootstrap, on a disk or in a bucket, as their names describe them. Immutable.
 *
 * @param omitted what {@code files} leaves out, because the directory has too many to keep in memory
 */
public record Inventory(
        BackupDirectory directory, Catalog files, Set<Marker> markers, Set<BackupLink> links, Omissions omitted) {
    public Inventory {
        markers = Set.copyOf(markers);
        links = Set.copyOf(links);
    }

    /** Returns the inventory as it would be with these markers added. */
    public Inventory with(Collection<? extends Marker> more) {
        Set<Marker> all = new HashSet<>(markers);
        all.addAll(more);
        return new Inventory(directory, files, all, links, omitted);
    }

    /** Whether a file or a marker in the directory belongs to one of these timelines. */
    public boolean mentions(Set<Long> timelines) {
        return !files.timelines(timelines::contains).isEmpty()
                || markers.stream()
                        .anyMatch(marker -> marker instanceof Marker.Edge edge && timelines.contains(edge.timeline()));
    }
}
