package dev.cairn.member;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.InitialCluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Derives the members of a new cluster, as etcd does. Stateless. */
public final class BootstrapMembers {
    private BootstrapMembers() {}

    /**
     * Returns the members with these names and peer URLs, in the order of their IDs.
     *
     * @param source "initial" or "discovery", for the error
     */
    public static List<Member> of(String source, Map<String, List<EtcdUrl>> named, String token) throws StartException {
        Set<String> urls = new HashSet<>();
        if (named.values().stream().flatMap(List::stream).anyMatch(url -> !urls.add(url.text()))) {
            throw new StartException(source + " cluster " + InitialCluster.text(named) + " has duplicate url");
        }
        List<Member> members = new ArrayList<>();
        named.forEach((memberName, places) -> {
            List<String> texts = places.stream().map(EtcdUrl::text).toList();
            members.add(new Member(MemberIdentity.memberId(texts, token), texts, false, memberName, List.of()));
        });
        members.sort((x, y) -> Long.compareUnsigned(x.id(), y.id()));
        return List.copyOf(members);
    }
}
