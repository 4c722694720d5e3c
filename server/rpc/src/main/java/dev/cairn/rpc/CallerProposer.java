package dev.cairn.rpc;

import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.Operation;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.access.LoginProposer;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.util.function.Consumer;

/**
 * Adds the caller's identity to each request, so that its permissions can be checked when it is applied. Requests
 * proposed on a thread that is not processing a call have no user, and are refused where a user is required.
 * Thread-safe.
 *
 * <p>An entry with keys is refused if any user has changed since its caller was identified. For an administrator's
 * request, {@link LoginProposer} makes sure that the login still holds.
 */
public final class CallerProposer implements Proposer {
    private final Proposer proposer;
    private final Access access;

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
            proposeAsRoot(credentials, request, completion);
        } else {
            access.identify(credentials, completion.after(who -> proposeAs(who, request, completion)));
        }
    }

    /** A new password ends a login, but not the proof by a certificate, so the caller is checked again after it. */
    private void proposeAsRoot(
            CallerIdentity caller, InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        Consumer<EtcdError> onError = error -> {
            if (error == EtcdError.AUTH_OLD_REVISION && !completion.isAbandoned()) {
                proposeAsRoot(caller, request, completion);
            } else {
                completion.fail(error);
            }
        };
        Completion<StoreResponse> outcome = Completion.of(completion::complete, onError, completion::isAbandoned);
        access.checkRoot(caller, completion.after(who -> proposeAs(who, request, outcome)));
    }

    private void proposeAs(AuthInfo who, InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        if (!who.equals(AuthInfo.NONE)) {
            request.getHeaderBuilder().setUsername(who.username()).setAuthRevision(who.revision());
        }
        proposer.propose(request, completion);
    }
}
