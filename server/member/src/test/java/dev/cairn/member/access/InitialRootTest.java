package dev.cairn.member.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.password.PasswordHasher;
import dev.cairn.auth.password.PasswordRequests;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InitialRootTest {
    private final PasswordHasher hasher = new PasswordHasher(new SecureRandom(), PasswordHasher.COST_MIN);
    private final MvccStore tables = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final AuthStore users =
            new AuthStore(tables, new SimpleTokenProvider(new SecureRandom(), 300, () -> 0).users());
    private final ArrayDeque<Runnable> log = new ArrayDeque<>();
    private long index;

    @AfterEach
    void close() {
        tables.close();
    }

    private InitialRoot member(String password) {
        return new InitialRoot(
                password,
                hasher,
                users::snapshot,
                (request, completion) -> log.add(() -> apply(request.build(), completion)),
                Runnable::run);
    }

    private void apply(InternalRaftRequest request, Completion<StoreResponse> completion) {
        try {
            if (request.hasAuthUserAdd()) {
                users.addUser(request.getAuthUserAdd());
            } else if (request.hasAuthUserGrantRole()) {
                users.grantRole(request.getAuthUserGrantRole());
            } else if (request.hasAuthRoleAdd()) {
                users.addRole(request.getAuthRoleAdd());
            } else if (request.hasAuthRoleDelete()) {
                users.deleteRole(request.getAuthRoleDelete());
            } else {
                users.enable();
            }
            completion.complete(StoreResponse.of(request));
        } catch (AuthException e) {
            completion.fail(EtcdError.USER_EXISTS);
        }
        tables.applied(++index, 1);
    }

    /** Lets the members take this many steps side by side. */
    private void run(int steps, List<InitialRoot> members) {
        for (int i = 0; i < steps; i++) {
            members.forEach(member -> member.check(true));
            while (!log.isEmpty()) {
                log.remove().run();
            }
        }
    }

    private boolean hasPassword(String password) throws AuthException {
        ByteString hash = Objects.requireNonNull(users.snapshot().passwordOf("root"));
        return PasswordHasher.matches(hash, password);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6})
    void shouldServeOnlyWithAuthenticationWhereverAnEarlierStartHasCrashed(int stepsBeforeCrash) throws AuthException {
        run(stepsBeforeCrash, List.of(member("first")));
        List<InitialRoot> members = List.of(member("second"), member("second"));

        for (int step = 0; step < 7; step++) {
            run(1, members);
            assertThat(users.snapshot().isEnabled() || !members.get(0).done().isDone())
                    .isTrue();
        }

        assertThat(members).allMatch(member -> member.done().isDone());
        assertThat(hasPassword(stepsBeforeCrash < 2 ? "second" : "first")).isTrue();
        assertThat(users.snapshot().roleNames()).containsExactly("root");
    }

    @Test
    void shouldLeaveAuthenticationOffOnceAnOperatorHasDisabledIt() {
        run(7, List.of(member("secret")));
        users.disable();
        tables.applied(++index, 1);

        InitialRoot restarted = member("secret");
        run(1, List.of(restarted));

        assertThat(restarted.done()).isDone();
        assertThat(users.snapshot().isEnabled()).isFalse();
    }

    @Test
    void shouldLeaveAuthenticationOffForARootThatAnOperatorHasMadeWithoutTheRole() throws AuthException {
        var root = AuthUserAddRequest.newBuilder().setName("root").setPassword("secret");
        users.addUser(PasswordRequests.hashed(root.build(), hasher));
        users.grantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build());
        tables.applied(++index, 1);

        InitialRoot restarted = member("secret");
        run(7, List.of(restarted));

        assertThat(restarted.done()).isDone();
        assertThat(users.snapshot().isEnabled()).isFalse();
    }

    @Test
    void shouldDecideNothingBeforeTheMemberHasCaughtUp() {
        InitialRoot member = member("secret");
        member.check(false);

        assertThat(log).isEmpty();
        assertThat(member.done()).isNotDone();
    }
}
