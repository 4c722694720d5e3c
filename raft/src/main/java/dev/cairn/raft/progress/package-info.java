/**
 * What a leader knows of the members' logs, and how fast it may send to them.
 *
 * <p>Read {@link dev.cairn.raft.progress.Progress} first, then {@link dev.cairn.raft.progress.ReplicationState} and
 * {@link dev.cairn.raft.progress.Inflights}. {@link dev.cairn.raft.progress.ProgressTracker} contains one progress for
 * each member. All types are mutable and confined to the leader role; their instances are discarded when the leadership
 * ends. The package sends no messages and does not depend on them.
 */
@NullMarked
package dev.cairn.raft.progress;

import org.jspecify.annotations.NullMarked;
