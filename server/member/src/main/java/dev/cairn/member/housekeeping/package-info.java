/**
 * Keeps the store small. The leader proposes compactions, as any client could
 * ({@link dev.cairn.member.housekeeping.AutoCompaction}). {@link dev.cairn.member.housekeeping.Defragmentation} returns
 * free pages to the file system, one call at a time, on a thread that may block until the whole store is copied.
 *
 * <p>{@link dev.cairn.member.housekeeping.FileLimit} and {@link dev.cairn.member.housekeeping.CompactionWaitLimit} act
 * by themselves when the store is about to outgrow its quota.
 */
@NullMarked
package dev.cairn.member.housekeeping;

import org.jspecify.annotations.NullMarked;
