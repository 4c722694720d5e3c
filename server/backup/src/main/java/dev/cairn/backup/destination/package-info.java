/**
 * Which backups exist in a directory or a bucket, which cluster they belong to, and which of them may be deleted.
 *
 * <p><b>A member</b> gets a {@link dev.cairn.backup.destination.Destination} from a
 * {@link dev.cairn.backup.destination.DirectoryIndex} or a {@link dev.cairn.backup.destination.BucketIndex}; read that
 * class first. {@link dev.cairn.backup.destination.SegmentDiff} compares two destinations. Only a
 * {@link dev.cairn.backup.destination.Deletion} deletes backups, by the rules of the
 * {@link dev.cairn.backup.destination.Retention}.
 *
 * <p><b>A command</b> opens a {@link dev.cairn.backup.destination.BackupSource}, which may have the directories of
 * several bootstraps. {@link dev.cairn.backup.destination.BranchChoice} then finds the branch and the point to restore.
 *
 * <p>Both list the names of a directory into an {@code Inventory}, which {@code History} divides into branches. To
 * bound memory, {@code InventoryBuilder} keeps only the oldest and the newest names, and <i>folds</i> those in between
 * into runs. The folded files are not visible outside this package, so every decision that depends on them is made
 * here.
 *
 * <p>The package has no threads. Its calls block on the disk or the network.
 */
@NullMarked
package dev.cairn.backup.destination;

import org.jspecify.annotations.NullMarked;
