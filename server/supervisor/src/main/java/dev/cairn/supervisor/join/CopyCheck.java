package dev.cairn.supervisor.join;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairRecord;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the only voter of a cluster may open its files although its list names other members. The files may
 * be a copy from before the cluster grew. A leader exposes the old copy of any other member, but a sole voter needs no
 * leader, and would serve as a second cluster. Immutable.
 *
 * <p>The first row that applies counts.
 *
 * <pre>
 * the listed peers                                                        the member
 * one has the URLs on record in the directory, or runs with its ID        is a clone, and never starts
 * one has started in this bootstrap, and the directory does not know it   is an old copy, and never starts
 * anything else, if the directory has ever known a peer                   starts
 * one runs without directory IDs, as etcd does                            starts
 * one runs another bootstrap, with a leader                               waits
 * one is silent                                                           waits
 * otherwise                                                               starts
 * </pre>
 *
 * <p>The second row is a proof: a sole voter stores the directory ID of a new member before it accepts any message from
 * it. The third row lets a cluster restart after it has shrunk or was recovered, when its list may name members that
 * are gone for good.
 *
 * @param own the IDs in the data directory
 * @param peerUrls the URLs of the other listed members
 * @param recordedUrls the URLs under which the directory has served; empty if they are not on record
 */
public record CopyCheck(DirectoryIds own, List<String> peerUrls, List<String> recordedUrls) {
    /**
     * Returns null if the member needs no check.
     *
     * @param own null if no member has started on the directory
     */
    public static @Nullable CopyCheck of(ServerConfig config, RepairRecord record, @Nullable DirectoryIds own) {
        if (own == null) {
            return null;
        }
        // A directory has no record if it has only run without --auto-repair.
        boolean isSoleVoter = record.members().isEmpty()
                ? !own.knowsAnyPeer()
                : record.members().stream().allMatch(member -> member.learner() != (member.id() == own.owner()));
        List<String> advertised = EtcdUrl.texts(config.initialAdvertisePeerUrls());
        List<String> listed = config.initialPeerUrlsOfOthers().stream()
                .filter(url -> !advertised.contains(url))
                .toList();
        List<String> recorded = record.members().stream()
                .filter(member -> member.id() == own.owner())
                .flatMap(member -> member.peerUrls().stream())
                .toList();
        return isSoleVoter && !listed.isEmpty() ? new CopyCheck(own, listed, recorded) : null;
    }

    /** Why the member must not start, given the answers by URL; null if it may. */
    @Nullable
    public Refusal refusal(Map<String, Presence> answers) {
        if (!recordedUrls.isEmpty() && peerUrls.containsAll(recordedUrls)) {
            return Obstacle.COPY_OF_PEER.with(String.join(",", recordedUrls));
        }
        List<Presence> peers = peerUrls.stream()
                .map(url -> Presence.at(url, answers))
                .filter(Objects::nonNull)
                .toList();
        List<Presence> running =
                peers.stream().filter(peer -> peer.kind() == Presence.Kind.RUNS).toList();
        for (Presence peer : peers) {
            if (peer.kind() == Presence.Kind.RUNS && hasSameDirectory(peer)) {
                return Obstacle.COPY_OF_PEER.with(String.join(",", peer.peerUrls()));
            }
            if (hasJoinedLater(peer)) {
                return Obstacle.OLD_COPY.with(String.join(",", peer.peerUrls()));
            }
        }
        if (own.knowsAnyPeer()
                || running.stream().anyMatch(peer -> peer.directoryIds().isEmpty())) {
            return null;
        }
        if (running.stream().anyMatch(peer -> peer.hasLeader() && isForeign(peer))) {
            return Obstacle.SEVERAL_CLUSTERS.with();
        }
        return peerUrls.stream()
                .filter(url -> peers.stream().noneMatch(peer -> peer.peerUrls().contains(url)))
                .findFirst()
                .map(Obstacle.MAY_HAVE_GROWN::with)
                .orElse(null);
    }

    private boolean hasSameDirectory(Presence peer) {
        DirectoryIds its = DirectoryIds.parse(peer.directoryIds());
        return its != null && its.directory() == own.directory();
    }

    private boolean isForeign(Presence peer) {
        return DirectoryIds.conflict(own.toString(), peer.directoryIds());
    }

    private boolean hasJoinedLater(Presence peer) {
        DirectoryIds its = DirectoryIds.parse(peer.directoryIds());
        if (its == null || own.knows(its.owner()) || isForeign(peer)) {
            return false;
        }
        // A member that was removed before this one joined is unknown too, but has neither a leader nor this one's ID.
        boolean mayBeEarlier = own.knowsAnyPeer() && !peer.hasLeader();
        boolean isLater = its.knows(own.owner()) || (its.bootstrapId() == own.bootstrapId() && !mayBeEarlier);
        return isLater && peer.members().stream().anyMatch(member -> member.id() == its.owner() && member.published());
    }
}
