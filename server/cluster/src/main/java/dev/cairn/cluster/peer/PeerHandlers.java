package dev.cairn.cluster.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.cairn.member.corruption.LocalHashes;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.ReadGate;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import dev.cairn.proto.EtcdError;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.http.StatusHandlers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP paths of the peer port and their responses. Responses that other members or tools parse are byte for byte
 * those of etcd. Thread-safe.
 */
public final class PeerHandlers {
    private static final Logger LOG = LoggerFactory.getLogger(PeerHandlers.class);

    static final String CLUSTER_ID = "X-Etcd-Cluster-Id";
    static final String HASH_KV = "/members/hashkv";
    static final String COMPACTED = "mvcc: required revision has been compacted";
    static final String FUTURE_REVISION = "mvcc: required revision is a future revision";
    static final String CLUSTER_ID_MISMATCH = "cluster ID mismatch";

    private static final String MEMBERS = "/members";
    static final String PROMOTE = "/members/promote/";
    private static final String DOWNGRADE_ENABLED = "/downgrade/enabled";
    private static final String PROBING = "/raft/probing";

    /** Carries out a promotion that another member has forwarded in this request. */
    public interface Promoter {
        void promote(long memberId, HttpRequest request, Completion<List<Member>> completion);
    }

    private final Cluster cluster;
    private final LocalHashes hashes;
    private final ReadGate reads;
    private final Promoter promotion;
    private final Executor fullScans;
    private final BooleanSupplier isReplica;

    /**
     * @param fullScans runs tasks that read the whole store
     * @param isReplica whether this member is a replica
     */
    public PeerHandlers(
            Cluster cluster,
            LocalHashes hashes,
            ReadGate reads,
            Promoter promotion,
            Executor fullScans,
            BooleanSupplier isReplica) {
        this.cluster = cluster;
        this.hashes = hashes;
        this.reads = reads;
        this.promotion = promotion;
        this.fullScans = fullScans;
        this.isReplica = isReplica;
    }

    /** Creates the router for all paths, including the lease requests. */
    public Router router(LeaseForwarding leases, Supplier<StatusHandlers.Versions> versions) {
        Router router = Router.plain();
        StatusHandlers.addVersion(router, versions);
        router.any(MEMBERS, forMethod("GET", this::members));
        router.under(PROMOTE, forMethod("POST", this::promote));
        router.any(HASH_KV, forMethod("GET", this::hashKv));
        router.any(DOWNGRADE_ENABLED, forMethod("GET", this::downgradeEnabled));
        router.any(PROBING, request -> completedFuture(probe()));
        leases.addTo(router);
        return router;
    }

    static HttpHandler forMethod(String method, HttpHandler page) {
        return request -> request.method().equals(method)
                ? page.handle(request)
                : completedFuture(
                        HttpResponse.plain(405, "Method Not Allowed\n").with("Allow", method));
    }

    private CompletionStage<HttpResponse> members(HttpRequest request) {
        return completedFuture(
                withClusterId(HttpResponse.json(200, json(cluster.view().members()))));
    }

    private CompletionStage<HttpResponse> promote(HttpRequest request) {
        String text = request.path().substring(PROMOTE.length());
        long id;
        try {
            id = Long.parseUnsignedLong(text);
        } catch (NumberFormatException e) {
            return completedFuture(
                    withClusterId(HttpResponse.plain(404, "member " + text + " not found in cluster\n")));
        }
        CompletableFuture<HttpResponse> answer = new CompletableFuture<>();
        Completion<List<Member>> promoted = Completion.of(
                members -> answer.complete(withClusterId(HttpResponse.json(200, json(members)))), error -> {
                    LOG.atWarn()
                            .setMessage("failed to promote a member")
                            .addKeyValue("member-id", MemberIdentity.hex(id))
                            .addKeyValue("error", error.message())
                            .log();
                    answer.complete(withClusterId(refusal(error)));
                });
        // Only the leader knows the progress of a learner. A member that was paused may no longer be the leader, so
        // leadership is confirmed first.
        reads.await(promoted.after(index -> promotion.promote(id, request, promoted)));
        return answer;
    }

    /** With the messages of etcd's membership errors, which differ from those that clients get. */
    private static HttpResponse refusal(EtcdError error) {
        return switch (error) {
            case MEMBER_NOT_FOUND -> HttpResponse.plain(404, "membership: ID not found\n");
            case MEMBER_NOT_LEARNER -> HttpResponse.plain(412, "membership: can only promote a learner member\n");
            case LEARNER_NOT_READY -> HttpResponse.plain(412, error.message() + "\n");
            default -> HttpResponse.json(500, "{\"message\":\"Internal Server Error\"}");
        };
    }

    private CompletionStage<HttpResponse> hashKv(HttpRequest request) {
        String asked = request.header(CLUSTER_ID.toLowerCase(java.util.Locale.ROOT));
        if (asked != null && !asked.isEmpty() && !asked.equals(clusterId())) {
            return completedFuture(HttpResponse.plain(412, CLUSTER_ID_MISMATCH + "\n"));
        }
        if (isReplica.getAsBoolean()) {
            // If the hash differed, an etcd leader would raise CORRUPT for the cluster. It skips a member without one.
            return completedFuture(HttpResponse.plain(503, "a replica takes no part in corruption checks\n"));
        }
        long revision;
        try {
            revision = HashKvFormat.revisionOf(new String(request.body(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.atWarn()
                    .setMessage("failed to unmarshal request")
                    .addKeyValue("error", String.valueOf(e.getMessage()))
                    .log();
            return completedFuture(HttpResponse.plain(400, "error unmarshalling request\n"));
        }
        CompletableFuture<HttpResponse> answer = new CompletableFuture<>();
        try {
            fullScans.execute(() -> {
                try {
                    answer.complete(hashKv(revision));
                } catch (RuntimeException e) {
                    answer.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException e) {
            answer.complete(HttpResponse.plain(503, EtcdError.TOO_MANY_REQUESTS.message() + "\n"));
        }
        return answer;
    }

    private HttpResponse hashKv(long revision) {
        try {
            HashKv hash = hashes.at(revision);
            return withClusterId(HttpResponse.json(200, HashKvFormat.answer(hash)));
        } catch (KvException e) {
            String error = e.reason() == KvException.Reason.COMPACTED ? COMPACTED : FUTURE_REVISION;
            LOG.atWarn()
                    .setMessage("failed to get hashKV")
                    .addKeyValue("requested-revision", revision)
                    .addKeyValue("error", error)
                    .log();
            return HttpResponse.plain(400, error + "\n");
        }
    }

    private CompletionStage<HttpResponse> downgradeEnabled(HttpRequest request) {
        CompletableFuture<HttpResponse> answer = new CompletableFuture<>();
        reads.await(Completion.of(
                index -> {
                    byte[] body = Boolean.toString(cluster.view().downgradeTarget() != null)
                            .getBytes(StandardCharsets.UTF_8);
                    answer.complete(withClusterId(HttpResponse.of(200, "text/plain", body)));
                },
                error -> answer.complete(
                        withClusterId(HttpResponse.plain(500, "failed linearized read: " + error.message() + "\n")))));
        return answer;
    }

    private static HttpResponse probe() {
        return HttpResponse.text(200, "{\"OK\":true,\"Now\":\"" + Instant.now() + "\"}\n");
    }

    private HttpResponse withClusterId(HttpResponse answer) {
        return answer.with(CLUSTER_ID, clusterId());
    }

    private String clusterId() {
        return MemberIdentity.hex(cluster.identity().clusterId());
    }

    private static String json(List<Member> members) {
        return members.stream()
                .map(member -> MemberFormat.encode(member).toStringUtf8())
                .collect(Collectors.joining(",", "[", "]\n"));
    }
}
