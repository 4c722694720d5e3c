/**
 * Finds the state of a store when its backend is opened.
 *
 * <p>Start with {@link dev.cairn.mvcc.recovery.StoreAtStart}. {@link dev.cairn.mvcc.recovery.PartialEntryCleanup}
 * rolls back a log entry that a crash left partly flushed.
 *
 * <p><b>Threads.</b> Runs on the thread that opens the backend, before any other uses it. What a rollback needs is
 * recorded under the flusher's lock.
 */
@NullMarked
package dev.cairn.mvcc.recovery;

import org.jspecify.annotations.NullMarked;
