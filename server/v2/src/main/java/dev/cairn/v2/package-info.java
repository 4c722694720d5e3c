/**
 * Implements the semantics of etcd's old key API, v2, on top of a v3 store: parses requests, decides them based on the
 * state of the store, writes each as one transaction, and reports the results in the form of v2. No state outside the
 * store has to survive a restart; see {@link dev.cairn.v2.NodeLayout} for how v2 nodes are stored as v3 keys.
 *
 * <p>Read first: {@link dev.cairn.v2.KeysApi} (from a request to its reply), {@code WriteRules} (what a write does, and
 * under which conditions), {@link dev.cairn.v2.NodeLayout}, {@link dev.cairn.v2.V3Store} (the interface to the store).
 *
 * <p>Threading: everything that belongs to one request runs in the callbacks of {@code V3Store}, one after the other,
 * and never blocks. Only a write may move to the thread of another request, through {@code WriteQueues}. The package
 * depends neither on sockets nor on the server.
 */
@NullMarked
package dev.cairn.v2;

import org.jspecify.annotations.NullMarked;
