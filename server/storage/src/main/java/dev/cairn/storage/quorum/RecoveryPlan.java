package dev.cairn.storage.quorum;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Which of the examined directories becomes the new cluster, and what that may lose. Immutable.
 *
 * <p>The newest log is chosen as in an election. So if the examined voters include one of every quorum, it has every
 * acknowledged write. Learners may be chosen, but do not count for that. Neither does a directory that cannot show that
 * it has served: it may have been emptied.
 */
public record RecoveryPlan(Survivor chosen, List<Survivor> survivors) {
    /**
     * @throws StartException when the directories are of different clusters, contradict each other, or none is usable
     */
    public static RecoveryPlan of(List<Survivor> survivors) throws StartException {
        List<Survivor> identified =
                survivors.stream().filter(each -> each.log() != null).toList();
        if (identified.stream().map(RecoveryPlan::cluster).distinct().count() > 1) {
            throw new StartException("the directories are of different clusters: "
                    + identified.stream()
                            .map(each -> each.dataDir() + " of " + cluster(each))
                            .collect(Collectors.joining(", ")));
        }
        List<String> contradictions = Contradictions.among(survivors);
        if (!contradictions.isEmpty()) {
            throw new StartException("the directories contradict each other: " + String.join("; ", contradictions)
                    + ". One was emptied, restored or bootstrapped again, so their positions say nothing."
                    + " Compare revision"
                    + " and keys above, and give only directories with the data that you want");
        }
        Optional<Survivor> newest = survivors.stream()
                .filter(Survivor::isUsable)
                .max(Comparator.comparing(each -> each.position().orElseThrow()));
        if (newest.isEmpty()) {
            throw new StartException("no directory is usable; try those of other members, or restore a backup");
        }
        return new RecoveryPlan(newest.get(), List.copyOf(survivors));
    }

    private static String cluster(Survivor survivor) {
        return MemberIdentity.hex(
                Objects.requireNonNull(survivor.log()).identity().clusterId());
    }

    /** The unusable directories whose logs go on after the chosen one's. */
    public List<Survivor> newerButUnusable() {
        Survivor.Position kept = chosen.position().orElseThrow();
        return survivors.stream()
                .filter(each -> each.position().orElse(kept).compareTo(kept) > 0)
                .toList();
    }

    /** The members of which no usable directory was examined. */
    public List<Member> unseen() {
        return chosen.members().stream()
                .filter(member -> survivors.stream().noneMatch(each -> each.isUsable() && each.belongsTo(member)))
                .toList();
    }

    /** The usable directories that cannot show that they have served. */
    public List<Survivor> unproven() {
        return survivors.stream()
                .filter(each -> each.isUsable() && each.log() != null && !each.hasServed())
                .toList();
    }

    /**
     * Whether the chosen directory has every write that the cluster has acknowledged, unless an examined one is an
     * older copy of itself. Nothing in a directory shows that.
     */
    public boolean losesNothing() {
        Survivor.Log log = chosen.log();
        // The log may have newer members than the store. Databases of etcd 3.5 list some voters as learners.
        boolean votersAreCertain = log != null
                && !log.changesMembers()
                && (Objects.requireNonNull(chosen.content()).database() == null
                        || chosen.members().stream().noneMatch(Member::learner));
        return votersAreCertain
                && !chosen.isCorrupt()
                && newerButUnusable().isEmpty()
                && voters(chosen.members()) - provenVoters() < quorum();
    }

    /** Whether the usable directories are a quorum, so that their members could simply be started. */
    public boolean hasQuorum() {
        return provenVoters() >= quorum();
    }

    private long provenVoters() {
        return voters(chosen.members().stream()
                .filter(member -> survivors.stream()
                        .anyMatch(each -> each.isUsable() && each.hasServed() && each.belongsTo(member)))
                .toList());
    }

    private long quorum() {
        return voters(chosen.members()) / 2 + 1;
    }

    private static long voters(List<Member> members) {
        return members.stream().filter(member -> !member.learner()).count();
    }
}
