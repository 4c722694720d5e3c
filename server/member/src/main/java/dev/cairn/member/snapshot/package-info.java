/**
 * Raft snapshots on disk. At intervals, the index up to which the store is durable is recorded next to the log, so that
 * the log before it can be deleted.
 *
 * <p>These snapshots do not contain the data, which is in the store; see
 * {@link dev.cairn.member.snapshot.SnapshotDuty}.
 */
@NullMarked
package dev.cairn.member.snapshot;

import org.jspecify.annotations.NullMarked;
