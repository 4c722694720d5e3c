/**
 * The backup directory: its file names, the archive of revisions between full backups, and restoring the store of a
 * point in time from both.
 *
 * <p>Read {@link dev.cairn.backup.archive.BackupDirectory} first (file names), then
 * {@link dev.cairn.backup.archive.ArchiveFormat} (the binary format of a segment, and damage to it),
 * {@code SegmentWriter} and {@link dev.cairn.backup.archive.SegmentReader}; then
 * {@link dev.cairn.backup.archive.History}, which finds the files of each cluster, and
 * {@link dev.cairn.backup.archive.PointInTime}, which finds among them those that restore a revision.
 *
 * <p><b>Timelines.</b> A timeline is a Raft term in which backups were written, identified by a random number. Each
 * file names its timeline, and markers say where each timeline left its parent. A clone has other timelines than its
 * original from its first start on, so it forms another <i>branch</i>. Files of different branches are never combined
 * (docs/internals/decisions/0037).
 *
 * <p><b>Earlier releases.</b> {@link dev.cairn.backup.archive.LegacyLayout} describes their files, and leads to the
 * other two classes that interpret them.
 *
 * <p>The package has no threads and reads no clock, and depends neither on the server that writes backups nor on the
 * command that restores them.
 */
@NullMarked
package dev.cairn.backup.archive;

import org.jspecify.annotations.NullMarked;
