package dev.cairn.member.guard;

import dev.cairn.proto.historypb.Position;

/**
 * The result of the comparison with one peer, for metrics and the diagnosis. Immutable.
 *
 * @param position the peer's latest report, which outlasts its process
 * @param matches whether the same state was found, and no difference since
 * @param differenceIndex an index at or before which the members began to differ; 0 if no difference is known
 * @param forked whether they have applied different entries, and not only the same ones with different effects
 * @param outdated whether the peer has stopped because it lacks entries that it once had
 */
public record PeerState(
        long member, Position position, boolean matches, long differenceIndex, boolean forked, boolean outdated) {
    public boolean differs() {
        return differenceIndex != 0;
    }
}
