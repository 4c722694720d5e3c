package dev.cairn.v2.admin;

import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthStore;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.EtcdErrors;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.transport.http.HttpResponse;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Applies changes of users and roles from the v2 API, as the user who requests them. After a linearizable read, a plan
 * is made outside the event loops. Its entries are the same as those of the v3 service, and go through the log one
 * after the other. If a change consists of several entries, a crash or a concurrent change may leave only the first
 * ones applied.
 *
 * <p>Thread-safe; never blocks.
 */
final class UserChanges {
    private final AuthStore store;
    private final PathPermissions permissions;
    private final ReadGate reads;
    private final Proposer proposer;
    private final Executor passwords;

    /**
     * @param proposer proposes without a user
     * @param passwords runs the planning, which may hash passwords
     */
    UserChanges(AuthStore store, PathPermissions permissions, ReadGate reads, Proposer proposer, Executor passwords) {
        this.store = store;
        this.permissions = permissions;
        this.reads = reads;
        this.proposer = proposer;
        this.passwords = passwords;
    }

    /** Makes a plan from the current users and roles. */
    interface Planner {
        Plan plan(AuthView now) throws AuthException;
    }

    /** The users and roles, as far as this member has applied the log. */
    AuthView view() {
        return new AuthView(store.snapshot(), permissions);
    }

    CompletionStage<HttpResponse> carryOut(Requester who, Planner planner) {
        CompletableFuture<HttpResponse> response = new CompletableFuture<>();
        reads.await(Completion.of(
                index -> {
                    try {
                        passwords.execute(() -> plan(who, planner, response));
                    } catch (RejectedExecutionException e) {
                        response.complete(responseTo(EtcdError.TOO_MANY_REQUESTS));
                    }
                },
                error -> response.complete(responseTo(error))));
        return response;
    }

    private void plan(Requester who, Planner planner, CompletableFuture<HttpResponse> response) {
        // The password was checked before this member had caught up. The proposer checks each entry again.
        if (who.kind() == Requester.Kind.USER && store.snapshot().hasRevoked(who.identity())) {
            response.complete(Replies.noCredentials());
            return;
        }
        try {
            Plan plan = planner.plan(view());
            next(who, plan.changes().iterator(), plan.response(), response);
        } catch (AuthException e) {
            response.complete(responseTo(EtcdErrors.of(e.error())));
        } catch (RuntimeException e) {
            response.completeExceptionally(e);
        }
    }

    private void next(
            Requester who,
            Iterator<InternalRaftRequest.Builder> changes,
            HttpResponse done,
            CompletableFuture<HttpResponse> response) {
        if (!changes.hasNext()) {
            response.complete(done);
            return;
        }
        InternalRaftRequest.Builder change = changes.next();
        if (!who.identity().username().isEmpty()) {
            change.getHeaderBuilder()
                    .setUsername(who.identity().username())
                    .setAuthRevision(who.identity().revision());
        }
        proposer.propose(
                change,
                Completion.of(
                        applied -> next(who, changes, done, response), error -> response.complete(responseTo(error))));
    }

    /**
     * The response for an error that the plan could not foresee, because users or roles have changed in the meantime or
     * v2 has no equivalent.
     */
    private static HttpResponse responseTo(EtcdError error) {
        return switch (error) {
            case USER_EXISTS, ROLE_EXISTS, ROLE_NOT_GRANTED, PERMISSION_NOT_GRANTED ->
                Replies.refusal(AuthRefusal.conflict(error.message()));
            case USER_NOT_FOUND, ROLE_NOT_FOUND -> Replies.refusal(AuthRefusal.notFound(error.message()));
            case PASSWORD_TOO_LONG, NO_PASSWORD_USER, INVALID_AUTH_MANAGEMENT, USER_EMPTY, ROLE_EMPTY ->
                Replies.refusal(AuthRefusal.badRequest(error.message()));
            case PERMISSION_DENIED, AUTH_OLD_REVISION -> Replies.noCredentials();
            case TOO_MANY_REQUESTS -> Replies.refusal(503, error.message());
            default -> Replies.internalError(error);
        };
    }
}
