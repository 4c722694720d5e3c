/**
 * Automatic compaction: the leader proposes compactions, as any client could, of the history that the operator does not
 * want to keep.
 *
 * <p>{@link dev.cairn.member.compact.AutoCompaction} is a duty of the housekeeping thread and receives the time only as
 * an argument. Its {@link dev.cairn.member.compact.CompactionSchedule} keeps a period of time or a number of revisions.
 * The store carries out the compaction.
 */
@NullMarked
package dev.cairn.member.compact;

import org.jspecify.annotations.NullMarked;
