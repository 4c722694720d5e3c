/**
 * Consistent reads at one revision: the overlay on top of a transaction of the backend.
 *
 * <p>Start with {@link dev.cairn.mvcc.view.StoreState}, which publishes revisions and opens views. Then read
 * {@link dev.cairn.mvcc.view.ReadView} (a key at a revision) and {@link dev.cairn.mvcc.view.RangeCursor} (keys in
 * order). {@link dev.cairn.mvcc.view.HistoryReader} reads in revision order, and
 * {@link dev.cairn.mvcc.view.CompactionPins} keeps revisions for readers that outlive a view.
 *
 * <p><b>Threads.</b> Any thread may open a view, and takes no lock for it that a write needs. The view and its cursors
 * are confined to that thread.
 */
@NullMarked
package dev.cairn.mvcc.view;

import org.jspecify.annotations.NullMarked;
