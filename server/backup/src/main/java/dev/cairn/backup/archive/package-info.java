/**
 * The backup directory: its file names, the archive of revisions between full backups, and restoring the store of a
 * point in time from both.
 *
 * <p>Read {@link dev.cairn.backup.archive.BackupDirectory} first (file names), then
 * {@link dev.cairn.backup.archive.ArchiveFormat} (the binary format of a segment, and damage to it),
 * {@code SegmentWriter} and {@link dev.cairn.backup.archive.SegmentReader}; then
 * {@link dev.cairn.backup.archive.PointInTime}, which finds the files needed to restore a revision in a
 * {@link dev.cairn.backup.archive.Catalog}.
 *
 * <p><b>Lines.</b> A line is a stretch of history without a gap, identified by a random number. Full backups and
 * segments have it in their names. When continuity cannot be proved, a new line begins, with its own full backup. So
 * revisions of different histories are never combined.
 *
 * <p>The package has no threads and reads no clock, and depends neither on the server that writes backups nor on the
 * command that restores them.
 */
@NullMarked
package dev.cairn.backup.archive;

import org.jspecify.annotations.NullMarked;
