package dev.cairn.etcdutl.member;

import static dev.cairn.etcdutl.member.MemberSelector.describe;

import dev.cairn.config.ConfigException;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.MemberUrls;
import dev.cairn.proto.cairnpb.MembersComparison;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberListResponse;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.MoveLeaderRequest;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Declares the {@link KeptMembers} as the intended members of a cluster, and shrinks it to them. Each step lists the
 * members, finds out which of them serve, and removes one. No decision outlives its step, so the command can be
 * interrupted anywhere, and it sees the members that join or are repaired meanwhile. Used once, by the main thread.
 */
public final class MemberTrim {
    private final KeptMembers kept;
    private final ClusterEndpoints endpoints;
    private final Waiting waiting;
    private final Retries retries;
    private final PrintWriter out;
    private final PrintWriter err;
    private final MemberUrls intended;
    private final IdleEndpoints idle = new IdleEndpoints();
    private final Set<String> removedPeerUrls = new HashSet<>();

    /** The client URL of the member that took the last removal. All of the user's endpoints may have been removed. */
    private Optional<String> staying = Optional.empty();

    /** Whether the cluster has taken the list, or cannot keep one. */
    private boolean hasDeclared;

    /** @param err gets the reasons for waiting */
    public MemberTrim(KeptMembers kept, ClusterEndpoints endpoints, Duration limit, PrintWriter out, PrintWriter err) {
        this.kept = kept;
        this.endpoints = endpoints;
        this.waiting = new Waiting(limit, err);
        this.retries = new Retries(endpoints, waiting);
        this.out = out;
        this.err = err;
        intended = MemberUrls.newBuilder().addAllPeerURLs(kept.peerUrls()).build();
    }

    /** @param ifRunning whether it is a success that no cluster serves */
    public void run(boolean ifRunning) throws ConfigException, IOException, InterruptedException {
        // Before the first installation, the files with the password and the certificates may be missing too.
        if (ifRunning && IdleEndpoints.haveNoNames(endpoints)) {
            out.println("Nothing to remove: the name of no endpoint exists.");
            return;
        }
        try (idle) {
            boolean done = false;
            while (!done) {
                done = retries.repeat(() -> step(ifRunning && !hasDeclared));
            }
        } catch (IOException e) {
            if (hasDeclared) {
                readmitSurplus();
            }
            throw e;
        }
    }

    /** The members that a failed command leaves behind still vote, so they must stay entitled to a repair. */
    private void readmitSurplus() throws IOException {
        for (String endpoint : endpointsToTry()) {
            try {
                if (compare(endpoint).getDeclared() == MembersComparison.Declared.SAME) {
                    MemberUrls.Builder all = intended.toBuilder();
                    kept.surplus(list(endpoint).getMembersList())
                            .forEach(member -> all.addAllPeerURLs(member.getPeerURLsList()));
                    endpoints.call(endpoint, AdminGrpc::newBlockingStub, admin -> admin.membersDeclare(all.build()));
                }
                return;
            } catch (StatusRuntimeException e) {
                continue;
            }
        }
        err.println("Warning: the list stays declared, so only its members are repaired. Run the command again.");
    }

    private List<String> endpointsToTry() {
        return Stream.concat(staying.stream(), endpoints.all().stream())
                .distinct()
                .toList();
    }

    /** Returns whether nothing is left to do. */
    private boolean step(boolean mayBeIdle) throws IOException, InterruptedException {
        List<String> failures = new ArrayList<>();
        for (String endpoint : endpointsToTry()) {
            MemberListResponse cluster;
            try {
                cluster = MembershipSteps.ofMember(list(endpoint));
            } catch (StatusRuntimeException e) {
                if (Retries.is(e.getStatus(), EtcdError.USER_EMPTY) && isAsIntended(endpoint)) {
                    out.println("Nothing to remove: these are the intended members already.");
                    return true;
                }
                if (!Retries.canPass(e.getStatus())) {
                    throw e;
                }
                failures.add(endpoint + ": " + retries.reason(e.getStatus()));
                continue;
            }
            if (!hasDeclared) {
                // Only a later list of the members has all that have joined before the declaration.
                declare(cluster);
                return false;
            }
            if (compare(endpoint).getDeclared() == MembersComparison.Declared.OTHER) {
                throw new IOException("another command has declared other intended members meanwhile");
            }
            return trim(cluster);
        }
        // The caller may be about to mend the cluster, so a missing quorum alone must not stop it.
        if (mayBeIdle) {
            Optional<String> doubt = idle.doubt(endpoints, kept);
            if (doubt.isEmpty()) {
                out.println(
                        "Nothing was removed, because no cluster serves at " + String.join(",", endpoints.all()) + ".");
                return true;
            }
            failures.add(doubt.get());
        }
        throw Retries.notYet(String.join("; ", failures));
    }

    /** Declares the list through any member that knows the call. */
    private void declare(MemberListResponse cluster) throws IOException {
        kept.requirePlausible(cluster.getMembersList());
        requireOneCluster(cluster.getHeader().getClusterId());
        Collection<String> urls = findServing(cluster).values();
        if (urls.isEmpty()) {
            throw Retries.notYet("no member serves");
        }
        for (String url : urls) {
            try {
                endpoints.call(url, AdminGrpc::newBlockingStub, admin -> admin.membersDeclare(intended));
                hasDeclared = true;
                return;
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
                    throw e;
                }
            }
        }
        err.println("Warning: the members run etcd or an earlier Cairn, and keep no list of intended members.");
        hasDeclared = true;
    }

    /** A name that is out of date may lead to another cluster for a while. */
    private void requireOneCluster(long clusterId) throws IOException {
        for (String endpoint : endpoints.all()) {
            long found;
            try {
                found = list(endpoint).getHeader().getClusterId();
            } catch (StatusRuntimeException e) {
                continue;
            }
            if (found != clusterId) {
                throw Retries.notYet(endpoint + " serves cluster " + Long.toHexString(found)
                        + ", but another endpoint serves " + Long.toHexString(clusterId));
            }
        }
    }

    private MembersComparison compare(String endpoint) throws IOException {
        try {
            return endpoints.call(endpoint, AdminGrpc::newBlockingStub, admin -> admin.membersCompare(intended));
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
                throw e;
            }
            return MembersComparison.getDefaultInstance();
        }
    }

    /** Needs no login, so a deployment can be rolled back to before it had root's password. */
    private boolean isAsIntended(String endpoint) throws IOException {
        MembersComparison found = compare(endpoint);
        return found.getDeclared() == MembersComparison.Declared.SAME && !found.getHasSurplus();
    }

    /** Removes one member, or returns true if there is none to remove. */
    private boolean trim(MemberListResponse cluster) throws IOException, InterruptedException {
        List<Member> members = cluster.getMembersList();
        if (kept.surplus(members).isEmpty()) {
            out.println(
                    (staying.isEmpty() ? "Nothing to remove: the" : "The") + " members are " + describe(members) + ".");
            return true;
        }
        kept.requirePlausible(members);
        Map<Long, String> serving = findServing(cluster);
        Member leaving = kept.next(members, serving.keySet()).orElseThrow();
        List<String> objections = kept.objections(leaving, members, serving.keySet());
        if (!objections.isEmpty()) {
            throw Retries.notYet(String.join("; ", objections));
        }
        Member voter = MembershipSteps.voters(kept.among(members)).stream()
                .filter(member -> serving.containsKey(member.getID()))
                .findFirst()
                .orElseThrow(() -> Retries.notYet("no voter that is to stay serves"));
        if (leaving.getPeerURLsList().stream().anyMatch(removedPeerUrls::contains)) {
            // The time limit ends the command if the member returns after every removal.
            waiting.pause(List.of("member " + describe(leaving) + " has joined again"));
        }
        String url = Objects.requireNonNull(serving.get(voter.getID()));
        staying = Optional.of(url);
        if (!leaving.getIsLearner()) {
            keepLeadership(members, serving, voter, url);
        }
        MemberRemoveRequest request =
                MemberRemoveRequest.newBuilder().setID(leaving.getID()).build();
        endpoints.call(url, stub -> stub.memberRemove(request));
        removedPeerUrls.addAll(leaving.getPeerURLsList());
        out.println("Removed member " + describe(leaving) + ".");
        return false;
    }

    /** Moves the leadership to a voter that stays, unless such a voter leads. A removed leader costs an election. */
    private void keepLeadership(List<Member> members, Map<Long, String> serving, Member voter, String voterUrl)
            throws IOException {
        long leader = endpoints
                .call(
                        voterUrl,
                        MaintenanceGrpc::newBlockingStub,
                        stub -> stub.status(StatusRequest.getDefaultInstance()))
                .getLeader();
        if (kept.among(members).stream().anyMatch(member -> member.getID() == leader)) {
            return;
        }
        String leaderUrl = serving.get(leader);
        if (leaderUrl == null) {
            throw Retries.notYet("the leader must hand over, but it does not serve");
        }
        MoveLeaderRequest request =
                MoveLeaderRequest.newBuilder().setTargetID(voter.getID()).build();
        endpoints.call(leaderUrl, MaintenanceGrpc::newBlockingStub, stub -> stub.moveLeader(request));
        out.println("Moved the leadership to member " + describe(voter) + ".");
    }

    /**
     * For the ID of each member that serves a linearizable request, a URL at which it does. The response says whose it
     * is, because client URLs can be shared, or be valid only in the members' network.
     */
    private Map<Long, String> findServing(MemberListResponse cluster) throws IOException {
        Set<String> urls = new LinkedHashSet<>();
        cluster.getMembersList().forEach(member -> urls.addAll(MembershipSteps.clientUrls(member)));
        urls.addAll(endpoints.all());
        Map<Long, String> serving = new HashMap<>();
        for (String url : urls) {
            try {
                ResponseHeader header = list(url).getHeader();
                if (header.getClusterId() == cluster.getHeader().getClusterId()) {
                    serving.putIfAbsent(header.getMemberId(), url);
                }
            } catch (StatusRuntimeException e) {
                // The objections name the members that are missed.
                continue;
            }
            if (serving.size() == cluster.getMembersCount()) {
                break;
            }
        }
        return serving;
    }

    private MemberListResponse list(String endpoint) throws IOException {
        MemberListRequest request =
                MemberListRequest.newBuilder().setLinearizable(true).build();
        return endpoints.call(endpoint, stub -> stub.memberList(request));
    }
}
