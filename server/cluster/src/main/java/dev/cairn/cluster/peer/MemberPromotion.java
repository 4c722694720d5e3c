package dev.cairn.cluster.peer;

import dev.cairn.auth.Operation;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.api.Completion;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.Promotion;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.proto.etcdserverpb.MemberPromoteRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles promotions that another member forwards for its client, and checks the permissions of that client's token.
 * Thread-safe; never blocks.
 */
public final class MemberPromotion implements Promotion {
    private final Reconfiguration reconfiguration;
    private final Access access;

    public MemberPromotion(Reconfiguration reconfiguration, Access access) {
        this.reconfiguration = reconfiguration;
        this.access = access;
    }

    @Override
    public void promote(long memberId, @Nullable String token, Completion<List<Member>> completion) {
        MemberPromoteRequest request =
                MemberPromoteRequest.newBuilder().setID(memberId).build();
        // Members of etcd forward the header that their client sent; an empty one means that the client sent none.
        String given = token == null || token.isEmpty() ? null : token;
        access.check(
                Operation.MEMBER_PROMOTE,
                request,
                new CallerIdentity(given, null, Runnable::run),
                completion.after(who -> reconfiguration.promote(
                        memberId, completion.after(view -> completion.complete(view.members())))));
    }
}
