package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Marker;
import dev.cairn.storage.directory.BackupLink;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The files in the directory of one bootstrap, on a disk or in a bucket, as their names describe them. Immutable.
 *
 * @param files all files that are known one by one, and the first and the last file of each folded run
 * @param bytes the size of each usable file; 0 if it was not measured. With a key, the encrypted objects are usable.
 *     Without a key, the unencrypted ones are.
 * @param unusable the files that are stored in the other form. A file may be stored in both.
 */
record Inventory(
        BackupDirectory directory,
        Catalog files,
        Set<Marker> markers,
        Set<BackupLink> links,
        Map<Path, Long> bytes,
        Set<Path> unusable,
        FoldedFiles folded) {
    Inventory {
        markers = Set.copyOf(markers);
        links = Set.copyOf(links);
    }

    /** Returns the inventory as it would be with these markers added. */
    Inventory with(Collection<? extends Marker> more) {
        Set<Marker> all = new HashSet<>(markers);
        all.addAll(more);
        return new Inventory(directory, files, all, links, bytes, unusable, folded);
    }

    /** Whether a file or a marker in the directory belongs to one of these timelines. */
    boolean mentions(Set<Long> timelines) {
        return !files.timelines(timelines::contains).isEmpty()
                || markers.stream()
                        .anyMatch(marker -> marker instanceof Marker.Edge edge && timelines.contains(edge.timeline()));
    }
}
