package dev.cairn.member.access;

import dev.cairn.auth.AuthStore;
import dev.cairn.auth.GrantRule;
import dev.cairn.member.entry.EntryFields;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Proposes a grant so that it replaces the role's earlier permission for its range, on every member. By etcd's rule, a
 * narrowed grant can leave the wider one in force. Other requests pass unchanged. Thread-safe.
 *
 * <p>If all members run Cairn, the entry names {@link GrantRule#REPLACING}. Otherwise it is etcd's entry. Where the
 * rule would leave a right that the grant takes away, or the role has the range twice, a revocation of the range goes
 * first. The role has no permission for the range between the two entries. Another grant can come between them too, so
 * the result is checked.
 *
 * @param allRunCairn whether each other member has shown that it runs Cairn
 */
public record GrantProposer(Proposer next, AuthStore users, ReadGate reads, BooleanSupplier allRunCairn)
        implements Proposer {
    private static final int ATTEMPTS_MAX = 10;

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
        reads.await(Completion.of(index -> proposeGrant(request, completion, 1), onError, completion::isAbandoned));
    }

    private List<Permission> heldBy(AuthRoleGrantPermissionRequest grant) {
        return users.snapshot().storedPermissionsOf(grant.getName());
    }

    private void proposeGrant(InternalRaftRequest.Builder request, Completion<StoreResponse> completion, int attempt) {
        AuthRoleGrantPermissionRequest grant = request.getAuthRoleGrantPermission();
        GrantRule rule = allRunCairn.getAsBoolean() ? GrantRule.REPLACING : GrantRule.ETCD;
        if (rule == GrantRule.REPLACING) {
            EntryFields.mark(request, EntryFields.REPLACING_GRANT);
        }
        Permission wanted = grant.getPerm();
        List<Permission> held = heldBy(grant);
        List<Integer> types = GrantRule.typesOf(held, wanted);
        if (types.equals(List.of(wanted.getPermTypeValue()))
                && rule.apply(held, wanted).size() > held.size()) {
            // The role has this permission, and the entry would only add a second copy.
            completion.complete(StoreResponse.of(AuthRoleGrantPermissionResponse.getDefaultInstance()));
            return;
        }
        // Once the range is revoked, the grant must follow even if its caller has left.
        Runnable thenGrant = () -> next.propose(
                request,
                Completion.of(
                        response -> {
                            boolean exact = rule == GrantRule.REPLACING
                                    || wanted.getPermType() == Permission.Type.READWRITE
                                    || GrantRule.typesOf(heldBy(grant), wanted).stream()
                                                    .distinct()
                                                    .count()
                                            < 2;
                            if (exact) {
                                completion.complete(response);
                            } else if (attempt < ATTEMPTS_MAX) {
                                proposeGrant(request, completion, attempt + 1);
                            } else {
                                completion.fail(EtcdError.TIMEOUT);
                            }
                        },
                        completion::fail));
        if (types.size() < 2 && !rule.leavesOtherRights(held, wanted)) {
            thenGrant.run();
            return;
        }
        InternalRaftRequest.Builder revocation =
                InternalRaftRequest.newBuilder().setHeader(request.getHeader());
        revocation
                .getAuthRoleRevokePermissionBuilder()
                .setRole(grant.getName())
                .setKey(grant.getPerm().getKey())
                .setRangeEnd(grant.getPerm().getRangeEnd());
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
