/**
 * Puts, deletions and transactions, and the attachment of keys to leases. Writes go to the overlay only.
 *
 * <p>Start with {@link dev.cairn.mvcc.write.WriteScope}, the changes of one request.
 * {@link dev.cairn.mvcc.write.TxnEvaluator} evaluates transactions, and {@link dev.cairn.mvcc.write.LeaseKeyScan} finds
 * the keys of leases after a start.
 *
 * <p><b>Threads.</b> Confined to the apply loop, except that any thread may evaluate a transaction that only reads.
 */
@NullMarked
package dev.cairn.mvcc.write;

import org.jspecify.annotations.NullMarked;
