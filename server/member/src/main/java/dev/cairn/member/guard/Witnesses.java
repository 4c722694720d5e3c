package dev.cairn.member.guard;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StopException;
import dev.cairn.proto.historypb.Position;
import dev.cairn.raft.LostLogException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the voters that have reported prove about this member. Without a quorum on one side, nothing shows which side is
 * right, and nobody stops. Neither side can commit then. Valid while the lock of {@link DivergenceGuard} is held.
 *
 * @param own the state that this member has reached
 * @param quorum the size of a quorum of its cluster
 */
record Witnesses(long localId, Position own, List<PeerComparison> voters, int quorum) {
    /** Returns null unless a quorum of voters differs from this member, and agrees with each other. */
    @Nullable
    StopException divergence() {
        List<PeerComparison> against =
                voters.stream().filter(PeerComparison::differs).toList();
        // An agreement from before this index says nothing: all members may have gone their own ways there.
        long index = against.stream()
                .mapToLong(PeerComparison::differenceIndex)
                .min()
                .orElse(0);
        for (PeerComparison one : against) {
            List<PeerComparison> side = against.stream()
                    .filter(other -> other.id() == one.id() || one.agreesWith(other, index))
                    .toList();
            if (side.size() >= quorum) {
                return Divergence.fromMajority(localId, own, side);
            }
        }
        return null;
    }

    /**
     * Returns null unless a voter has seen this member apply entries that it now lacks. A member applies only entries
     * that are durable in its log. After a fork, indexes say nothing about that.
     */
    @Nullable
    LostLogException lostLog(long lastIndexAtStart) {
        long held = Math.max(lastIndexAtStart, own.getIndex());
        for (PeerComparison peer : voters) {
            long seen = peer.viewOf(localId).getSeenIndex();
            if (!peer.isForked() && seen > held) {
                return new LostLogException("member " + MemberIdentity.hex(localId)
                        + " has stopped: its log ends at index " + held + ", but member "
                        + MemberIdentity.hex(peer.id()) + " has seen it apply index " + seen
                        + ". Its data directory is an older copy, or its disk has lost writes. To put back the"
                        + " volumes of all members, stop all of them first. If most voters stop like this, see "
                        + Runbook.DIFFERENT_DATA.link());
            }
        }
        return null;
    }

    /**
     * Whether a quorum has confirmed the state of this member, or too few voters send reports, as beside etcd.
     *
     * @param votes whether this member is a voter
     * @param waitsForReports whether to wait for voters that send reports and have not been compared yet
     */
    boolean confirm(boolean votes, boolean waitsForReports) {
        long same = voters.stream().filter(PeerComparison::matches).count() + (votes ? 1 : 0);
        return same >= quorum
                || voters.stream().noneMatch(peer -> peer.differs() || (waitsForReports && !peer.matches()));
    }
}
