/**
 * The MVCC store: every revision of every key. Changes are first kept in an in-memory overlay and then flushed to a
 * backend (LMDB).
 *
 * <p>Start with {@link dev.cairn.mvcc.MvccStore}, the entry point, which documents threading and log entries. Then read
 * {@code Overlay} (what readers see during a flush), {@code ReadView} (how a key is read at a revision) and
 * {@code Layout} (how data is stored). {@code Compactor} and {@code StoreFlusher} document the background work.
 *
 * <p><b>Writes.</b> The apply loop opens a {@code WriteScope}. It looks up the newest version of the key, adds the new
 * version to the active generation of the overlay and publishes the revision. Within about 100 ms, the flusher freezes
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
 * <p><b>Replacement.</b> A {@link dev.cairn.mvcc.StoreLoader} writes a complete store received from elsewhere to a
 * separate location. {@link dev.cairn.mvcc.MvccStore#replace} then puts it in place of the current one.
 *
 * <p><b>Threads.</b> The apply loop is the only writer of the overlay. The holder of the flusher's lock is the only
 * writer of the backend. Reads run on any thread and never wait for either.
 *
 * <p>This package does not depend on Raft, on RPCs or on lmdbjava.
 */
@NullMarked
package dev.cairn.mvcc;

import org.jspecify.annotations.NullMarked;
