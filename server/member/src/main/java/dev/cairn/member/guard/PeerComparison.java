package dev.cairn.member.guard;

import dev.cairn.proto.historypb.Comparison;
import dev.cairn.proto.historypb.HistoryReport;
import dev.cairn.proto.historypb.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The comparison of this member with one peer. Guarded by the lock of {@link DivergenceGuard}. */
final class PeerComparison {
    /** The constant by which the sums of both members differ, for as long as neither begins a new sum. */
    private record Offset(long ownSince, long peerSince, long difference) {}

    private final long localId;
    private HistoryReport report;
    private long heardNanos;
    private @Nullable Offset offset;

    // As in Comparison.
    private long seenIndex;
    private long matchedIndex;

    /**
     * Lasts while either process runs, because the other one adopts it. So neither a restart nor a later write that
     * happens to hide the difference ends it.
     */
    private long differsIndex;

    private long differingParts;

    /** Follows from the stored lineages, so it ends if the right files are put back. */
    private long forkIndex;

    PeerComparison(long localId, HistoryReport first) {
        this.localId = localId;
        report = first;
    }

    /** Takes the peer's next report. Reports may arrive late, and in any order. */
    void take(HistoryReport next, AppliedStates own, long nowNanos) {
        // A member that lags has only now reached the index of the previous report.
        compare(own);
        report = next;
        heardNanos = nowNanos;
        compare(own);
        if (!isForked()) {
            seenIndex = Math.max(seenIndex, next.getPosition().getIndex());
        }
    }

    /** Compares with the latest report. Repeating it does no harm. */
    void compare(AppliedStates own) {
        forkIndex = Lineage.forkIndex(own.lineage(), report.getLineage());
        if (forkIndex != 0 || differsIndex != 0) {
            return;
        }
        differsIndex = viewOf(localId).getDiffersIndex();
        differingParts = viewOf(localId).getDifferingParts();
        Position theirs = report.getPosition();
        AppliedStates.Mark ours = own.at(theirs.getIndex());
        if (differsIndex != 0 || ours == null) {
            return;
        }
        Offset before = offset;
        Offset now = new Offset(ours.since(), theirs.getSince(), ours.sum() - theirs.getSum());
        offset = now;
        boolean hasDrifted = before != null
                && before.ownSince() == now.ownSince()
                && before.peerSince() == now.peerSince()
                && before.difference() != now.difference();
        if (hasDrifted || ours.hash() != theirs.getHash()) {
            differsIndex = theirs.getIndex();
            differingParts = theirs.getParts() == 0 ? 0 : theirs.getParts() ^ ours.parts();
        } else {
            matchedIndex = Math.max(matchedIndex, theirs.getIndex());
        }
    }

    /** What the peer has reported about that member; all zero if nothing. */
    Comparison viewOf(long member) {
        return report.getComparisonsList().stream()
                .filter(comparison -> comparison.getMember() == member)
                .findFirst()
                .orElse(Comparison.getDefaultInstance());
    }

    /** What this member reports about the peer. */
    Comparison summary() {
        Comparison.Builder summary = Comparison.newBuilder()
                .setMember(id())
                .setSeenIndex(seenIndex)
                .setMatchedIndex(matchedIndex)
                .setForkIndex(forkIndex)
                .setDiffersIndex(differsIndex)
                .setDifferingParts(differingParts);
        return (isForked() ? summary.setPosition(position()) : summary).build();
    }

    PeerState state() {
        if (report.getOutdated() && !differs()) {
            return new PeerState(id(), position(), false, position().getIndex() + 1, false, true);
        }
        return new PeerState(id(), position(), matches(), differenceIndex(), isForked(), false);
    }

    long id() {
        return report.getMember();
    }

    boolean claimsToVote() {
        return report.getVoter();
    }

    Position position() {
        return report.getPosition();
    }

    /** Whether the peer has a committed entry that comes after this one, in Raft's order of logs. */
    boolean isAheadOf(long term, long index) {
        return report.getLineage().getSpansList().stream()
                .anyMatch(span -> span.getTerm() == term ? span.getLast() > index : span.getTerm() > term);
    }

    long heardNanos() {
        return heardNanos;
    }

    /** Whether the members have applied different entries, so that each may hold writes that the other lacks. */
    boolean isForked() {
        return forkIndex != 0;
    }

    boolean differs() {
        return differenceIndex() != 0;
    }

    /** An index at or before which the members began to differ; 0 if no difference is known. */
    long differenceIndex() {
        return isForked() ? forkIndex : differsIndex;
    }

    /** See {@link StatePart#describe}. */
    long differingParts() {
        return differingParts;
    }

    boolean marksGrants() {
        return report.getMarksGrants();
    }

    /** Whether this process has found the same state in the peer, and no difference since. */
    boolean matches() {
        return matchedIndex != 0 && !differs();
    }

    /**
     * Whether the peer once had this member's state, and has since applied each entry itself instead of copying a
     * store.
     */
    boolean isIndependentWitness() {
        long matched = Math.max(matchedIndex, viewOf(localId).getMatchedIndex());
        return matched != 0 && position().getSince() <= matched;
    }

    /** Whether this peer and the other one report the same state at this index or later, and no difference. */
    boolean agreesWith(PeerComparison other, long index) {
        List<Comparison> views = List.of(viewOf(other.id()), other.viewOf(id()));
        return views.stream().anyMatch(view -> view.getMatchedIndex() >= index)
                && views.stream().noneMatch(view -> view.getForkIndex() != 0 || view.getDiffersIndex() != 0);
    }
}
