package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The source of a member's {@link Destination}s: it lists a directory or a bucket, and changes it. The methods of an
 * interface would be public, and {@link #delete} must not be.
 */
abstract sealed class DestinationIndex permits DirectoryIndex, BucketIndex {
    final DestinationHost host;

    DestinationIndex(DestinationHost host) {
        this.host = host;
    }

    /** Stores a marker or a link. */
    abstract void mark(BackupDirectory directory, String name) throws IOException;

    /** Removes a marker, if it exists. */
    abstract void unmark(BackupDirectory directory, String name) throws IOException;

    /**
     * Lists the directories of bootstraps beside this one whose names match. Each result has all markers and links, but
     * only some of the backups.
     */
    abstract List<Inventory> siblings(BackupDirectory directory, Predicate<String> names) throws IOException;

    /** The size of the stored copy of a file of this size. */
    abstract long storedBytes(long fileBytes);

    /** Returns a listing that is recent enough to decide on deletions; empty if nothing may be deleted now. */
    abstract Optional<Destination> listForDeletion(Destination known) throws IOException;

    /** Deletes backups in this order, and stops at the first failure. Only a {@link Deletion} calls this. */
    abstract void delete(Inventory inventory, List<Path> files) throws IOException;
}
