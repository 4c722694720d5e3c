/**
 * The communication between members: etcd's peer protocol, from {@code raft} messages to bytes on sockets and back.
 *
 * <p>Read {@link dev.cairn.peers.PeerTransport} first, which Raft uses. Then read {@link dev.cairn.peers.RaftHost}, the
 * interface to the member that uses the transport, and {@link dev.cairn.peers.StreamWriter} and
 * {@link dev.cairn.peers.StreamReader}, the two sides of a stream. {@link dev.cairn.peers.RaftHttpHandler} is the
 * server side: it follows the HTTP codec on every connection to a peer URL.
 *
 * <pre>
 *   send:     PeerTransport - Peer - StreamWriter (msgapp, message)   into the response to the peer's request
 *                                  - Pipeline                         one POST per message, while there is no stream
 *                                  - SnapshotSender                   one POST per snapshot, on its own connection
 *   receive:  StreamReader, RaftHttpHandler - InboundFilter - RaftHost
 * </pre>
 *
 * <p>{@link dev.cairn.peers.PeerClient} sends other requests to members, which do not belong to the transport: for
 * their identity, and for data that only a leader has.
 *
 * <p>Threads: everything runs on the event loops that the host provides, and never blocks them. Snapshots are read and
 * written on an executor that the host provides. Methods that other threads may call are documented as such. All queues
 * are bounded: messages that do not fit are dropped and reported as unreachable, which Raft tolerates.
 *
 * <p>The package does not depend on stores or membership rules, and does not listen on the peer URLs itself.
 */
@NullMarked
package dev.cairn.peers;

import org.jspecify.annotations.NullMarked;
