/**
 * Removes superseded revisions from the backend, and computes the digest of {@code HashKV}, which must equal etcd's.
 *
 * <p>Start with {@link dev.cairn.mvcc.compaction.Compactor}. {@link dev.cairn.mvcc.compaction.KvHash} is the digest,
 * and {@link dev.cairn.mvcc.compaction.KvHashes} keeps those of the last compactions.
 *
 * <p><b>Threads.</b> The apply loop requests a compaction. Its steps run under the flusher's lock. Any thread may
 * compute a digest on a view of its own.
 */
@NullMarked
package dev.cairn.mvcc.compaction;

import org.jspecify.annotations.NullMarked;
