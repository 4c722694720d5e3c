/**
 * Evaluates range requests, and bounds the memory of their results. The end of a long result stays in the store until
 * it is sent.
 *
 * <p>Start with {@link dev.cairn.mvcc.range.RangeQuery} and {@link dev.cairn.mvcc.range.RangeResult}.
 * {@link dev.cairn.mvcc.range.ResponseRetention} decides what is kept in memory, and
 * {@link dev.cairn.mvcc.range.DeferredRange} reads the rest. {@link dev.cairn.mvcc.range.PostponedRanges} takes the
 * long ranges of a transaction off the apply loop. {@link dev.cairn.mvcc.range.KeyReader} gives code outside the store
 * keys and their versions.
 *
 * <p><b>Threads.</b> A request is evaluated on one thread, which may be any. Its deferred part is then used by one
 * thread at a time.
 */
@NullMarked
package dev.cairn.mvcc.range;

import org.jspecify.annotations.NullMarked;
