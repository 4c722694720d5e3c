package dev.cairn.auth;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.authpb.Role;
import dev.cairn.proto.authpb.User;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * All users, roles and permissions at one auth revision. Immutable to callers. Internally it caches the merged
 * permissions of each user, in at most one entry per user.
 */
public final class AuthSnapshot {
    /** The name of the user and of the role that have all permissions. */
    public static final String ROOT = "root";

    /** Orders names by their bytes, like Go orders strings and the tables order keys. */
    static final Comparator<String> NAME_ORDER = Comparator.comparing(ByteString::copyFromUtf8, KeyRange.KEY_ORDER);

    private static final Permission EVERYTHING = Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setRangeEnd(ByteString.copyFrom(new byte[] {0}))
            .build();

    /** The objects that hold one user, role, permission or role of a user, without their names and keys. */
    private static final long OVERHEAD_BYTES = 160;

    private record Permissions(KeyIntervals read, KeyIntervals write) {}

    private final boolean enabled;
    private final long revision;
    private final Map<String, User> users;
    private final Map<String, Role> roles;

    /**
     * For each user, the auth revision since which this member knows it with its present password. It is not stored,
     * because the tables must equal etcd's. So after a start it is the revision that was loaded.
     */
    private final Map<String, Long> passwordRevisions;

    private final ConcurrentHashMap<String, Permissions> permissions = new ConcurrentHashMap<>();

    /** Negative until it is first needed. The memory plan asks for it often. */
    private volatile long knownHeapBytes = -1;

    /** The snapshot of a store without users. */
    AuthSnapshot() {
        this(false, 1, Map.of(), Map.of(), Map.of());
    }

    private AuthSnapshot(
            boolean enabled,
            long revision,
            Map<String, User> users,
            Map<String, Role> roles,
            Map<String, Long> passwordRevisions) {
        this.enabled = enabled;
        this.revision = revision;
        this.users = users;
        this.roles = roles;
        this.passwordRevisions = passwordRevisions;
    }

    /**
     * Returns the snapshot that follows this one, after one change or after many. Hashes are salted, so they differ
     * also if a user got the same password again.
     */
    AuthSnapshot next(
            boolean nextEnabled, long nextRevision, Map<String, User> nextUsers, Map<String, Role> nextRoles) {
        if (nextUsers == users) {
            return new AuthSnapshot(nextEnabled, nextRevision, users, nextRoles, passwordRevisions);
        }
        Map<String, Long> revisions = new HashMap<>();
        nextUsers.forEach((name, after) -> {
            User before = users.get(name);
            Long since = before != null && before.getPassword().equals(after.getPassword())
                    ? passwordRevisions.get(name)
                    : null;
            revisions.put(name, since == null ? Long.valueOf(nextRevision) : since);
        });
        return new AuthSnapshot(nextEnabled, nextRevision, nextUsers, nextRoles, revisions);
    }

    /**
     * Whether the user of a login has been deleted since, or may have got another password. A login at a revision that
     * this snapshot {@link #isBehind} cannot be judged, and does not count as revoked.
     */
    public boolean hasRevoked(AuthInfo login) {
        Long since = passwordRevisions.get(login.username());
        return since == null ? !isBehind(login) : Long.compareUnsigned(login.revision(), since) < 0;
    }

    /** Whether the login was made at a later revision: on a member that is ahead, or before a restore. */
    public boolean isBehind(AuthInfo login) {
        return Long.compareUnsigned(login.revision(), revision) > 0;
    }

    /** Whether permissions are checked. */
    public boolean isEnabled() {
        return enabled;
    }

    /** Whether permissions are checked, and some user lacks the role root. */
    public boolean hasRestrictedUser() {
        return enabled
                && users.values().stream().anyMatch(user -> !user.getRolesList().contains(ROOT));
    }

    /** The auth revision: starts at 1 and grows by one with each change of users, roles or permissions. */
    public long revision() {
        return revision;
    }

    /** Estimates the heap that users and roles take. A name is held twice: as a key, and in its record. */
    public long heapBytes() {
        long bytes = knownHeapBytes;
        if (bytes < 0) {
            bytes = sumHeapBytes();
            knownHeapBytes = bytes;
        }
        return bytes;
    }

    private long sumHeapBytes() {
        long bytes = 0;
        for (User user : users.values()) {
            bytes += user.getSerializedSize() + user.getName().size() + OVERHEAD_BYTES * (1 + user.getRolesCount());
        }
        for (Role role : roles.values()) {
            bytes += role.getSerializedSize()
                    + role.getName().size()
                    + OVERHEAD_BYTES * (1 + role.getKeyPermissionCount());
        }
        return bytes;
    }

    Map<String, User> users() {
        return users;
    }

    Map<String, Role> roles() {
        return roles;
    }

    @Nullable
    User user(String name) {
        return users.get(name);
    }

    /** The names of all users, in order. */
    public List<String> userNames() {
        return users.keySet().stream().sorted(NAME_ORDER).toList();
    }

    /** The names of all roles, in order. */
    public List<String> roleNames() {
        return roles.keySet().stream().sorted(NAME_ORDER).toList();
    }

    /**
     * The roles of a user, in order.
     *
     * @throws AuthException USER_NOT_FOUND
     */
    public List<String> rolesOf(String username) throws AuthException {
        User user = users.get(username);
        if (user == null) {
            throw new AuthException(AuthError.USER_NOT_FOUND);
        }
        return user.getRolesList();
    }

    /**
     * The permissions of a role, ordered by key. Role root always has all permissions, regardless of its other grants.
     *
     * @throws AuthException ROLE_NOT_FOUND
     */
    public List<Permission> permissionsOf(String roleName) throws AuthException {
        Role role = roles.get(roleName);
        if (role == null) {
            throw new AuthException(AuthError.ROLE_NOT_FOUND);
        }
        return roleName.equals(ROOT) ? List.of(EVERYTHING) : role.getKeyPermissionList();
    }

    boolean hasRole(String username, String role) {
        User user = users.get(username);
        return user != null && user.getRolesList().contains(role);
    }

    /**
     * The stored password hash of a user.
     *
     * @return the hash, empty when there is none; null for an unknown user. The caller checks the password in that case
     *     too, so that the response takes equally long
     * @throws AuthException NOT_ENABLED or NO_PASSWORD_USER
     */
    public @Nullable ByteString passwordOf(String username) throws AuthException {
        if (!enabled) {
            throw new AuthException(AuthError.NOT_ENABLED);
        }
        User user = users.get(username);
        if (user == null) {
            return null;
        }
        if (user.getOptions().getNoPassword()) {
            throw new AuthException(AuthError.NO_PASSWORD_USER);
        }
        return user.getPassword();
    }

    /** The permissions in the row of a role; empty if there is none. */
    public List<Permission> storedPermissionsOf(String role) {
        return roles.getOrDefault(role, Role.getDefaultInstance()).getKeyPermissionList();
    }

    /** Why the caller is refused an operation that requires role root; null if it is permitted. */
    public @Nullable AuthError refusalUnlessRoot(AuthInfo who) {
        if (!enabled) {
            return null;
        }
        if (who.username().isEmpty()) {
            return AuthError.USER_EMPTY;
        }
        if (!users.containsKey(who.username())) {
            return AuthError.USER_NOT_FOUND;
        }
        return hasRole(who.username(), ROOT) ? null : AuthError.PERMISSION_DENIED;
    }

    /** Why the caller is refused an operation that requires a name, which need not be a user's; null if it has one. */
    @Nullable
    AuthError refusalUnlessNamed(AuthInfo who) {
        return enabled && who.username().isEmpty() ? AuthError.USER_EMPTY : null;
    }

    /** Why the caller is refused an operation that requires an existing user; null if it is permitted. */
    @Nullable
    AuthError refusalUnlessAuthenticated(AuthInfo who) {
        if (!enabled || users.containsKey(who.username())) {
            return null;
        }
        return who.username().isEmpty() ? AuthError.USER_EMPTY : AuthError.PERMISSION_DENIED;
    }

    @Nullable
    AuthError refusalToRead(AuthInfo who, KeyRange range) {
        return refusal(who, range, false);
    }

    @Nullable
    AuthError refusalToWrite(AuthInfo who, KeyRange range) {
        return refusal(who, range, true);
    }

    private @Nullable AuthError refusal(AuthInfo who, KeyRange range, boolean write) {
        if (!enabled) {
            return null;
        }
        if (who.revision() == 0) {
            return AuthError.USER_EMPTY;
        }
        if (Long.compareUnsigned(who.revision(), revision) < 0) {
            return AuthError.OLD_REVISION;
        }
        User user = users.get(who.username());
        if (user == null) {
            return AuthError.PERMISSION_DENIED;
        }
        if (user.getRolesList().contains(ROOT)) {
            return null;
        }
        Permissions permitted = permissions.computeIfAbsent(who.username(), name -> merge(user));
        return (write ? permitted.write : permitted.read).covers(range) ? null : AuthError.PERMISSION_DENIED;
    }

    /** The union of the permissions of the user's roles. An unknown permission type permits nothing. */
    private Permissions merge(User user) {
        List<KeyRange> read = new ArrayList<>();
        List<KeyRange> write = new ArrayList<>();
        for (String name : user.getRolesList()) {
            Role role = roles.get(name);
            if (role == null) {
                continue;
            }
            for (Permission permission : role.getKeyPermissionList()) {
                if (permission.getKey().isEmpty()) {
                    // Only old releases of etcd store such a permission, and for etcd it is above all keys.
                    continue;
                }
                KeyRange range = KeyRange.of(permission.getKey(), permission.getRangeEnd());
                Permission.Type type = permission.getPermType();
                if (type == Permission.Type.READ || type == Permission.Type.READWRITE) {
                    read.add(range);
                }
                if (type == Permission.Type.WRITE || type == Permission.Type.READWRITE) {
                    write.add(range);
                }
            }
        }
        return new Permissions(KeyIntervals.union(read), KeyIntervals.union(write));
    }
}
