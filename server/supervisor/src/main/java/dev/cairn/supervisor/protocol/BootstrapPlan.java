package dev.cairn.supervisor.protocol;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.BootstrapMembers;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import java.util.List;
import java.util.stream.Stream;

/**
 * The cluster that a member with {@code --auto-join} bootstraps if none exists. Its IDs are those that etcd derives
 * from the same flags. Immutable.
 *
 * @param members the members of {@code --initial-cluster}, including {@code self}
 * @param formerPeers members of earlier lists, which must have no data. Those that are no learners must also answer,
 *     because they may have the cluster.
 * @param allowed false with {@code --initial-cluster-state=existing}
 */
public record BootstrapPlan(Member self, List<Member> members, List<Member> formerPeers, boolean allowed) {
    public BootstrapPlan {
        members = List.copyOf(members);
        formerPeers = List.copyOf(formerPeers);
    }

    /** @throws StartException if {@code --initial-cluster} does not list this member with its peer URLs */
    public static BootstrapPlan of(ServerConfig config) throws StartException {
        List<Member> members;
        try {
            members = BootstrapMembers.of("initial", config.initialClusterMembers(), config.initialClusterToken());
        } catch (ConfigException e) {
            throw new StartException("error setting up initial cluster: " + e.getMessage(), e);
        }
        Member self = members.stream()
                .filter(member -> member.name().equals(config.name()))
                .findFirst()
                .orElseThrow(() -> new StartException(
                        "couldn't find local name \"" + config.name() + "\" in the initial cluster configuration"));
        // A peer proves that it is the listed member by the URLs that it reports, so names are not resolved.
        List<String> advertised = EtcdUrl.texts(config.initialAdvertisePeerUrls());
        if (!advertised.containsAll(self.peerUrls()) || !self.peerUrls().containsAll(advertised)) {
            throw new StartException("--auto-join needs the same text for this member in --initial-cluster ("
                    + String.join(",", self.peerUrls()) + ") and in --initial-advertise-peer-urls ("
                    + String.join(",", advertised) + ")");
        }
        return new BootstrapPlan(self, members, List.of(), config.bootstrapsCluster());
    }

    /** Two plans have the same ID only if they have the same peer URLs and the same token. */
    public long clusterId() {
        return MemberIdentity.clusterId(members.stream().map(Member::id).toList());
    }

    /** Returns this plan for a member that may bootstrap a cluster, or must not. */
    public BootstrapPlan allowing(boolean bootstraps) {
        return new BootstrapPlan(self, members, formerPeers, bootstraps);
    }

    /**
     * The members to keep on record: these earlier ones and the listed ones. Those that this member is not bound to are
     * recorded as learners.
     *
     * @param binds whether the member binds itself to the listed ones now; see {@code BootstrapConsent}
     */
    public List<Member> union(List<Member> earlier, boolean binds) {
        Stream<Member> listed = members.stream().map(member -> {
            boolean isBound =
                    binds || earlier.stream().anyMatch(other -> !other.learner() && other.hasAnyOf(member.peerUrls()));
            return new Member(member.id(), member.peerUrls(), !isBound, member.name(), List.of());
        });
        return Stream.concat(listed, unlisted(earlier).stream()).toList();
    }

    /** Returns this plan for a member whose earlier processes have recorded these members. */
    public BootstrapPlan after(List<Member> earlier) {
        return new BootstrapPlan(self, members, unlisted(earlier), allowed);
    }

    private List<Member> unlisted(List<Member> others) {
        return others.stream()
                .filter(other -> members.stream().noneMatch(listed -> listed.hasAnyOf(other.peerUrls())))
                .toList();
    }
}
