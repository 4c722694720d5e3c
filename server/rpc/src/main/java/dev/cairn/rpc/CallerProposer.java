package dev.cairn.rpc;

import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.Operation;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.Proposer;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Adds the caller's identity to each request, so that its permissions can be checked when it is applied. Requests
 * proposed on a thread that is not processing a call have no user, and are refused where a user is required.
 * Thread-safe.
 *
 * <p>An entry with keys is refused if any user has changed since its caller was identified. An entry of the Auth
 * service is not: as in etcd, it only needs a user with role root, whatever has become of that user's password. So
 * these entries take turns. Each is checked after the previous one has its outcome and the member has caught up. Only
 * the calls of root wait for a turn, so no other user can delay them.
 */
public final class CallerProposer implements Proposer {
    private final Proposer proposer;
    private final Access access;

    /** Completes when the last call that has asked for a turn has its outcome. */
    private final AtomicReference<CompletableFuture<Boolean>> lastTurn =
            new AtomicReference<>(CompletableFuture.completedFuture(true));

    public CallerProposer(Proposer proposer, Access access) {
        this.proposer = proposer;
        this.access = access;
    }

    @Override
    public void propose(InternalRaftRequest.Builder request, Completion<StoreResponse> outcome) {
        Completion<StoreResponse> completion = HeldRequests.until(outcome);
        Caller caller = access.isOn() ? Caller.currentOrNull() : null;
        if (caller == null) {
            proposer.propose(request, completion);
            return;
        }
        CallerIdentity credentials = caller.credentials();
        Operation operation = Operation.of(request);
        if (operation != null && operation.administersUsers()) {
            access.checkRoot(credentials, completion.after(root -> proposeInTurn(credentials, request, completion)));
        } else {
            access.identify(credentials, completion.after(who -> proposeAs(who, request, completion)));
        }
    }

    private void proposeInTurn(
            CallerIdentity caller, InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        Completion<StoreResponse> endingTurn = Completion.of(
                applied -> {
                    turn.complete(true);
                    completion.complete(applied);
                },
                error -> {
                    turn.complete(true);
                    completion.fail(error);
                },
                completion::isAbandoned);
        lastTurn.getAndSet(turn)
                .thenRun(() -> access.checkRoot(caller, endingTurn.after(who -> proposeAs(who, request, endingTurn))));
    }

    private void proposeAs(AuthInfo who, InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        if (!who.equals(AuthInfo.NONE)) {
            request.getHeaderBuilder().setUsername(who.username()).setAuthRevision(who.revision());
        }
        proposer.propose(request, completion);
    }
}
