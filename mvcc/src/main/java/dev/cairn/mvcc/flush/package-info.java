/**
 * Writes the overlay to the backend, and runs compaction and defragmentation between flushes.
 *
 * <p>Start with {@link dev.cairn.mvcc.flush.StoreFlusher}. {@code Recompression} is the first part of a
 * defragmentation, and {@code DiskThrottle} paces it.
 *
 * <p><b>Threads.</b> The holder of the flusher's lock is the only writer of the backend. Usually that is the flusher's
 * own thread. It is the apply loop when the overlay is full, and any thread that needs a flush before it reads.
 */
@NullMarked
package dev.cairn.mvcc.flush;

import org.jspecify.annotations.NullMarked;
