/**
 * Answers the calls of clients on behalf of the members of a cluster: from a cache, by sharing one call among several
 * clients, or by forwarding.
 *
 * <p>Read first: {@link dev.cairn.proxy.rpc.Upstream} (the connections to the members),
 * {@link dev.cairn.proxy.rpc.KvProxy} (cached ranges), {@link dev.cairn.proxy.rpc.WatchProxy} with {@code
 * SharedWatches} (many watchers, one watch), {@link dev.cairn.proxy.rpc.LeaseProxy} (many renewals, one renewal),
 * {@link dev.cairn.proxy.rpc.PassThroughService} (everything else).
 *
 * <p>Threading: requests arrive on the event loops of the clients' connections, responses on those of the members'
 * connections; nothing here blocks. If several threads may have responses for a client, they are sent on the event loop
 * of the client's connection.
 */
@NullMarked
package dev.cairn.proxy.rpc;

import org.jspecify.annotations.NullMarked;
