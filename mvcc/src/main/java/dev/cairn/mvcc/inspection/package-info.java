/**
 * Checks a store that is not in use, or the content of a snapshot, and reports all problems instead of stopping at the
 * first.
 *
 * <p>Start with {@link dev.cairn.mvcc.inspection.StoreInspection} for the tables of a backend.
 * {@link dev.cairn.mvcc.inspection.ContentInspection} checks the content of etcd's buckets.
 * {@link dev.cairn.mvcc.inspection.StoreScrub} is the exception: it checks a store in use, up to the first problem.
 *
 * <p><b>Threads.</b> Each inspection is confined to one thread.
 */
@NullMarked
package dev.cairn.mvcc.inspection;

import org.jspecify.annotations.NullMarked;
