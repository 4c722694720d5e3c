/**
 * {@code v3lockpb.Lock} and {@code v3electionpb.Election}: locks and elections built from keys, leases, transactions
 * and watches, as in etcd. They have no other persistent state: a lock is a key.
 *
 * <p>A client that wants a lock puts its own key under the lock's name, attached to its lease. The key with the lowest
 * create revision holds the lock. Every other client watches the key just before its own, so that one release wakes one
 * waiting call.
 *
 * <p>Read first: {@link dev.cairn.rpc.concurrency.MemberCalls}, the interface to the member; {@code Contender}, the
 * steps of a waiting call; {@code PredecessorWait}, the wait itself.
 *
 * <p>Thread rule: a call belongs to the event loop of its connection. It starts there, and the results of its inner
 * calls and its cancellation are delivered there; no thread blocks. Inner calls are made in the caller's own context
 * and through the services that clients call, so they need the same permissions as a client that implements a lock
 * itself. This package must not depend on the store, the log or the lessor.
 */
@NullMarked
package dev.cairn.rpc.concurrency;

import org.jspecify.annotations.NullMarked;
