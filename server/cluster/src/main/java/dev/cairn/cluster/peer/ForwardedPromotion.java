package dev.cairn.cluster.peer;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.Promotion;
import dev.cairn.member.request.Completion;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.EtcdError;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends promotions requested by this member's clients to the leader, because only the leader knows the progress of a
 * learner. Thread-safe; never blocks.
 */
final class ForwardedPromotion implements Promotion {
    private static final Logger LOG = LoggerFactory.getLogger(ForwardedPromotion.class);

    private final LeaderRequests requests;

    ForwardedPromotion(LeaderRequests requests) {
        this.requests = requests;
    }

    @Override
    public void promote(long memberId, @Nullable String token, Completion<List<Member>> completion) {
        String path = PeerHandlers.PROMOTE + Long.toUnsignedString(memberId);
        Map<String, String> headers =
                token == null ? Map.of(MemberPromotion.PERMITTED, "true") : Map.of("Authorization", token);
        requests.new Request(path, headers, new byte[0], completion) {
            @Override
            boolean onReply(String url, PeerClient.@Nullable Reply reply) {
                EtcdError refusal = reply == null ? null : refusal(reply);
                List<Member> members = reply == null || reply.status() != 200 ? null : members(reply);
                if (members != null) {
                    completion.complete(members);
                } else if (refusal != null) {
                    completion.fail(refusal);
                } else {
                    LOG.atWarn()
                            .setMessage("failed to forward the promotion of a member to the leader")
                            .addKeyValue("member-id", MemberIdentity.hex(memberId))
                            .addKeyValue("url", url)
                            .log();
                }
                return members != null || refusal != null;
            }
        }.send();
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
            case 404 -> text.contains("ID not found") ? EtcdError.MEMBER_NOT_FOUND : null;
            case 412 ->
                text.contains(EtcdError.LEARNER_NOT_READY.message())
                        ? EtcdError.LEARNER_NOT_READY
                        : EtcdError.MEMBER_NOT_LEARNER;
            default -> null;
        };
    }
}
