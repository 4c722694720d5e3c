package dev.cairn.backup.archive;

import java.nio.file.Path;
import java.util.Map;
import java.util.Set;

/**
 * The objects of one bootstrap in a bucket, with their sizes and forms. Immutable.
 *
 * @param all the objects, whether encrypted or not
 * @param bytes the size of each usable object; 0 if it stands for a run. With a key, the encrypted objects are usable;
 *     without one, the unencrypted objects are.
 * @param other the full backups and segments that are not usable
 */
public record BucketListing(Inventory all, Map<Path, Long> bytes, Set<Path> other) {
    /** Returns those of the given files that have a usable object. */
    public Catalog usable(Catalog files) {
        return files.among(bytes::containsKey);
    }
}
