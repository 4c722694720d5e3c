/**
 * The entry point of the store. It connects the other packages and holds no data of its own. Read
 * {@link dev.cairn.mvcc.store.MvccStore}, which names the views for each role and the errors. The views document the
 * methods.
 *
 * <p><b>Writes.</b> The apply loop opens a {@code WriteScope}. It looks up the newest version of the key, adds the new
 * version to the active generation of the overlay and publishes the revision. Within about 500 ms, the flusher freezes
 * the generation between two log entries, writes it to the backend in one durable transaction together with the applied
 * index, and drops it.
 *
 * <p><b>Reads</b> take the current revision, a view of the overlay and a backend transaction, in this order, and then
 * check the compacted revision. A {@code RangeCursor} merges the overlay with the table of keys. Values are read only
 * for keys that are returned. Keys that are only counted are summed up from chunks, see {@code KeyCounts}. No resources
 * are held when the call returns, unless a part of the response is deferred, see {@code DeferredRange}.
 *
 * <p><b>Leases.</b> After the store was opened, a {@code LeaseKeyScan} visits all keys while the store already serves
 * reads and writes. It attaches the keys to their leases and counts them.
 *
 * <p><b>Replacement.</b> A {@code StoreLoader} writes a complete store received from elsewhere to a separate location.
 * {@code StoreWrites.replace} then puts it in place of the current one.
 *
 * <p><b>Threads.</b> Only the apply loop writes. Any thread may read.
 */
@NullMarked
package dev.cairn.mvcc.store;

import org.jspecify.annotations.NullMarked;
