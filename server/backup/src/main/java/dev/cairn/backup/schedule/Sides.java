package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BucketListing;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Omissions;
import dev.cairn.backup.remote.BucketIndex;

/**
 * The directory and the bucket at one moment. Immutable, except for the index.
 *
 * @param index the source of the listing, which must learn of each change to the bucket
 */
record Sides(BackupBranches local, BucketIndex index, BucketListing listing, BackupBranches stored) {
    BackupDirectory directory() {
        return index.directory();
    }

    /** The objects of this cluster that a restore with the member's key can read. */
    Catalog usable() {
        return listing.usable(stored.own().files());
    }

    /** The objects that the listing leaves out. */
    Omissions omitted() {
        return listing.all().omitted();
    }
}
