package dev.cairn.v2.admin;

import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Immutable. The users and roles of v3 at one auth revision, as the v2 API shows them: the role root always exists, and
 * the user root always has it.
 */
final class AuthView {
    /** The role whose permissions apply to requests without credentials. */
    static final String GUEST = "guest";

    static final String ROOT = AuthSnapshot.ROOT;

    private final AuthSnapshot snapshot;
    private final PathPermissions permissions;

    AuthView(AuthSnapshot snapshot, PathPermissions permissions) {
        this.snapshot = snapshot;
        this.permissions = permissions;
    }

    boolean isEnabled() {
        return snapshot.isEnabled();
    }

    List<String> users() {
        return snapshot.userNames();
    }

    List<String> roles() {
        List<String> names = new ArrayList<>(snapshot.roleNames());
        if (!names.contains(ROOT)) {
            names.add(ROOT);
            names.sort(null);
        }
        return names;
    }

    /** The names of the user's roles, sorted; null if the user does not exist. */
    @Nullable
    List<String> rolesOf(String user) {
        try {
            TreeSet<String> roles = new TreeSet<>(snapshot.rolesOf(user));
            if (user.equals(ROOT)) {
                roles.add(ROOT);
            }
            return List.copyOf(roles);
        } catch (AuthException e) {
            return null;
        }
    }

    /** Whether the role is granted in v3. In v2 the user root has the role root in any case. */
    boolean isGranted(String user, String role) {
        try {
            return snapshot.rolesOf(user).contains(role);
        } catch (AuthException e) {
            return false;
        }
    }

    /** Null if the role does not exist. */
    @Nullable
    PathAccess accessOf(String role) {
        if (role.equals(ROOT)) {
            return PathAccess.EVERYTHING;
        }
        try {
            return permissions.pathsOf(snapshot.permissionsOf(role));
        } catch (AuthException e) {
            return null;
        }
    }
}
