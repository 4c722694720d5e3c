package dev.cairn.member.guard;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.proto.historypb.Position;
import java.util.List;
import java.util.stream.Collectors;

/** The words with which a member stops if it differs from a majority of the voters, which agree with each other. */
final class Divergence {
    private Divergence() {}

    static StopException fromMajority(long localId, Position own, List<PeerComparison> majority) {
        StopReason reason = isForked(majority)
                ? new StopReason.Forked()
                : new StopReason.Diverged(majority.stream().allMatch(PeerComparison::isIndependentWitness));
        return new StopException(reason, message(localId, own, majority));
    }

    /** For a leader that sends no reports. A majority has elected it. */
    static StopException fromLeader(long localId, Position own, long leader, long index) {
        return new StopException(
                new StopReason.Forked(),
                message(localId, own, forkAt(index), "the leader is " + MemberIdentity.hex(leader)));
    }

    private static String forkAt(long index) {
        return "its history differs from the majority's at log index " + index + ". That happens when members are"
                + " restored from different snapshots, or start on old copies of their volumes. This member"
                + " may have the only copy of acknowledged writes, so keep its directory";
    }

    private static boolean isForked(List<PeerComparison> majority) {
        return majority.stream().anyMatch(PeerComparison::isForked);
    }

    private static String message(long localId, Position own, List<PeerComparison> majority) {
        long index = majority.stream()
                .mapToLong(PeerComparison::differenceIndex)
                .min()
                .orElseThrow();
        String parts = StatePart.describe(
                majority.stream().mapToLong(PeerComparison::differingParts).reduce(0, (one, other) -> one | other));
        String cause = isForked(majority)
                ? forkAt(index)
                : "its data differs from the majority's at log index " + index
                        + (parts.isEmpty() ? "" : ", in " + parts) + ". Its files are unchanged";
        String theirs = majority.stream()
                .map(peer -> MemberIdentity.hex(peer.id()) + " has " + describe(peer.position()))
                .collect(Collectors.joining("; "));
        return message(localId, own, cause, theirs);
    }

    private static String message(long localId, Position own, String cause, String theirs) {
        return "member " + MemberIdentity.hex(localId) + " has stopped: " + cause + ". It has " + describe(own) + "; "
                + theirs + ". See " + Runbook.DIFFERENT_DATA.link();
    }

    static String describe(Position position) {
        return position.getKeys() + " keys at revision " + position.getRevision() + " and log index "
                + position.getIndex();
    }
}
