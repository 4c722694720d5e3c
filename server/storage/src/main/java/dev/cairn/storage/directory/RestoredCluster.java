package dev.cairn.storage.directory;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.InitialCluster;
import dev.cairn.dns.Names;
import dev.cairn.member.BootstrapMembers;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A new cluster that starts from a snapshot, and this member's identity in it. Each member is restored separately, with
 * the same flags except its name and URLs, and all derive the same IDs. Immutable.
 *
 * @param members in the order of their IDs; none is a learner
 */
public record RestoredCluster(MemberIdentity identity, List<Member> members) {
    /**
     * Derives the cluster from the flags of the restore command. Resolves host names where the texts of URLs differ.
     *
     * @param name the value of {@code --name} for this member
     * @param initialCluster the value of {@code --initial-cluster}
     * @param token the value of {@code --initial-cluster-token}
     * @param advertised the value of {@code --initial-advertise-peer-urls}
     * @throws ConfigException when a URL is invalid
     * @throws StartException when the flags contradict each other; both exceptions have etcd's message
     */
    public static RestoredCluster of(String name, String initialCluster, String token, String advertised, Names names)
            throws ConfigException, StartException, InterruptedException {
        List<EtcdUrl> told = new ArrayList<>();
        for (String url : advertised.split(",", -1)) {
            told.add(EtcdUrl.parse(url));
        }
        Map<String, List<EtcdUrl>> named = InitialCluster.parse(initialCluster);
        List<EtcdUrl> peerUrls = named.get(name);
        if (peerUrls == null) {
            throw new StartException("couldn't find local name \"" + name + "\" in the initial cluster configuration");
        }
        Optional<String> error = AdvertisedUrls.error(name, peerUrls, told, PeerUrlComparison.withoutLog(names));
        if (error.isPresent()) {
            throw new StartException(error.get());
        }
        List<Member> members = BootstrapMembers.of("initial", named, token);
        long self = members.stream()
                .filter(member -> member.name().equals(name))
                .findFirst()
                .orElseThrow()
                .id();
        long cluster = MemberIdentity.clusterId(members.stream().map(Member::id).toList());
        return new RestoredCluster(new MemberIdentity(cluster, self), members);
    }
}
