package dev.cairn.member.access;

import com.google.protobuf.UnknownFieldSet;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.Operation;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.entry.EntryFields;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.member.request.Proposer;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthStatusResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.RequestHeader;
import java.time.Duration;

/**
 * Proposes an administrator's request so that it cannot follow the entry that ends its login. As in etcd, such an entry
 * needs only a user with the role root when it is applied, whatever has become of that user's password. So the request
 * says at which index its login was valid, and the leader's {@code LoginFence} puts a request for the status in its
 * place if a login has ended since. Then it is checked and proposed again. Other requests pass unchanged. Thread-safe.
 *
 * <p>A request whose login has ended fails with AUTH_OLD_REVISION.
 *
 * @param timeout after this time, a request that is still being turned down fails
 */
public record LoginProposer(Proposer next, AuthStore users, MemberStatus status, NanoClock clock, Duration timeout)
        implements Proposer {
    @Override
    public void propose(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        Operation operation = request.getHeader().getUsername().isEmpty() ? null : Operation.of(request);
        if (operation != null && operation.administersUsers()) {
            attempt(request, completion, clock.nanos() + timeout.toNanos());
        } else {
            next.propose(request, completion);
        }
    }

    private void attempt(
            InternalRaftRequest.Builder request, Completion<StoreResponse> completion, long deadlineNanos) {
        // Read before the users, which are published before the applied index.
        long index = status.appliedIndex();
        RequestHeader caller = request.getHeader();
        if (users.snapshot().hasRevoked(new AuthInfo(caller.getUsername(), caller.getAuthRevision()))) {
            completion.fail(EtcdError.AUTH_OLD_REVISION);
            return;
        }
        EntryFields.set(
                request,
                EntryFields.LOGIN_CHECKED_AT,
                UnknownFieldSet.Field.newBuilder().addVarint(index));
        next.propose(request, completion.after(result -> {
            if (!(result.message() instanceof AuthStatusResponse)) {
                completion.complete(result);
            } else if (clock.nanos() - deadlineNanos < 0) {
                attempt(request, completion, deadlineNanos);
            } else {
                completion.fail(EtcdError.TIMEOUT);
            }
        }));
    }
}
