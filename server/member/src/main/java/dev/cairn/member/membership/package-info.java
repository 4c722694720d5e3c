/**
 * The members of the cluster according to the log: IDs, URLs, names and the cluster version. Also the changes to them.
 *
 * <p>The apply loop writes {@link dev.cairn.member.membership.Cluster}; any thread reads it through immutable views.
 * The package contains etcd's rules for deriving IDs and its formats for storing members.
 * {@link dev.cairn.member.membership.Reconfiguration} checks a change before it is proposed.
 * {@link dev.cairn.member.membership.RaftGroup} is the interface to the Raft loop, and
 * {@link dev.cairn.member.membership.PeerActivity} the interface to the peer connections; the package depends on
 * nothing else of either.
 */
@NullMarked
package dev.cairn.member.membership;

import org.jspecify.annotations.NullMarked;
