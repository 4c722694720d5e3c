package dev.cairn.cluster.peer;

import dev.cairn.gotext.GoErrors;
import dev.cairn.member.corruption.PeerHashes;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.HashKv;
import dev.cairn.peers.PeerClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queries the hashes of the other members through their peer ports, one member after the other, each at its URLs in
 * turn until one responds. Confined to one thread at a time, which blocks for the responses.
 */
public final class PeerHashClient implements PeerHashes {
    private static final Logger LOG = LoggerFactory.getLogger(PeerHashClient.class);

    private final Cluster cluster;
    private final Duration requestLimit;
    private final PeerClient client;
    private final Predicate<Member> asked;

    /** The response of one URL. Either the hash or the failure is null. */
    private record Reply(@Nullable HashKv hash, @Nullable Failure failure, String error) {}

    /** @param requestLimit the timeout of one request */
    public PeerHashClient(Cluster cluster, PeerClient client, Duration requestLimit, Predicate<Member> asked) {
        this.asked = asked;
        this.cluster = cluster;
        this.client = client;
        this.requestLimit = requestLimit;
    }

    @Override
    public List<Response> at(long revision) {
        List<Response> answers = new ArrayList<>();
        for (Member member : cluster.view().members()) {
            if (member.id() != cluster.localId()
                    && asked.test(member)
                    && !member.peerUrls().isEmpty()) {
                answers.add(ask(member, revision));
            }
        }
        return answers;
    }

    private Response ask(Member member, long revision) {
        Failure last = Failure.UNREACHABLE;
        for (String url : member.peerUrls()) {
            Reply reply = ask(url, revision);
            if (reply.hash() != null) {
                return Response.of(member.id(), member.peerUrls(), reply.hash());
            }
            last = reply.failure() == null ? Failure.UNREACHABLE : reply.failure();
            LOG.atWarn()
                    .setMessage("failed hash kv request")
                    .addKeyValue("local-member-id", MemberIdentity.hex(cluster.localId()))
                    .addKeyValue("requested-revision", revision)
                    .addKeyValue("remote-peer-endpoint", url)
                    .addKeyValue("error", reply.error())
                    .log();
        }
        return Response.failed(member.id(), member.peerUrls(), last);
    }

    private Reply ask(String url, long revision) {
        Map<String, String> headers = Map.of(
                "Content-Type",
                "application/json",
                PeerHandlers.CLUSTER_ID,
                MemberIdentity.hex(cluster.identity().clusterId()));
        byte[] question = HashKvFormat.question(revision).getBytes(StandardCharsets.UTF_8);
        try {
            PeerClient.Reply answer = client.exchange("GET", url, PeerHandlers.HASH_KV, headers, question, requestLimit)
                    .get();
            String body = new String(answer.body(), StandardCharsets.UTF_8);
            return answer.status() == 200
                    ? new Reply(HashKvFormat.hashOf(body), null, "")
                    : new Reply(null, failureOf(answer.status(), body), body.strip());
        } catch (ExecutionException | IOException e) {
            return new Reply(null, Failure.UNREACHABLE, GoErrors.text(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new Reply(null, Failure.UNREACHABLE, "interrupted");
        }
    }

    private static Failure failureOf(int status, String body) {
        if (status == 400 && body.contains(PeerHandlers.COMPACTED)) {
            return Failure.COMPACTED;
        }
        if (status == 400 && body.contains(PeerHandlers.FUTURE_REVISION)) {
            return Failure.FUTURE_REVISION;
        }
        if (status == 412 && body.contains(PeerHandlers.CLUSTER_ID_MISMATCH)) {
            return Failure.CLUSTER_ID_MISMATCH;
        }
        return Failure.UNREACHABLE;
    }
}
