/**
 * The event loops that drive consensus. They pass proposals and messages to the Raft core, and its output to the log
 * and to the apply loop.
 *
 * <p>Read first: {@link dev.cairn.member.loop.RaftLoop}, the only owner of the Raft core;
 * {@link dev.cairn.member.loop.LogLoop}, the only writer of the log; {@link dev.cairn.member.loop.Proposals}, the
 * pending requests. The loops communicate only through mailboxes, so several of them may share a thread: a member that
 * is alone in its cluster runs the Raft, log and apply loops on one thread, which saves two hand-overs per batch.
 */
@NullMarked
package dev.cairn.member.loop;

import org.jspecify.annotations.NullMarked;
