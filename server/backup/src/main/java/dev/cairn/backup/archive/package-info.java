/**
 * The files of backups: their names, the format of the archive of revisions between full backups, and restoring the
 * store of a point in time from both.
 *
 * <p>Read {@link dev.cairn.backup.archive.BackupDirectory} first (file names), then
 * {@link dev.cairn.backup.archive.ArchiveFormat} (the binary format of a segment, and damage to it),
 * {@code SegmentWriter} and {@link dev.cairn.backup.archive.SegmentReader}. A {@link dev.cairn.backup.archive.Catalog}
 * is a sorted list of files, in which {@link dev.cairn.backup.archive.PointInTime} finds those that restore a revision.
 *
 * <p><b>Timelines.</b> A timeline is a Raft term in which backups were written, identified by a random number. Each
 * file names its timeline, and markers say where each timeline left its parent. A clone has other timelines than its
 * original from its first start on, so it forms another <i>branch</i>. Files of different branches are never combined
 * (docs/internals/decisions/0037).
 *
 * <p><b>Legacy files</b> are those of earlier releases. They name a <i>line</i> in place of a timeline, as
 * {@code LegacyLayout} describes.
 *
 * <p>The package has no threads and reads no clock, and depends neither on the server that writes backups nor on the
 * command that restores them.
 */
@NullMarked
package dev.cairn.backup.archive;

import org.jspecify.annotations.NullMarked;
