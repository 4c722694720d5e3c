package dev.cairn.member.membership;

import dev.cairn.member.request.MemberStatus;
import java.util.List;

/**
 * Whether this member has been connected to the members that it needs to commit a request. Immutable and thread-safe.
 */
public final class QuorumContact {
    private final Cluster cluster;
    private final MemberStatus status;
    private final PeerActivity peers;

    public QuorumContact(Cluster cluster, MemberStatus status, PeerActivity peers) {
        this.cluster = cluster;
        this.status = status;
        this.peers = peers;
    }

    /**
     * Whether it has been connected to the leader, or as the leader to a quorum, ever since this
     * {@link System#nanoTime}.
     */
    public boolean heldSince(long sinceNanos) {
        long leader = status.leader();
        long self = cluster.localId();
        if (leader != self) {
            return peers.isActiveSince(leader, sinceNanos);
        }
        List<Member> voters = cluster.view().voters();
        long connected = voters.stream()
                .filter(member -> member.id() == self || peers.isActiveSince(member.id(), sinceNanos))
                .count();
        return connected >= voters.size() / 2 + 1;
    }
}
