package dev.cairn.cluster.peer;

import dev.cairn.auth.Operation;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.request.Completion;
import dev.cairn.proto.etcdserverpb.MemberPromoteRequest;
import dev.cairn.transport.http.HttpRequest;
import java.util.List;

/**
 * Handles promotions that another member forwards for its client, and checks the permissions of that client's token. A
 * certificate cannot be forwarded, so the member that has seen it vouches for its client. That grants nothing new,
 * because a peer can also propose the promotion itself. Thread-safe; never blocks.
 */
public final class MemberPromotion implements PeerHandlers.Promoter {
    /** The header with which a member says that its client has no token, and that it has checked the permission. */
    static final String PERMITTED = "x-cairn-permitted";

    private final Reconfiguration reconfiguration;
    private final Access access;

    public MemberPromotion(Reconfiguration reconfiguration, Access access) {
        this.reconfiguration = reconfiguration;
        this.access = access;
    }

    @Override
    public void promote(long memberId, HttpRequest forwarded, Completion<List<Member>> completion) {
        Runnable promote =
                () -> reconfiguration.promote(memberId, completion.after(view -> completion.complete(view.members())));
        if (forwarded.header(PERMITTED) != null) {
            promote.run();
            return;
        }
        String token = forwarded.header("authorization");
        MemberPromoteRequest request =
                MemberPromoteRequest.newBuilder().setID(memberId).build();
        // Members of etcd forward the header that their client sent; an empty one means that the client sent none.
        String given = token == null || token.isEmpty() ? null : token;
        access.check(
                Operation.MEMBER_PROMOTE,
                request,
                new CallerIdentity(given, null, Runnable::run),
                completion.after(who -> promote.run()));
    }
}
