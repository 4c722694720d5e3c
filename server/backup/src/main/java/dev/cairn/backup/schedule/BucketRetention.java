package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Decides which backups belong in a bucket. Stateless. Unlike {@link Retention} it decides by names alone, because
 * reading an object costs time and money, and may need an older key.
 */
final class BucketRetention {
    private BucketRetention() {}

    /**
     * The newest full backups. Those with a higher revision than the newest one are kept besides: the cluster was
     * founded or restored again under its old ID, and they may be all that is left of its data.
     *
     * @param count 0 for all
     */
    static Set<Full> fulls(Catalog catalog, long count) {
        List<Full> all = catalog.fulls();
        Set<Full> kept = new HashSet<>();
        long counted = 0;
        for (int i = all.size() - 1; i >= 0; i--) {
            Full full = all.get(i);
            if (count == 0 || full.revision() > all.get(all.size() - 1).revision() || counted++ < count) {
                kept.add(full);
            }
        }
        return kept;
    }

    /** The files of these full backups, and of the segments that continue them. */
    static Set<Path> files(Catalog catalog, Collection<Full> fulls) {
        Set<Path> files = new HashSet<>();
        Set<OptionalLong> lines = new HashSet<>();
        for (Full full : fulls.stream()
                .sorted(Comparator.comparing(Full::revision).thenComparing(Full::time))
                .toList()) {
            files.add(full.file());
            // What continues the oldest backup of a line includes what continues the others.
            if (lines.add(full.line())) {
                catalog.continuing(full).stream().map(Segment::file).forEach(files::add);
            }
        }
        return files;
    }
}
