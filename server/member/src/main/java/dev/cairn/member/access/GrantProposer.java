package dev.cairn.member.access;

import dev.cairn.auth.AuthStore;
import dev.cairn.auth.GrantRule;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.EntryFields;
import dev.cairn.member.api.Proposer;
import dev.cairn.member.api.ReadGate;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Proposes a grant so that it replaces the role's earlier permission for its range, on every member. By etcd's rule, a
 * narrowed grant can leave the wider one in force. Other requests pass unchanged. Thread-safe.
 *
 * <p>If all members run Cairn, the entry names {@link GrantRule#REPLACING}. Otherwise it is etcd's entry. Where the rule
 * would leave a right that the grant takes away, a revocation of the range goes first. The role has no permission for
 * the range between the two entries.
 *
 * @param allRunCairn whether each other member has shown that it runs Cairn
 */
public record GrantProposer(Proposer next, AuthStore users, ReadGate reads, BooleanSupplier allRunCairn)
        implements Proposer {
    @Override
    public void propose(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        if (!request.hasAuthRoleGrantPermission()) {
            next.propose(request, completion);
            return;
        }
        Consumer<EtcdError> onError = error -> {
            if (error == EtcdError.LEADER_CHANGED && !completion.isAbandoned()) {
                propose(request, completion);
            } else {
                completion.fail(error);
            }
        };
        reads.await(Completion.of(index -> proposeGrant(request, completion), onError, completion::isAbandoned));
    }

    private void proposeGrant(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        AuthRoleGrantPermissionRequest grant = request.getAuthRoleGrantPermission();
        GrantRule rule = allRunCairn.getAsBoolean() ? GrantRule.REPLACING : GrantRule.ETCD;
        if (rule == GrantRule.REPLACING) {
            EntryFields.mark(request, EntryFields.REPLACING_GRANT);
        }
        if (!rule.leavesOtherRights(users.snapshot().storedPermissionsOf(grant.getName()), grant.getPerm())) {
            next.propose(request, completion);
            return;
        }
        InternalRaftRequest.Builder revocation =
                InternalRaftRequest.newBuilder().setHeader(request.getHeader());
        revocation
                .getAuthRoleRevokePermissionBuilder()
                .setRole(grant.getName())
                .setKey(grant.getPerm().getKey())
                .setRangeEnd(grant.getPerm().getRangeEnd());
        // Once the range is revoked, the grant must follow even if its caller has left.
        Runnable thenGrant = () -> next.propose(request, Completion.of(completion::complete, completion::fail));
        Consumer<EtcdError> onError = error -> {
            if (error == EtcdError.PERMISSION_NOT_GRANTED) {
                thenGrant.run();
            } else {
                completion.fail(error);
            }
        };
        next.propose(revocation, Completion.of(revoked -> thenGrant.run(), onError, completion::isAbandoned));
    }
}
