package dev.cairn.supervisor.protocol;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.IntendedMembers;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A member's answer to a {@code PresenceRound}: whether it is empty, and otherwise which cluster it runs. Immutable.
 *
 * @param peerUrls the URLs of the member that answers. A name may be out of date and lead to another machine, so an
 *     answer counts only for these URLs.
 * @param clusterId for RUNS, the ID of its cluster; for UNDECIDED and EMPTY, the ID of the cluster that it would
 *     bootstrap, or 0 if it bootstraps none
 * @param members for RUNS, the members as far as it has applied its log; for STOPPED, those that it has recorded;
 *     otherwise those of its list
 * @param directoryIds for RUNS and STOPPED, the directory IDs that it knows; may be empty
 */
public record Presence(
        Kind kind,
        List<String> peerUrls,
        long clusterId,
        List<Member> members,
        String directoryIds,
        boolean hasLeader,
        IntendedMembers intended) {
    /** The kinds of answer. */
    public enum Kind {
        /** The member has no data, and looks for its cluster. Nobody may bootstrap on this answer. */
        UNDECIDED,
        /** The member has no data, and has given its {@code BootstrapConsent}. */
        EMPTY,
        /** The member has belonged to a cluster, and does not run: it has been removed, or waits for its peers. */
        STOPPED,
        /** The member runs on its data, with or without a quorum. */
        RUNS
    }

    public Presence {
        peerUrls = List.copyOf(peerUrls);
        members = List.copyOf(members);
    }

    /** The answer of a member that knows no intended members. */
    public Presence(
            Kind kind,
            List<String> peerUrls,
            long clusterId,
            List<Member> members,
            String directoryIds,
            boolean hasLeader) {
        this(kind, peerUrls, clusterId, members, directoryIds, hasLeader, IntendedMembers.NONE);
    }

    public boolean hasData() {
        return kind == Kind.STOPPED || kind == Kind.RUNS;
    }

    /** Whether this peer has applied the removal of a member, and intends one at its URLs nevertheless. */
    public boolean recalls(MemberIdentity removed, List<String> urls) {
        return hasLeader
                && clusterId == removed.clusterId()
                && intended.names(urls)
                && members.stream().noneMatch(member -> member.id() == removed.memberId());
    }

    /** The answer at this URL; null if there is none, or if it is from a member that does not have the URL. */
    public static @Nullable Presence at(String url, Map<String, Presence> answers) {
        Presence answer = answers.get(url);
        return answer != null && answer.peerUrls().contains(url) ? answer : null;
    }

    public static Presence empty(BootstrapPlan plan, boolean consents) {
        Kind kind = consents ? Kind.EMPTY : Kind.UNDECIDED;
        long clusterId = plan.allowed() ? plan.clusterId() : 0;
        return new Presence(kind, plan.self().peerUrls(), clusterId, plan.members(), "", false);
    }

    public static Presence stopped(List<String> peerUrls, List<Member> members, String directoryIds) {
        return new Presence(Kind.STOPPED, peerUrls, 0, members, directoryIds, false);
    }

    /** @param advertised the URLs to report while the member has not applied the entry that adds it */
    public static Presence running(Cluster cluster, List<String> advertised, String directoryIds, boolean hasLeader) {
        Cluster.View view = cluster.view();
        Member self = view.member(cluster.localId());
        List<String> urls = self == null ? advertised : self.peerUrls();
        return new Presence(
                Kind.RUNS,
                urls,
                cluster.identity().clusterId(),
                view.members(),
                directoryIds,
                hasLeader,
                view.intended());
    }
}
