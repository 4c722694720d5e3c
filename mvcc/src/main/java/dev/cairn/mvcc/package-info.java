/**
 * The MVCC store: every revision of every key. This package holds the values, settings and interfaces that the store
 * shares with its users. It is all that leases, watches and users need of it.
 *
 * <p>Start with {@code MvccStore} in the package {@code store}, which is the entry point and describes the path of a
 * request. Then read {@link dev.cairn.mvcc.Revision}, {@link dev.cairn.mvcc.KeyRange} and
 * {@link dev.cairn.mvcc.Tables}.
 *
 * <p>Each of the following packages uses only those listed after it, this one, {@code backend} (the storage) and
 * {@code compression}.
 *
 * <pre>
 * store        the entry point
 * write        puts, deletions, transactions, the keys of leases
 * flush        the writer of the backend; defragmentation
 * inspection   checks of a store that is not in use
 * snapshot     export and import in the form of etcd's buckets
 * compaction   removal of old revisions; the digest of HashKV
 * recovery     the state at a start
 * accounting   quotas and usage by prefix
 * range        range requests and long results
 * view         consistent reads at a revision
 * index        index changes and key counts in memory
 * overlay      changes that are not flushed yet
 * format       encodings and checksums
 * </pre>
 *
 * <p><b>Threads.</b> The apply loop is the only writer of the overlay. The holder of the flusher's lock is the only
 * writer of the backend. Reads run on any thread and never wait for either. The values in this package are immutable;
 * each interface names the threads that call it.
 *
 * <p>The module does not depend on Raft or on RPCs.
 */
@NullMarked
package dev.cairn.mvcc;

import org.jspecify.annotations.NullMarked;
