package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.UserTokens;
import dev.cairn.member.access.LoginProposer;
import dev.cairn.member.entry.EntryFields;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.etcdserverpb.AuthStatusResponse;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: no request of an administrator enters the log behind the entry that ends its login, and all others do. Method:
 * the test is the leader's log, and decides when an entry is applied.
 */
class LoginFenceTest {
    private record Appended(InternalRaftRequest request, Completion<StoreResponse> completion) {}

    private final AuthStore users = new AuthStore(new MemoryTables(), UserTokens.STATELESS);
    private final LoginFence fence = new LoginFence();
    private final Queue<Appended> unapplied = new ArrayDeque<>();
    private final List<String> outcomes = new ArrayList<>();
    private long appliedIndex = 1;
    private long now;

    private final Proposer proposer = new LoginProposer(
            this::append, users, new StatusBoard(1, () -> appliedIndex, () -> now), () -> now, Duration.ofNanos(10));

    @BeforeEach
    void addUsers() throws AuthException {
        for (String name : List.of("root", "alice", "bob")) {
            users.addUser(AuthUserAddRequest.newBuilder().setName(name).build());
        }
        fence.appended(1);
    }

    @Test
    void shouldRefuseAChangeBehindTheOneThatEndsItsLogin() throws AuthException {
        changePassword("root");
        changePassword("alice");
        applyAll();

        assertThat(outcomes).containsExactly("root", "AUTH_OLD_REVISION");
    }

    @Test
    void shouldApplyChangesThatEndOnlyOtherLogins() throws AuthException {
        changePassword("alice");
        changePassword("bob");
        changePassword("root");
        applyAll();

        assertThat(outcomes).containsExactly("alice", "bob", "root");
    }

    @Test
    void shouldAssumeThatAnEarlierLeaderHasEndedALogin() {
        fence.elected();
        fence.appended(2);
        changePassword("alice");

        assertThat(unapplied.element().request().hasAuthStatus()).isTrue();
    }

    @Test
    void shouldGiveUpAtTheTimeout() throws AuthException {
        changePassword("alice");
        changePassword("bob");
        now = 10;
        applyAll();

        assertThat(outcomes).containsExactly("alice", "TIMEOUT");
    }

    private void changePassword(String user) {
        InternalRaftRequest.Builder request = InternalRaftRequest.newBuilder();
        request.getHeaderBuilder()
                .setUsername("root")
                .setAuthRevision(users.snapshot().revision());
        request.getAuthUserChangePasswordBuilder().setName(user).setHashedPassword("eA==");
        proposer.propose(request, Completion.of(applied -> outcomes.add(user), error -> outcomes.add(error.name())));
    }

    private void append(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        ByteString admitted = fence.admit(request.build().toByteString());
        unapplied.add(new Appended(Objects.requireNonNull(EntryFields.parseIfHas(admitted, any -> true)), completion));
        fence.appended(appliedIndex + unapplied.size());
    }

    private void applyAll() throws AuthException {
        for (Appended next = unapplied.poll(); next != null; next = unapplied.poll()) {
            appliedIndex++;
            if (next.request().hasAuthStatus()) {
                next.completion().complete(StoreResponse.of(AuthStatusResponse.getDefaultInstance()));
            } else {
                users.changePassword(next.request().getAuthUserChangePassword());
                next.completion().complete(StoreResponse.of(AuthUserChangePasswordResponse.getDefaultInstance()));
            }
        }
    }
}
