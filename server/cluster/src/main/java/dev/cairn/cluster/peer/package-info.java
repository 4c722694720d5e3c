/**
 * Communication between members over HTTP/1.1.
 *
 * <p>{@link dev.cairn.cluster.peer.PeerPort} holds the sockets. {@link dev.cairn.cluster.peer.PeerHandlers} maps paths
 * to handlers: for data of this member (members, version, hashes) and for requests that only a leader can answer
 * (leases, promotions). {@link dev.cairn.peers.PeerClient} is the client, used by
 * {@link dev.cairn.cluster.peer.PeerQueries}, {@link dev.cairn.cluster.peer.PeerHashClient},
 * {@link dev.cairn.cluster.peer.ForwardedLeases} and {@link dev.cairn.cluster.peer.ForwardedPromotion}.
 * {@link dev.cairn.cluster.peer.PeerConnections} connects the loops with the transport of Raft messages, whose paths
 * are below {@code /raft}.
 *
 * <p>Thread rule: handlers run on event loops and never block. Tasks that read the whole store run on an executor.
 */
@NullMarked
package dev.cairn.cluster.peer;

import org.jspecify.annotations.NullMarked;
