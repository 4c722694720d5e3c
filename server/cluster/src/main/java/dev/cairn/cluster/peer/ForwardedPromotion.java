package dev.cairn.cluster.peer;

import dev.cairn.member.api.Completion;
import dev.cairn.member.api.MemberStatus;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.Promotion;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.EtcdError;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends promotions requested by this member's clients to the leader, because only the leader knows the progress of a
 * learner. Thread-safe; never blocks.
 */
public final class ForwardedPromotion implements Promotion {
    private static final Logger LOG = LoggerFactory.getLogger(ForwardedPromotion.class);

    private final Cluster cluster;
    private final MemberStatus status;
    private final LeaderRequests requests;
    private final Duration requestLimit;

    /**
     * @param executor runs the next attempt
     * @param requestLimit the timeout of a request
     */
    public ForwardedPromotion(
            Cluster cluster, MemberStatus status, PeerClient client, Executor executor, Duration requestLimit) {
        this.cluster = cluster;
        this.status = status;
        this.requests = new LeaderRequests(status, client, executor);
        this.requestLimit = requestLimit;
    }

    @Override
    public void promote(long memberId, @Nullable String token, Completion<List<Member>> completion) {
        next(memberId, token, System.nanoTime() + requestLimit.toNanos(), completion);
    }

    private void next(long id, @Nullable String token, long deadlineNanos, Completion<List<Member>> completion) {
        long leader = status.leader();
        if (System.nanoTime() - deadlineNanos >= 0) {
            completion.fail(leader == 0 ? EtcdError.NO_LEADER : EtcdError.TIMEOUT);
            return;
        }
        Member member = leader == 0 ? null : cluster.view().member(leader);
        if (member == null) {
            requests.later(() -> next(id, token, deadlineNanos, completion));
        } else {
            ask(member, 0, id, token, deadlineNanos, completion);
        }
    }

    private void ask(
            Member leader,
            int at,
            long id,
            @Nullable String token,
            long deadlineNanos,
            Completion<List<Member>> completion) {
        List<String> urls = leader.peerUrls();
        if (at == urls.size()) {
            requests.later(() -> next(id, token, deadlineNanos, completion));
            return;
        }
        requests.post(
                        leader.id(),
                        urls.get(at),
                        PeerHandlers.PROMOTE + Long.toUnsignedString(id),
                        token == null ? Map.of() : Map.of("Authorization", token),
                        new byte[0],
                        deadlineNanos)
                .whenComplete((reply, failure) -> {
                    EtcdError refusal = reply == null ? null : refusal(reply);
                    List<Member> members = reply == null || reply.status() != 200 ? null : members(reply);
                    if (members != null) {
                        completion.complete(members);
                    } else if (refusal != null) {
                        completion.fail(refusal);
                    } else {
                        LOG.atWarn()
                                .setMessage("failed to forward the promotion of a member to the leader")
                                .addKeyValue("member-id", MemberIdentity.hex(id))
                                .addKeyValue("url", urls.get(at))
                                .log();
                        ask(leader, at + 1, id, token, deadlineNanos, completion);
                    }
                });
    }

    private static @Nullable List<Member> members(PeerClient.Reply reply) {
        try {
            return PeerQueries.members(new String(reply.body(), StandardCharsets.UTF_8));
        } catch (RuntimeException e) {
            return null;
        }
    }

    /** Translates the leader's response to the client's error; null if another attempt is worthwhile. */
    private static @Nullable EtcdError refusal(PeerClient.Reply reply) {
        String text = new String(reply.body(), StandardCharsets.UTF_8);
        return switch (reply.status()) {
            case 404 -> EtcdError.MEMBER_NOT_FOUND;
            case 412 ->
                text.contains(EtcdError.LEARNER_NOT_READY.message())
                        ? EtcdError.LEARNER_NOT_READY
                        : EtcdError.MEMBER_NOT_LEARNER;
            default -> null;
        };
    }
}
