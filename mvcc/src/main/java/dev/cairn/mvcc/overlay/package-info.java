/**
 * The changes that are applied but not flushed yet.
 *
 * <p>Start with {@link dev.cairn.mvcc.overlay.Overlay}, which describes what readers see during a flush.
 * {@link dev.cairn.mvcc.overlay.OverlayGeneration} holds the changes by key, and
 * {@link dev.cairn.mvcc.overlay.ChangeList} in revision order.
 *
 * <p><b>Threads.</b> The apply loop writes the active generation. The flusher freezes and drops generations. Any thread
 * reads without locks.
 */
@NullMarked
package dev.cairn.mvcc.overlay;

import org.jspecify.annotations.NullMarked;
