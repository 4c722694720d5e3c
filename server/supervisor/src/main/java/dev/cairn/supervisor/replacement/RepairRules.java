package dev.cairn.supervisor.replacement;

import dev.cairn.gotext.GoDuration;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.PeerActivity;
import dev.cairn.member.membership.RepairIds;
import dev.cairn.member.membership.Replaced;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Refusal;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a member may be replaced now. The rules apply regardless of {@code --strict-reconfig-check}.
 * Immutable and thread-safe.
 */
final class RepairRules {
    /** How long a voter must have been connected to count as healthy, as in the strict check. */
    private static final Duration HEALTHY = Duration.ofSeconds(5);

    /**
     * For this long after a repair has removed a member, no other member is removed until the successor is added. After
     * that the removed member may be gone for good, and must not block other repairs.
     */
    private static final Duration TURN = Duration.ofSeconds(30);

    /** The pauses after a member's first to fourth repair within the window. A sixth repair is refused. */
    private static final List<Duration> PAUSES =
            List.of(Duration.ofSeconds(10), Duration.ofSeconds(30), Duration.ofSeconds(90), Duration.ofSeconds(270));

    private static final Duration WINDOW = Duration.ofHours(24);

    private final MemberIdentity local;
    private final PeerActivity peers;
    private final int learnersMax;
    private final Replacements.Host host;

    RepairRules(Replacements.Parts parts) {
        local = parts.cluster().identity();
        peers = parts.peers();
        learnersMax = parts.config().maxLearners();
        host = parts.host();
    }

    /** The connected voters other than the member with this ID. Any of them may have to send its store. */
    List<Member> sources(Cluster.View view, long oldId) {
        return view.voters().stream()
                .filter(voter -> voter.id() != oldId)
                .filter(voter -> voter.id() == local.memberId() || peers.isActive(voter.id()))
                .toList();
    }

    /**
     * Why the member may not be removed now; null if it may. A member is removed only if a successor could be added
     * afterwards.
     *
     * @param isRoutine see {@link Replaced#routine}
     */
    @Nullable
    Refusal removalRefusal(Cluster.View view, Member old, boolean mayBeConnected, boolean isRoutine) {
        if (!mayBeConnected && peers.isActive(old.id())) {
            return Obstacle.STILL_CONNECTED.with(Refusal.label(old));
        }
        for (Replaced other : view.replaced()) {
            if (other.vacant() && age(other).compareTo(TURN) < 0) {
                return Obstacle.OTHER_REPAIR.with(Refusal.label(other.member()));
            }
        }
        Refusal refusal = successorRefusal(view, old);
        return refusal != null || isRoutine ? refusal : repeatRefusal(view, old);
    }

    /** Why a successor of this member may not be added now; null if it may. The member may be removed, or new. */
    @Nullable
    Refusal successorRefusal(Cluster.View view, Member old) {
        if (view.intended().excludes(old.peerUrls())) {
            return Obstacle.NOT_INTENDED.with(String.join(",", view.intended().peerUrls()));
        }
        long sinceNanos = host.clock().nanos() - HEALTHY.toNanos();
        List<Member> voters = view.voters();
        long healthy = sources(view, old.id()).stream()
                .filter(voter -> voter.id() == local.memberId() || peers.isActiveSince(voter.id(), sinceNanos))
                .count();
        int quorum = voters.size() / 2 + 1;
        if (healthy < quorum) {
            return Obstacle.NO_HEALTHY_QUORUM.with(healthy, voters.size(), GoDuration.format(HEALTHY), quorum);
        }
        Member repairing = RepairIds.awaitingPromotion(local.clusterId(), view);
        if (repairing != null && repairing.id() != old.id()) {
            Obstacle obstacle = isSuccessor(view, repairing) ? Obstacle.OTHER_REPAIR : Obstacle.OTHER_JOIN;
            return obstacle.with(Refusal.label(repairing));
        }
        long learners = view.members().stream()
                .filter(member -> member.learner() && member.id() != old.id())
                .count();
        return learners < learnersMax ? null : Obstacle.NO_ROOM_FOR_LEARNER.with(learners, learnersMax);
    }

    private @Nullable Refusal repeatRefusal(Cluster.View view, Member old) {
        List<Duration> ages = view.replaced().stream()
                .filter(earlier -> !earlier.routine() && earlier.member().hasAnyOf(old.peerUrls()))
                .map(this::age)
                .filter(age -> age.compareTo(WINDOW) < 0)
                .sorted()
                .toList();
        if (ages.size() > PAUSES.size()) {
            return Obstacle.REPAIRED_TOO_OFTEN.with(ages.size(), WINDOW.toHours());
        }
        if (ages.isEmpty()) {
            return null;
        }
        Duration pause = PAUSES.get(ages.size() - 1);
        return ages.getFirst().compareTo(pause) < 0 ? Obstacle.REPAIRED_RECENTLY.with(GoDuration.format(pause)) : null;
    }

    /**
     * The age of a repair, which another machine's clock has dated. The absolute value is used, so that a time far in
     * the future does not block repairs until then.
     */
    private Duration age(Replaced repair) {
        return Duration.ofMillis(host.wallClockMillis() - repair.atMillis()).abs();
    }

    /** Whether a repair has ever removed a member at the URLs of this one. */
    static boolean isSuccessor(Cluster.View view, Member member) {
        return view.replaced().stream().anyMatch(earlier -> earlier.member().hasAnyOf(member.peerUrls()));
    }
}
