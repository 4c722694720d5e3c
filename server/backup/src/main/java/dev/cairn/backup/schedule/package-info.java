/**
 * Backups that the server takes by itself, which etcd does not have: scheduled full backups, and an archive of the
 * revisions between them.
 *
 * <p>Read {@link dev.cairn.backup.schedule.ScheduledBackups} first, for the threads. A backup then takes this path:
 *
 * <ol>
 *   <li>{@code WriterRole} decides which member writes, and {@link dev.cairn.backup.writer.Timelines} records the
 *       timelines of that member's state.
 *   <li>{@code FullBackups} takes a full backup when the {@code BackupSchedule} says so.
 *   <li>{@code RevisionArchive} has a {@code Recorder} write the later revisions to segments.
 *   <li>{@code ScheduledUploads} runs {@code FullUploads} and {@code SegmentUploads}, which copy both to a bucket.
 *   <li>{@code FullBackups} and {@code BucketRetention} delete what has expired. They delete nothing beside another
 *       cluster's branch, which the {@code ForkDetector} reports.
 * </ol>
 *
 * <p>File names and formats are in {@code dev.cairn.backup.archive}. Listings, the rules of retention and the beginning
 * of a restore are in {@code dev.cairn.backup.destination}.
 *
 * <p><b>One member writes</b>, normally the leader. It decides by the content of its directory. Members that share a
 * directory continue where the previous writer stopped. Members with separate directories each have their own schedule,
 * which is suspended while another member writes.
 *
 * <p><b>Failure.</b> When a directory is missing, full, hangs or is not writable, when a file fails its verification,
 * or when the store fails, the server logs it, sets {@code cairn_backup_failing} to 1 until the next success, and tries
 * again. It continues to serve. If the failure lasts, its {@code Readiness} drops, and a healthy member takes over.
 *
 * <p><b>Bounds.</b> One full backup and one run of the archive at a time; work that falls due meanwhile is skipped.
 * Compaction waits for both only as long as {@code HistoryHolder} allows. After that the full backup fails, or the
 * archive has a gap.
 */
@NullMarked
package dev.cairn.backup.schedule;

import org.jspecify.annotations.NullMarked;
