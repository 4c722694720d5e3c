package dev.cairn.member.repair;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.api.StartException;
import dev.cairn.member.membership.Founders;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import java.util.List;

/**
 * The cluster that a member with {@code --auto-join} founds if none exists. Its IDs are those that etcd derives from
 * the same flags. Immutable.
 *
 * @param members the members of {@code --initial-cluster}, including {@code self}
 * @param allowed false with {@code --initial-cluster-state=existing}
 */
public record FoundingPlan(Member self, List<Member> members, boolean allowed) {
    public FoundingPlan {
        members = List.copyOf(members);
    }

    /** @throws StartException if {@code --initial-cluster} does not list this member with its peer URLs */
    public static FoundingPlan of(ServerConfig config) throws StartException {
        List<Member> members;
        try {
            members = Founders.of("initial", config.initialClusterMembers(), config.initialClusterToken());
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
        return new FoundingPlan(self, members, config.foundsCluster());
    }

    /** Two plans have the same ID only if they have the same peer URLs and the same token. */
    public long clusterId() {
        return MemberIdentity.clusterId(members.stream().map(Member::id).toList());
    }

    /** Returns this plan for a member that must not found a cluster. */
    FoundingPlan forbidden() {
        return new FoundingPlan(self, members, false);
    }
}
