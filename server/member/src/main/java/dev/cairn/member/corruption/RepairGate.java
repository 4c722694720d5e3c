package dev.cairn.member.corruption;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.PeerActivity;
import dev.cairn.member.thread.NanoClock;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Whether a member that is damaged but can still serve may stop for its repair: only if the other voters are a quorum
 * without it. Immutable and thread-safe.
 */
public final class RepairGate {
    private static final long CONNECTED_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Two damaged members that wait for the return of a third must not both stop when it comes. */
    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final boolean enabled;
    private final Cluster cluster;
    private final PeerActivity peers;
    private final NanoClock clock;

    /** @param enabled whether the member repairs itself */
    public RepairGate(boolean enabled, Cluster cluster, PeerActivity peers, NanoClock clock) {
        this.enabled = enabled;
        this.cluster = cluster;
        this.peers = peers;
        this.clock = clock;
    }

    public boolean isOpen() {
        long self = cluster.identity().memberId();
        List<Member> voters = cluster.view().voters();
        long turn = voters.stream().filter(voter -> voter.id() < self).count();
        long since = clock.nanos() - CONNECTED_NANOS - turn * TURN_NANOS;
        long others = voters.stream()
                .filter(voter -> voter.id() != self && peers.isActiveSince(voter.id(), since))
                .count();
        return enabled && others > voters.size() / 2;
    }
}
