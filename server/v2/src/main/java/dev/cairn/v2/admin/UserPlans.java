package dev.cairn.v2.admin;

import dev.cairn.auth.AuthException;
import dev.cairn.auth.password.PasswordHasher;
import dev.cairn.auth.password.PasswordRequests;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.transport.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * Translates changes of v2 users to changes of v3, or refuses them, with etcd 3.4's checks in its order. Stateless
 * except for the hasher. Hashes passwords, which takes long.
 */
final class UserPlans {
    private static final HttpResponse DONE = HttpResponse.json(200, "");

    private final PasswordHasher hasher;

    UserPlans(PasswordHasher hasher) {
        this.hasher = hasher;
    }

    /** @throws AuthException PASSWORD_TOO_LONG */
    Plan put(AuthView now, UserRecord requested) throws AuthException {
        boolean whole = requested.grant().isEmpty() && requested.revoke().isEmpty();
        if (whole && !requested.roleList().isEmpty()) {
            return create(now, requested, 200);
        }
        if (whole) {
            return now.rolesOf(requested.user()) == null ? create(now, requested, 201) : update(now, requested);
        }
        return requested.roleList().isEmpty()
                ? update(now, requested)
                : Plan.refuse(Replies.refusal(400, "User JSON contains both roles and grant/revoke"));
    }

    private Plan create(AuthView now, UserRecord given, int status) throws AuthException {
        UserRecord requested = given;
        if (given.user().equals(AuthView.ROOT) && !given.roleList().contains(AuthView.ROOT)) {
            List<String> roles = new ArrayList<>(given.roleList());
            roles.add(AuthView.ROOT);
            requested = given.withRoles(roles);
        }
        String name = requested.user();
        if (requested.password().isEmpty()) {
            return Plan.refuse(AuthRefusal.badRequest("Cannot create user " + name + " with an empty password"));
        }
        if (now.rolesOf(name) != null) {
            return Plan.refuse(AuthRefusal.conflict("User " + name + " already exists."));
        }
        for (String role : requested.roleList()) {
            if (now.accessOf(role) == null) {
                return Plan.refuse(noSuchRole(role));
            }
        }
        List<InternalRaftRequest.Builder> changes = new ArrayList<>();
        changes.add(InternalRaftRequest.newBuilder()
                .setAuthUserAdd(PasswordRequests.hashed(
                        AuthUserAddRequest.newBuilder()
                                .setName(name)
                                .setPassword(requested.password())
                                .build(),
                        hasher)));
        requested.roleList().forEach(role -> changes.add(grant(name, role)));
        return new Plan(changes, Replies.value(status, requested.json()));
    }

    private Plan update(AuthView now, UserRecord requested) throws AuthException {
        String name = requested.user();
        List<String> before = now.rolesOf(name);
        if (before == null) {
            return Plan.refuse(noSuchUser(name));
        }
        TreeSet<String> roles = new TreeSet<>(before);
        for (String role : requested.grant()) {
            if (!roles.add(role)) {
                return Plan.refuse(AuthRefusal.conflict("Granting duplicate role " + role + " for user " + name));
            }
            if (now.accessOf(role) == null) {
                return Plan.refuse(noSuchRole(role));
            }
        }
        for (String role : requested.revoke()) {
            if (!roles.remove(role)) {
                return Plan.refuse(AuthRefusal.conflict("Revoking ungranted role " + role + " for user " + name));
            }
        }
        // A request that changes nothing is refused, unless the user has no roles. etcd counts that case as a change,
        // because it distinguishes a user who never had roles from one with an empty list.
        if (requested.password().isEmpty()
                && !before.isEmpty()
                && List.copyOf(roles).equals(before)) {
            return Plan.refuse(
                    AuthRefusal.badRequest("User not updated. Use grant/revoke/password to update the user."));
        }
        List<InternalRaftRequest.Builder> changes = new ArrayList<>();
        roles.stream().filter(role -> !before.contains(role)).forEach(role -> changes.add(grant(name, role)));
        before.stream()
                .filter(role -> !roles.contains(role))
                // The user root cannot lose the role root, which it has implicitly.
                .filter(role -> !name.equals(AuthView.ROOT) || !role.equals(AuthView.ROOT))
                .forEach(role -> changes.add(InternalRaftRequest.newBuilder()
                        .setAuthUserRevokeRole(AuthUserRevokeRoleRequest.newBuilder()
                                .setName(name)
                                .setRole(role))));
        // Last, because it may end the login on which the other changes rely.
        if (!requested.password().isEmpty()) {
            changes.add(InternalRaftRequest.newBuilder()
                    .setAuthUserChangePassword(PasswordRequests.hashed(
                            AuthUserChangePasswordRequest.newBuilder()
                                    .setName(name)
                                    .setPassword(requested.password())
                                    .build(),
                            hasher)));
        }
        UserRecord after = new UserRecord(name, "", List.copyOf(roles), List.of(), List.of());
        return new Plan(changes, Replies.value(200, after.json()));
    }

    Plan delete(AuthView now, String name) {
        if (now.isEnabled() && name.equals(AuthView.ROOT)) {
            return Plan.refuse(AuthRefusal.forbidden("Cannot delete root user while auth is enabled."));
        }
        if (now.rolesOf(name) == null) {
            return Plan.refuse(AuthRefusal.notFound("User " + name + " does not exist"));
        }
        return new Plan(
                List.of(InternalRaftRequest.newBuilder()
                        .setAuthUserDelete(AuthUserDeleteRequest.newBuilder().setName(name))),
                DONE);
    }

    static InternalRaftRequest.Builder grant(String user, String role) {
        return InternalRaftRequest.newBuilder()
                .setAuthUserGrantRole(
                        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role));
    }

    static AuthRefusal noSuchUser(String name) {
        return AuthRefusal.notFound("User " + name + " does not exist.");
    }

    static AuthRefusal noSuchRole(String name) {
        return AuthRefusal.notFound("Role " + name + " does not exist.");
    }
}
