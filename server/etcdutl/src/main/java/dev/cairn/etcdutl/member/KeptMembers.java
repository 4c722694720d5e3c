package dev.cairn.etcdutl.member;

import static dev.cairn.etcdutl.member.MemberSelector.describe;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.InitialCluster;
import dev.cairn.proto.etcdserverpb.Member;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The members that are to stay, and the rules by which the others may leave. A member is recognized by a peer URL,
 * because it has no name before its first start. Immutable.
 */
public final class KeptMembers {
    /** The peer URLs by name, in the order of the argument. */
    private final Map<String, List<EtcdUrl>> urls;

    private KeptMembers(Map<String, List<EtcdUrl>> urls) {
        this.urls = urls;
    }

    /** @param text has the form of {@code --initial-cluster} */
    public static KeptMembers parse(String text) throws ConfigException {
        Map<String, List<EtcdUrl>> urls = InitialCluster.parse(text);
        if (urls.isEmpty()) {
            throw new ConfigException("--keep must list at least one member");
        }
        return new KeptMembers(urls);
    }

    int size() {
        return urls.size();
    }

    /** The peer URLs by name. */
    public Map<String, List<EtcdUrl>> urls() {
        return Collections.unmodifiableMap(urls);
    }

    /** All peer URLs. */
    public List<String> peerUrls() {
        return urls.values().stream().flatMap(List::stream).map(EtcdUrl::text).toList();
    }

    /** The members that are not listed. */
    List<Member> surplus(List<Member> members) {
        return members.stream()
                .filter(member -> urls.keySet().stream().noneMatch(name -> hasUrlOf(name, member)))
                .toList();
    }

    /** The members that are listed, in the order of the list. */
    List<Member> among(List<Member> members) {
        return urls.keySet().stream()
                .flatMap(name -> members.stream().filter(member -> hasUrlOf(name, member)))
                .distinct()
                .toList();
    }

    /** @throws IOException if the list is mistyped, or is meant for another cluster */
    void requirePlausible(List<Member> members) throws IOException {
        if (among(members).isEmpty()) {
            throw new IOException("--keep has the peer URL of none of the members " + describe(members));
        }
        for (Member member : surplus(members)) {
            if (urls.containsKey(member.getName())) {
                throw new IOException("--keep has the name of member " + describe(member) + ", but another peer URL");
            }
        }
    }

    /**
     * The member to remove next; empty if there is none. Learners go first, because a listed member may wait for their
     * place. Voters that are down follow, because only their removal cannot lower the number of tolerated failures.
     *
     * @param serving the IDs of the members that have just served a linearizable request
     */
    Optional<Member> next(List<Member> members, Set<Long> serving) {
        return surplus(members).stream()
                .min(Comparator.comparing((Member member) -> !member.getIsLearner())
                        .thenComparing(member -> serving.contains(member.getID())));
    }

    /**
     * The reasons why a member must not be removed now. A voter may leave only while every listed member serves, and
     * while those that serve are a quorum without it. A listed member that is missing may be between the two steps of a
     * repair, or its entry may be mistyped, so that the voter is the one that was meant.
     */
    List<String> objections(Member leaving, List<Member> members, Set<Long> serving) {
        List<String> objections = new ArrayList<>();
        if (leaving.getIsLearner()) {
            return objections;
        }
        for (String name : urls.keySet()) {
            if (members.stream().noneMatch(member -> hasUrlOf(name, member))) {
                objections.add(name + " is to stay, but is not a member");
            }
        }
        for (Member member : among(members)) {
            if (!serving.contains(member.getID())) {
                objections.add("member " + describe(member) + " is to stay, but "
                        + (member.getIsLearner() ? "is still a learner" : "does not serve"));
            }
        }
        List<Member> left = new ArrayList<>(MembershipSteps.voters(members));
        left.remove(leaving);
        long healthy =
                left.stream().filter(voter -> serving.contains(voter.getID())).count();
        if (healthy <= left.size() / 2) {
            objections.add("without member " + describe(leaving) + ", only " + healthy + " of " + left.size()
                    + " voters are known to serve");
        }
        return objections;
    }

    private boolean hasUrlOf(String name, Member member) {
        return !Collections.disjoint(EtcdUrl.texts(urls.getOrDefault(name, List.of())), member.getPeerURLsList());
    }
}
