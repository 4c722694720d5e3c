package dev.cairn.etcdutl.member;

import static dev.cairn.etcdutl.member.MemberSelector.describe;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmResponse;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberListResponse;
import dev.cairn.proto.etcdserverpb.MemberPromoteRequest;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * Changes the members of a running cluster. A change that times out may still take effect, so each attempt begins with
 * a linearizable list of the members. The cluster itself refuses a change that would cost its quorum, because only it
 * knows which peers are connected. Confined to the main thread.
 */
public final class MembershipSteps {
    private final ClusterEndpoints endpoints;
    private final Retries retries;
    private final PrintWriter err;

    /** @param err gets the reasons for waiting */
    public MembershipSteps(ClusterEndpoints endpoints, Duration limit, PrintWriter err) {
        this.endpoints = endpoints;
        this.retries = new Retries(endpoints, new Waiting(limit, err));
        this.err = err;
    }

    /**
     * Returns the ID of the member; empty if there was none.
     *
     * @param force whether the member may still serve
     */
    public OptionalLong remove(MemberSelector selector, boolean mustExist, boolean force, PrintWriter out)
            throws IOException, InterruptedException {
        MemberListResponse cluster = retries.run(this::members);
        List<Member> members = cluster.getMembersList();
        Member member =
                mustExist ? selector.require(members) : selector.find(members).orElse(null);
        if (member == null) {
            out.println("Nothing to remove: " + selector + " is not among the members " + describe(members) + ".");
            return OptionalLong.empty();
        }
        if (voters(members).equals(List.of(member))) {
            throw new IOException(describe(member) + " is the only voter, and cannot be removed");
        }
        if (!force) {
            requireStopped(member, cluster.getHeader());
        }
        // The ID is fixed from here on, because a repair may meanwhile give the same URLs to a new member.
        retries.run(endpoint -> removeAt(endpoint, member.getID()));
        out.println("Removed member " + describe(member) + ".");
        return OptionalLong.of(member.getID());
    }

    /** Silence counts as stopped, because a lost machine gives no other sign. The operator is told what was tried. */
    private void requireStopped(Member member, ResponseHeader cluster) throws IOException {
        List<String> doubts = new ArrayList<>();
        for (String url : candidates(member)) {
            boolean isAdvertised = member.getClientURLsList().contains(url);
            try {
                ResponseHeader header = list(url).getHeader();
                if (header.getMemberId() == member.getID()) {
                    throw new IOException("member " + describe(member) + " still serves; check that it is the right"
                            + " one, then stop it or add --force");
                }
                if (isAdvertised && isSameCluster(cluster, header)) {
                    doubts.add(url + " leads to another member");
                }
            } catch (StatusRuntimeException e) {
                String reason = endpoints.reason(e.getStatus());
                if (isAdvertised && isTlsFailure(e)) {
                    doubts.add(url + ": " + reason);
                } else if (isAdvertised) {
                    // A refused connection is what a stopped member gives. Any other reason is worth a look.
                    String why = e.getCause() instanceof ConnectException ? "" : " (" + reason + ")";
                    err.println("Checked that member " + describe(member) + " does not serve at " + url + why + ".");
                }
            }
        }
        if (!doubts.isEmpty()) {
            throw new IOException("cannot tell whether member " + describe(member) + " has stopped: "
                    + String.join("; ", doubts) + "; check that it is the right one, then add --force");
        }
    }

    private static boolean isTlsFailure(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).anyMatch(SSLException.class::isInstance);
    }

    /** Returns the remaining members. */
    private List<Member> removeAt(String endpoint, long id) throws IOException {
        MemberListResponse list = members(endpoint);
        if (list.getMembersList().stream().noneMatch(member -> member.getID() == id)) {
            return list.getMembersList();
        }
        if (list.getHeader().getMemberId() == id) {
            // It may stop before it has responded, and then nobody could confirm the removal.
            throw Retries.notYet("this is the member to remove; --endpoints must name another one");
        }
        MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(id).build();
        return endpoints
                .call(endpoint, cluster -> cluster.memberRemove(request))
                .getMembersList();
    }

    /** Adds a learner, and returns the {@code --initial-cluster} with which it must start. */
    public String add(String name, List<String> peerUrls, PrintWriter out) throws IOException, InterruptedException {
        List<Member> members = retries.run(endpoint -> addAt(endpoint, name, peerUrls));
        Member added = new MemberSelector(peerUrls, name).require(members);
        out.println("Member " + describe(added) + " is a learner.");
        return members.stream()
                .flatMap(member -> member.getPeerURLsList().stream()
                        .map(url -> (member.equals(added) ? name : MemberSelector.name(member)) + "=" + url))
                .sorted()
                .collect(Collectors.joining(","));
    }

    /**
     * Adds a learner as soon as the cluster has room for one, which it lacks while another member is being replaced.
     * Returns the cluster with the learner.
     */
    MemberListResponse addInTurn(String name, List<String> peerUrls) throws IOException, InterruptedException {
        return retries.run(endpoint -> {
            try {
                addAt(endpoint, name, peerUrls);
            } catch (StatusRuntimeException e) {
                throw Retries.is(e.getStatus(), EtcdError.TOO_MANY_LEARNERS)
                        ? Retries.notYet("no room for a learner; start the member that was replaced before this one,"
                                + " or raise --max-learners")
                        : e;
            }
            return members(endpoint);
        });
    }

    /** An alarm affects the whole cluster, and nobody else ends that of a removed member. */
    void disarm(long memberId, PrintWriter out) throws IOException, InterruptedException {
        AlarmRequest list = AlarmRequest.getDefaultInstance();
        for (AlarmMember alarm : alarm(list).getAlarmsList()) {
            if (alarm.getMemberID() == memberId) {
                alarm(AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                        .setMemberID(memberId)
                        .setAlarm(alarm.getAlarm())
                        .build());
                out.println("Disarmed its alarm " + alarm.getAlarm() + ".");
            }
        }
    }

    private AlarmResponse alarm(AlarmRequest request) throws IOException, InterruptedException {
        return retries.run(endpoint ->
                endpoints.call(endpoint, MaintenanceGrpc::newBlockingStub, maintenance -> maintenance.alarm(request)));
    }

    /** Returns the members, including the learner. */
    private List<Member> addAt(String endpoint, String name, List<String> peerUrls) throws IOException {
        List<Member> members = members(endpoint).getMembersList();
        Member earlier = new MemberSelector(peerUrls, name)
                .find(members)
                .filter(member -> member.getIsLearner()
                        && Set.copyOf(member.getPeerURLsList()).equals(Set.copyOf(peerUrls)))
                .orElse(null);
        for (Member member : members) {
            // A voter that starts again without its data would forget what it has acknowledged.
            if (!member.equals(earlier)
                    && (member.getName().equals(name) || !Collections.disjoint(member.getPeerURLsList(), peerUrls))) {
                throw new IOException("member " + describe(member) + " has this name or peer URL; correct the settings,"
                        + " or to replace it, first run 'etcdutl member remove " + Long.toHexString(member.getID())
                        + "'");
            }
        }
        if (earlier != null) {
            return members;
        }
        MemberAddRequest request = MemberAddRequest.newBuilder()
                .addAllPeerURLs(peerUrls)
                .setIsLearner(true)
                .build();
        return endpoints.call(endpoint, cluster -> cluster.memberAdd(request)).getMembersList();
    }

    public void promote(MemberSelector selector, PrintWriter out) throws IOException, InterruptedException {
        Member promoted = retries.run(endpoint -> {
            Member member = selector.require(members(endpoint).getMembersList());
            if (member.getIsLearner()) {
                requireStarted(member);
                MemberPromoteRequest request =
                        MemberPromoteRequest.newBuilder().setID(member.getID()).build();
                endpoints.call(endpoint, cluster -> cluster.memberPromote(request));
            }
            return member;
        });
        out.println("Member " + describe(promoted) + " is a voter.");
    }

    /** Makes one attempt. The list of members needs no quorum. */
    public StopVerdict okToStop(MemberSelector selector) throws IOException {
        MemberListResponse cluster = anyList();
        Set<Long> serving = Stream.concat(
                        voters(cluster.getMembersList()).stream().flatMap(voter -> clientUrls(voter).stream()),
                        endpoints.all().stream())
                .distinct()
                .flatMap(url -> probe(url).stream())
                .filter(header -> isSameCluster(cluster.getHeader(), header))
                .map(ResponseHeader::getMemberId)
                .collect(Collectors.toSet());
        return StopVerdict.of(selector, cluster.getMembersList(), serving);
    }

    private MemberListResponse anyList() throws IOException {
        List<String> failures = new ArrayList<>();
        for (String endpoint : endpoints.all()) {
            try {
                return ofMember(endpoints.call(
                        endpoint, members -> members.memberList(MemberListRequest.getDefaultInstance())));
            } catch (StatusRuntimeException e) {
                failures.add(endpoint + ": " + endpoints.reason(e.getStatus()));
            }
        }
        throw new IOException(String.join("; ", failures));
    }

    /** Waits until each voter has served a linearizable request at one of its client URLs or at an endpoint. */
    public void awaitVoters(PrintWriter out) throws IOException, InterruptedException {
        MemberListResponse cluster = retries.run(endpoint -> {
            MemberListResponse listed = members(endpoint);
            voters(listed.getMembersList()).forEach(MembershipSteps::requireStarted);
            return listed;
        });
        // After a recovery, the former members are only among the endpoints.
        for (String endpoint : endpoints.all()) {
            requireSameCluster(cluster.getHeader(), probe(endpoint).orElse(cluster.getHeader()), endpoint);
        }
        for (Member member : cluster.getMembersList()) {
            out.println("Member " + describe(member) + " " + await(member, cluster.getHeader()) + ".");
        }
    }

    /** Returns what is known about the member afterwards. */
    private String await(Member member, ResponseHeader cluster) throws IOException, InterruptedException {
        if (member.getIsLearner()) {
            return "is a learner, and was not checked";
        }
        ResponseHeader first = retries.run(clientUrls(member), url -> header(url, cluster));
        if (first.getMemberId() == member.getID()) {
            return "serves";
        }
        return retries.run(candidates(member), url -> {
            if (header(url, cluster).getMemberId() != member.getID()) {
                throw Retries.notYet("this is not member " + describe(member) + "; add its own URL to --endpoints");
            }
            return "serves";
        });
    }

    private ResponseHeader header(String url, ResponseHeader cluster) throws IOException {
        ResponseHeader header = list(url).getHeader();
        requireSameCluster(cluster, header, url);
        return header;
    }

    /** Where the member may be found. Its client URLs can be shared with others, or be valid only in its network. */
    private List<String> candidates(Member member) {
        return Stream.concat(clientUrls(member).stream(), endpoints.all().stream())
                .distinct()
                .toList();
    }

    /** A gRPC proxy shows no ID. */
    private static boolean isSameCluster(ResponseHeader first, ResponseHeader other) {
        return first.getClusterId() == other.getClusterId() || first.getClusterId() == 0 || other.getClusterId() == 0;
    }

    private static void requireSameCluster(ResponseHeader first, ResponseHeader other, String endpoint)
            throws IOException {
        if (!isSameCluster(first, other)) {
            throw new IOException("two clusters serve: " + Long.toHexString(first.getClusterId()) + ", and "
                    + Long.toHexString(other.getClusterId()) + " at " + endpoint
                    + "; correct --endpoints, or stop the members of the old cluster");
        }
    }

    /** A Unix socket may be on another machine, so it counts only if the member has no other URL. */
    static List<String> clientUrls(Member member) {
        List<String> urls = member.getClientURLsList().stream()
                .filter(url -> url.startsWith("http"))
                .toList();
        return urls.isEmpty() ? member.getClientURLsList() : urls;
    }

    /** Makes one attempt. The result is empty if the endpoint does not serve. */
    private Optional<ResponseHeader> probe(String endpoint) {
        try {
            return Optional.of(list(endpoint).getHeader());
        } catch (IOException | StatusRuntimeException e) {
            return Optional.empty();
        }
    }

    /** An initial member has its name from the beginning, so only the client URLs show that a member has started. */
    private static void requireStarted(Member member) {
        if (member.getClientURLsCount() == 0) {
            throw Retries.notYet("member " + describe(member) + " has not started");
        }
    }

    static List<Member> voters(List<Member> members) {
        return members.stream().filter(member -> !member.getIsLearner()).toList();
    }

    private MemberListResponse members(String endpoint) throws IOException {
        return ofMember(list(endpoint));
    }

    /** A gRPC proxy lists the proxies, which have no IDs, in place of the members. */
    static MemberListResponse ofMember(MemberListResponse list) throws IOException {
        if (list.getMembersList().stream().anyMatch(member -> member.getID() == 0)) {
            throw Retries.notYet("this is a gRPC proxy, which hides the members; --endpoints must name a member");
        }
        return list;
    }

    private MemberListResponse list(String endpoint) throws IOException {
        MemberListRequest request =
                MemberListRequest.newBuilder().setLinearizable(true).build();
        return endpoints.call(endpoint, cluster -> cluster.memberList(request));
    }
}
