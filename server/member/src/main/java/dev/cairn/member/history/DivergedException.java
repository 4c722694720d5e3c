package dev.cairn.member.history;

import dev.cairn.member.api.Runbook;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.historypb.Position;
import java.util.List;
import java.util.stream.Collectors;

/** This member differs from a majority of the voters, which agree with each other. It must stop. */
public final class DivergedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean forked;
    private final boolean outvoted;

    DivergedException(long localId, Position own, List<PeerHistory> majority) {
        super(message(localId, own, majority), null, true, false);
        forked = isForked(majority);
        outvoted = !forked && majority.stream().allMatch(PeerHistory::isIndependentWitness);
    }

    /** For a leader that sends no reports. A majority has elected it. */
    DivergedException(long localId, Position own, long leader, long index) {
        super(message(localId, own, forkAt(index), "the leader is " + MemberIdentity.hex(leader)), null, true, false);
        forked = true;
        outvoted = false;
    }

    private static String forkAt(long index) {
        return "its history differs from the majority's at log index " + index + ". That happens when members are"
                + " restored from different snapshots, or start on old copies of their volumes. This member"
                + " may have the only copy of acknowledged writes, so keep its directory";
    }

    private static boolean isForked(List<PeerHistory> majority) {
        return majority.stream().anyMatch(PeerHistory::isForked);
    }

    private static String message(long localId, Position own, List<PeerHistory> majority) {
        long index =
                majority.stream().mapToLong(PeerHistory::differenceIndex).min().orElseThrow();
        String parts = StatePart.describe(
                majority.stream().mapToLong(PeerHistory::differingParts).reduce(0, (one, other) -> one | other));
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

    /** Whether the member has applied other entries than the majority. Then only a person may replace it. */
    public boolean isForked() {
        return forked;
    }

    /**
     * Whether each member of the majority has reached its state by itself, from a state that this member had too. If
     * not, the majority may consist of copies of one wrong store, or this member may hold data from elsewhere.
     */
    public boolean isOutvoted() {
        return outvoted;
    }
}
