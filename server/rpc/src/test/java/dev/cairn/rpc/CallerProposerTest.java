package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.auth.UserTokens;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.access.TokenProvider;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.NoLeaseKeys;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: an administrator is checked again if a login has ended before its request is appended. Method: the test stands
 * for the log, and decides when a linearizable read ends.
 */
class CallerProposerTest {
    private record Proposal(InternalRaftRequest request, Completion<StoreResponse> completion) {}

    /** A token is the name of its user and the revision of its login. */
    private static final class PlainTokens implements TokenProvider {
        @Override
        public String finish(String assigned, String username, long revision) {
            return username + "@" + revision;
        }

        @Override
        public AuthInfo identityOf(String token, long revision, long nowNanos) {
            int at = token.indexOf('@');
            return new AuthInfo(token.substring(0, at), Long.parseLong(token.substring(at + 1)));
        }
    }

    private final MvccStore tables = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final AuthStore users = new AuthStore(tables, UserTokens.STATELESS);
    private final ArrayDeque<Completion<Long>> reads = new ArrayDeque<>();
    private final ArrayDeque<Proposal> log = new ArrayDeque<>();
    private final List<EtcdError> refusals = new ArrayList<>();
    private final CallerProposer proposer = new CallerProposer(
            (request, completion) -> log.add(new Proposal(request.build(), completion)),
            new Access(
                    users,
                    new PlainTokens(),
                    new RequestAuthorizer(new NoLeaseKeys()),
                    new StatusBoard(1, () -> 0, NanoClock.SYSTEM),
                    reads::add,
                    (executor, then) -> then.complete(true),
                    false));

    @BeforeEach
    void addUsers() throws AuthException {
        for (String name : List.of("root", "alice")) {
            users.addUser(AuthUserAddRequest.newBuilder().setName(name).build());
        }
        users.grantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build());
        users.enable();
    }

    @AfterEach
    void close() {
        tables.applied(1, 1);
        tables.close();
    }

    private static InternalRaftRequest.Builder passwordChange(String user) {
        return InternalRaftRequest.newBuilder()
                .setAuthUserChangePassword(
                        AuthUserChangePasswordRequest.newBuilder().setName(user).setHashedPassword("eA=="));
    }

    private void proposeAs(String user, InternalRaftRequest.Builder request) {
        CallerIdentity login = new CallerIdentity(user + "@" + users.snapshot().revision(), null, Runnable::run);
        Caller.inContext(login).run(() -> proposer.propose(request, Completion.of(applied -> {}, refusals::add)));
    }

    private void endReads() {
        while (!reads.isEmpty()) {
            reads.remove().complete(1L);
        }
    }

    @Test
    void shouldRefuseAChangeBehindTheOneThatEndsItsLogin() throws AuthException {
        proposeAs("root", passwordChange("alice"));
        endReads();
        users.changePassword(passwordChange("root").getAuthUserChangePassword());
        log.remove().completion().fail(EtcdError.AUTH_OLD_REVISION);
        endReads();
        assertThat(log).isEmpty();
        assertThat(refusals).containsExactly(EtcdError.INVALID_AUTH_TOKEN);
    }

    @Test
    void shouldRefuseAChangeWhoseLoginHasEndedOnAnotherMember() throws AuthException {
        proposeAs("root", passwordChange("alice"));
        users.changePassword(passwordChange("root").getAuthUserChangePassword());
        endReads();
        assertThat(log).isEmpty();
        assertThat(refusals).containsExactly(EtcdError.INVALID_AUTH_TOKEN);
    }

    @Test
    void shouldProposeOnlyTheChangesOfRoot() {
        proposeAs("root", passwordChange("alice"));
        proposeAs("alice", passwordChange("root"));
        endReads();
        assertThat(refusals).containsExactly(EtcdError.PERMISSION_DENIED);
        proposeAs("root", InternalRaftRequest.newBuilder().setPut(PutRequest.getDefaultInstance()));
        assertThat(log).hasSize(2);
    }
}
