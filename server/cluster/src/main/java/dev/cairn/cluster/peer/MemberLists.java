package dev.cairn.cluster.peer;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.ReadGate;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.cairnpb.ListedMember;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Reads which members this member and its peers list. Thread-safe; the requests block. */
final class MemberLists implements MembershipComparison.Source {
    /** A diagnosis makes up to five such requests in a row, on connections that are open. */
    private static final Duration LIMIT = Duration.ofMillis(750);

    private static final String CLUSTER_ID = "x-etcd-cluster-id";

    private final Cluster cluster;
    private final ReadGate reads;
    private final PeerClient client;

    MemberLists(Cluster cluster, ReadGate reads, PeerClient client) {
        this.cluster = cluster;
        this.reads = reads;
        this.client = client;
    }

    /** The list of this member as it is now. */
    List<ListedMember> own() {
        return comparable(cluster.view().members());
    }

    @Override
    public Optional<List<ListedMember>> listOf(long id, boolean upToDate) {
        Member member = cluster.view().member(id);
        try {
            if (id != cluster.localId()) {
                return member == null
                        ? Optional.empty()
                        : Optional.of(Concurrently.firstOf(member, url -> listAt(url, id, upToDate)));
            }
            if (upToDate) {
                awaitRead();
            }
            return Optional.of(own());
        } catch (IOException | ExecutionException | TimeoutException | InterruptedException _) {
            return Optional.empty();
        }
    }

    /** Whether a member of a cluster with another ID responds at the URL. */
    boolean isOfOtherCluster(String url) throws InterruptedException {
        try {
            String theirs = client.get(url, "/members", LIMIT).get().header(CLUSTER_ID);
            return theirs != null && !theirs.equals(clusterId());
        } catch (ExecutionException _) {
            return false;
        }
    }

    private void awaitRead() throws ExecutionException, TimeoutException, InterruptedException {
        CompletableFuture<Long> read = new CompletableFuture<>();
        reads.await(
                Completion.of(read::complete, error -> read.completeExceptionally(new IOException(error.message()))));
        read.get(LIMIT.toNanos(), TimeUnit.NANOSECONDS);
    }

    private List<ListedMember> listAt(String url, long id, boolean upToDate)
            throws IOException, ExecutionException, InterruptedException {
        if (upToDate) {
            get(url, PeerQueries.BARRIER);
        }
        List<Member> members = PeerQueries.members(get(url, "/members"));
        if (members.stream().noneMatch(member -> member.id() == id)) {
            throw new IOException("another member responds at " + url);
        }
        return comparable(members);
    }

    private String get(String url, String path) throws IOException, ExecutionException, InterruptedException {
        PeerClient.Reply reply = client.get(url, path, LIMIT).get();
        if (reply.status() != 200 || !clusterId().equals(reply.header(CLUSTER_ID))) {
            throw new IOException("this cluster does not serve " + url + path);
        }
        return new String(reply.body(), StandardCharsets.UTF_8);
    }

    private String clusterId() {
        return MemberIdentity.hex(cluster.identity().clusterId());
    }

    private static List<ListedMember> comparable(List<Member> members) {
        return members.stream()
                .sorted(Comparator.comparing(Member::id, Long::compareUnsigned))
                .map(member -> ListedMember.newBuilder()
                        .setId(member.id())
                        .setLearner(member.learner())
                        .addAllPeerUrls(new TreeSet<>(member.peerUrls()))
                        .build())
                .toList();
    }
}
