package dev.cairn.it.proxy;

import static dev.cairn.testing.history.Messages.bytes;

import dev.cairn.it.kit.StubClient;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.AuthDisableRequest;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthUserRevokeRoleRequest;

/** Enables authentication on a server, adds users, and takes from them what they have. Confined to one thread. */
final class Accounts {
    private static final String ROOT = "root";
    private static final String PASSWORD = "example";

    /** What a user loses. */
    enum Loss {
        PASSWORD,
        PERMISSION,
        ROLE,
        USER,
        /** Authentication is disabled and enabled again. */
        LOGIN,
        /**
         * Nothing is changed. This comes last, because its observers stay, and etcd would use their token for the
         * observers of later users.
         */
        NOTHING,
    }

    private final StubClient server;

    Accounts(StubClient server) {
        this.server = server;
        server.addUser(ROOT, PASSWORD);
        server.grantRole(ROOT, ROOT);
        server.enableAuth();
    }

    /** Adds a role that may read and write all keys that begin with a slash. */
    void addRole(String role) {
        root().addRole(role);
        var keys = Permission.newBuilder()
                .setPermType(Permission.Type.READWRITE)
                .setKey(bytes("/"))
                .setRangeEnd(bytes("0"));
        root().permit(role, keys);
    }

    void addUser(String user, String role) {
        root().addUser(user, PASSWORD);
        root().grantRole(user, role);
    }

    void take(Loss loss, String user, String role) {
        // The role root has no single permissions.
        switch (loss == Loss.PERMISSION && role.equals(ROOT) ? Loss.ROLE : loss) {
            case NOTHING -> {}
            case PASSWORD ->
                auth().userChangePassword(AuthUserChangePasswordRequest.newBuilder()
                        .setName(user)
                        .setPassword("other")
                        .build());
            case PERMISSION ->
                auth().roleRevokePermission(AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole(role)
                        .setKey(bytes("/"))
                        .setRangeEnd(bytes("0"))
                        .build());
            case ROLE ->
                auth().userRevokeRole(AuthUserRevokeRoleRequest.newBuilder()
                        .setName(user)
                        .setRole(role)
                        .build());
            case USER ->
                auth().userDelete(
                                AuthUserDeleteRequest.newBuilder().setName(user).build());
            case LOGIN -> {
                auth().authDisable(AuthDisableRequest.getDefaultInstance());
                server.enableAuth();
            }
        }
    }

    String logIn(String user) {
        return server.logIn(user, PASSWORD);
    }

    /** Logs in again, because an earlier token may have expired or be outdated. */
    StubClient root() {
        return server.withToken(logIn(ROOT));
    }

    private AuthGrpc.AuthBlockingStub auth() {
        return root().auth();
    }
}
