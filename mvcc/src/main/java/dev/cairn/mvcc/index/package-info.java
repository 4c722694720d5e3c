/**
 * The parts of the key index that are in memory: changes that the backend does not have yet, and counts of keys. Both
 * can be computed again from the backend.
 *
 * <p>Start with {@link dev.cairn.mvcc.index.BufferedIndex}, which keeps its changes in a {@code MemTable}.
 * {@link dev.cairn.mvcc.index.KeyCounts} makes long counts fast.
 *
 * <p><b>Threads.</b> Only the writer of the backend changes the index. Any thread reads it without waiting, and readers
 * add counts.
 */
@NullMarked
package dev.cairn.mvcc.index;

import org.jspecify.annotations.NullMarked;
