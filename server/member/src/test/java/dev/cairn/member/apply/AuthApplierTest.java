package dev.cairn.member.apply;

import static dev.cairn.member.apply.ApplyFixture.bytes;
import static dev.cairn.member.apply.ApplyFixture.grant;
import static dev.cairn.member.apply.ApplyFixture.header;
import static dev.cairn.member.apply.ApplyFixture.put;
import static dev.cairn.member.apply.ApplyFixture.request;
import static dev.cairn.member.apply.ApplyFixture.revoke;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.auth.AuthInfo;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.AuthDisableRequest;
import dev.cairn.proto.etcdserverpb.AuthDisableResponse;
import dev.cairn.proto.etcdserverpb.AuthEnableRequest;
import dev.cairn.proto.etcdserverpb.AuthEnableResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleAddRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleAddResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleDeleteResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleGetRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGetResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleListRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleListResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import dev.cairn.proto.etcdserverpb.AuthStatusRequest;
import dev.cairn.proto.etcdserverpb.AuthStatusResponse;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserAddResponse;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordResponse;
import dev.cairn.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthUserDeleteResponse;
import dev.cairn.proto.etcdserverpb.AuthUserGetRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGetResponse;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleResponse;
import dev.cairn.proto.etcdserverpb.AuthUserListRequest;
import dev.cairn.proto.etcdserverpb.AuthUserListResponse;
import dev.cairn.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthUserRevokeRoleResponse;
import dev.cairn.proto.etcdserverpb.AuthenticateResponse;
import dev.cairn.proto.etcdserverpb.InternalAuthenticateRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RequestHeader;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: entries of the Auth service take effect, and each entry is checked against the permissions at its place in the
 * log. User alice may read and write key {@code a} through role {@code writer}.
 */
class AuthApplierTest {
    private static final Permission KEY_A = Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setKey(bytes("a"))
            .build();

    private final ApplyFixture member = new ApplyFixture();

    @BeforeEach
    void enable() {
        asRoot(request().setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName("writer")), AuthRoleAddResponse.class);
        asRoot(
                request()
                        .setAuthRoleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                                .setName("writer")
                                .setPerm(KEY_A)),
                AuthRoleGrantPermissionResponse.class);
        addUser("root", "root");
        addUser("alice", "writer");
        asRoot(request().setAuthEnable(AuthEnableRequest.getDefaultInstance()), AuthEnableResponse.class);
    }

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldNotApplyEntriesWithoutPermission() throws Exception {
        assertThat(member.apply("alice", put("a", "1"))).isInstanceOf(PutResponse.class);
        assertThat(member.apply("alice", put("b", "1"))).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(member.applyAsIs(put("a", "2").setID(1))).isEqualTo(EtcdError.USER_EMPTY);
        assertThat(member.apply("alice", disable())).isEqualTo(EtcdError.PERMISSION_DENIED);
        // A member on which nobody waits for the entry decides alike.
        member.applyAsIs(put("b", "1")
                .setHeader(RequestHeader.newBuilder()
                        .setUsername("alice")
                        .setAuthRevision(member.users.snapshot().revision())));
        assertThat(member.contents()).containsExactly("a=1");

        asRoot(disable(), AuthDisableResponse.class);
        assertThat(member.apply(put("b", "1"))).isInstanceOf(PutResponse.class);
    }

    @Test
    void shouldNotRevokeALeaseWithKeysOfOthers() throws Exception {
        member.apply("root", grant(7, 60));
        member.apply("root", put("b", 7));
        assertThat(member.apply("alice", revoke(7))).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(member.contents()).containsExactly("b=");
    }

    @Test
    void shouldDenyWritesAfterThePermissionIsRevoked() {
        asRoot(
                request()
                        .setAuthRoleRevokePermission(AuthRoleRevokePermissionRequest.newBuilder()
                                .setRole("writer")
                                .setKey(bytes("a"))),
                AuthRoleRevokePermissionResponse.class);
        assertThat(member.apply("alice", put("a", "1"))).isEqualTo(EtcdError.PERMISSION_DENIED);
    }

    @Test
    void shouldDenyWritesAfterTheRoleIsRevoked() {
        InternalRaftRequest.Builder revoke = request()
                .setAuthUserRevokeRole(
                        AuthUserRevokeRoleRequest.newBuilder().setName("alice").setRole("writer"));
        asRoot(revoke, AuthUserRevokeRoleResponse.class);
        assertThat(member.apply("alice", put("a", "1"))).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(member.apply("root", revoke)).isEqualTo(EtcdError.ROLE_NOT_GRANTED);
    }

    @Test
    void shouldDenyWritesAfterTheRoleIsDeleted() {
        asRoot(
                request().setAuthRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole("writer")),
                AuthRoleDeleteResponse.class);
        assertThat(member.apply("alice", put("a", "1"))).isEqualTo(EtcdError.PERMISSION_DENIED);
    }

    @Test
    void shouldIssueTokensThatEndWithThePasswordOrTheUser() {
        String token = asRoot(authenticate("alice"), AuthenticateResponse.class).getToken();
        assertThat(member.tokens.indexOf(token)).isEqualTo(member.index);
        assertThat(identityOf(token)).isEqualTo(new AuthInfo("alice", 1));
        asRoot(
                request()
                        .setAuthUserChangePassword(AuthUserChangePasswordRequest.newBuilder()
                                .setName("alice")
                                .setPassword("new")),
                AuthUserChangePasswordResponse.class);
        assertThat(identityOf(token)).isNull();

        token = asRoot(authenticate("alice"), AuthenticateResponse.class).getToken();
        asRoot(
                request().setAuthUserDelete(AuthUserDeleteRequest.newBuilder().setName("alice")),
                AuthUserDeleteResponse.class);
        assertThat(identityOf(token)).isNull();
        assertThat(member.apply(authenticate("alice"))).isEqualTo(EtcdError.AUTH_FAILED);
    }

    @Test
    void shouldReadUsersAndRoles() {
        AuthStatusResponse status =
                asRoot(request().setAuthStatus(AuthStatusRequest.getDefaultInstance()), AuthStatusResponse.class);
        assertThat(status)
                .isEqualTo(AuthStatusResponse.newBuilder()
                        .setHeader(header(1))
                        .setEnabled(true)
                        .setAuthRevision(7)
                        .build());
        AuthUserListResponse users =
                asRoot(request().setAuthUserList(AuthUserListRequest.getDefaultInstance()), AuthUserListResponse.class);
        assertThat(users.getUsersList()).containsExactly("alice", "root");
        AuthUserGetResponse alice = asRoot(
                request().setAuthUserGet(AuthUserGetRequest.newBuilder().setName("alice")), AuthUserGetResponse.class);
        assertThat(alice.getRolesList()).containsExactly("writer");
        AuthRoleListResponse roles =
                asRoot(request().setAuthRoleList(AuthRoleListRequest.getDefaultInstance()), AuthRoleListResponse.class);
        assertThat(roles.getRolesList()).containsExactly("writer");
        AuthRoleGetResponse writer = asRoot(
                request().setAuthRoleGet(AuthRoleGetRequest.newBuilder().setRole("writer")), AuthRoleGetResponse.class);
        assertThat(writer.getPermList()).containsExactly(KEY_A);
    }

    private void addUser(String name, String role) {
        asRoot(
                request()
                        .setAuthUserAdd(
                                AuthUserAddRequest.newBuilder().setName(name).setHashedPassword("eA==")),
                AuthUserAddResponse.class);
        asRoot(
                request()
                        .setAuthUserGrantRole(AuthUserGrantRoleRequest.newBuilder()
                                .setUser(name)
                                .setRole(role)),
                AuthUserGrantRoleResponse.class);
    }

    private <T> T asRoot(InternalRaftRequest.Builder request, Class<T> response) {
        Object outcome = member.apply("root", request);
        assertThat(outcome).isInstanceOf(response);
        return response.cast(outcome);
    }

    private @Nullable AuthInfo identityOf(String token) {
        return member.tokens.identityOf(token, 1, System.nanoTime());
    }

    private InternalRaftRequest.Builder authenticate(String user) {
        return request()
                .setAuthenticate(
                        InternalAuthenticateRequest.newBuilder().setName(user).setSimpleToken(member.tokens.draw()));
    }

    private static InternalRaftRequest.Builder disable() {
        return request().setAuthDisable(AuthDisableRequest.getDefaultInstance());
    }
}
