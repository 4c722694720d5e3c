package dev.cairn.v2.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.UserTokens;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;

class UserChangesTest {
    @Test
    void shouldRefuseAPasswordThatHasChangedWhileTheMemberCaughtUp() throws AuthException {
        try (MvccStore tables = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()))) {
            AuthStore users = new AuthStore(tables, UserTokens.STATELESS);
            users.addUser(AuthUserAddRequest.newBuilder().setName("root").build());
            ArrayDeque<Completion<Long>> reads = new ArrayDeque<>();
            UserChanges changes = new UserChanges(
                    users,
                    new PathPermissions(AdminHandlers.KEY_PREFIX),
                    reads::add,
                    (request, completion) -> {},
                    Runnable::run);
            var root = new Requester(
                    Requester.Kind.USER, new AuthInfo("root", users.snapshot().revision()));

            var response = changes.carryOut(root, view -> {
                throw new IllegalStateException("the change has been planned");
            });
            users.changePassword(AuthUserChangePasswordRequest.newBuilder()
                    .setName("root")
                    .setHashedPassword("eA==")
                    .build());
            tables.applied(1, 1);
            reads.remove().complete(1L);

            assertThat(response).isCompletedWithValueMatching(refusal -> refusal.status() == 401);
        }
    }
}
