package dev.cairn.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.authpb.Role;
import dev.cairn.proto.authpb.User;
import dev.cairn.proto.authpb.UserAddOptions;
import dev.cairn.proto.etcdserverpb.AuthRoleAddRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Stores users, roles and permissions, and applies the log's changes to them.
 *
 * <h2>Threads</h2>
 *
 * <p>Changes are confined to the apply loop, like the tables. Any thread may read {@link #snapshot}. Each change
 * creates a new snapshot and publishes it last, after it has written the tables and invalidated tokens. Then it
 * tells the listeners, of which there is one for each open stream.
 *
 * <h2>Revision</h2>
 *
 * <p>The auth revision starts at 1. Every change increments it, and so does disabling. Enabling does not, nor does
 * granting a role that the user already has. A refused change changes nothing.
 *
 * <h2>Tables</h2>
 *
 * <pre>
 *   auth       authEnabled   one byte, 1 or 0
 *              authRevision  8 bytes, big endian
 *   authUsers  user name     authpb.User{name, password: bcrypt text, roles in order, options}
 *   authRoles  role name     authpb.Role{name, keyPermission by key}
 * </pre>
 */
public final class AuthStore {
    private static final ByteString ENABLED_KEY = ByteString.copyFromUtf8("authEnabled");
    private static final ByteString REVISION_KEY = ByteString.copyFromUtf8("authRevision");
    private static final ByteString ON = ByteString.copyFrom(new byte[] {1});
    private static final ByteString OFF = ByteString.copyFrom(new byte[] {0});
    private static final String ROOT = AuthSnapshot.ROOT;

    private final Tables tables;
    private final UserTokens tokens;
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
    private volatile AuthSnapshot snapshot = new AuthSnapshot();

    /** Creates a store without users; {@link #restore} loads those of the tables. */
    public AuthStore(Tables tables, UserTokens tokens) {
        this.tables = tables;
        this.tokens = tokens;
    }

    /** The current users, roles and permissions. Thread-safe. */
    public AuthSnapshot snapshot() {
        return snapshot;
    }

    /** Runs the task on the apply loop after each new snapshot. It must neither block nor throw. Thread-safe. */
    public void addListener(Runnable listener) {
        listeners.add(listener);
    }

    /** Thread-safe. */
    public void removeListener(Runnable listener) {
        listeners.remove(listener);
    }

    /**
     * Discards everything and loads the tables, without writing to them: at start, and after a snapshot has replaced
     * the tables. A snapshot stands for entries that are never applied here, so the tokens that these would have
     * invalidated are invalidated now.
     */
    public void restore() {
        Map<String, User> users = new HashMap<>();
        Map<String, Role> roles = new HashMap<>();
        tables.forEach(Table.AUTH_USERS, (key, value) -> users.put(key.toStringUtf8(), parseUser(key, value)));
        tables.forEach(Table.AUTH_ROLES, (key, value) -> roles.put(key.toStringUtf8(), parseRole(key, value)));
        ByteString revision = tables.get(Table.AUTH, REVISION_KEY);
        if (revision != null && revision.size() != Long.BYTES) {
            throw new IllegalStateException("auth table: authRevision has " + revision.size() + " bytes, expected 8");
        }
        boolean enabled = ON.equals(tables.get(Table.AUTH, ENABLED_KEY));
        // The revision is written by the first change; before that it is 1.
        long loaded = revision == null ? 1 : revision.asReadOnlyByteBuffer().getLong();
        invalidateTokens(enabled, users);
        publish(enabled, loaded, users, roles);
    }

    /** Hashes are salted, so they differ also if a user was deleted and added again with the same password. */
    private void invalidateTokens(boolean enabled, Map<String, User> restored) {
        if (!snapshot.isEnabled()) {
            return;
        }
        if (!enabled) {
            tokens.invalidateAll();
            return;
        }
        snapshot.users().forEach((name, before) -> {
            User after = restored.get(name);
            if (after == null || !after.getPassword().equals(before.getPassword())) {
                tokens.invalidateUser(name);
            }
        });
    }

    /**
     * Enables permission checks. No effect if they are enabled.
     *
     * @throws AuthException ROOT_USER_NOT_FOUND or ROOT_ROLE_NOT_GRANTED
     */
    public void enable() throws AuthException {
        AuthSnapshot now = snapshot;
        if (now.isEnabled()) {
            return;
        }
        if (now.user(ROOT) == null) {
            throw new AuthException(AuthError.ROOT_USER_NOT_FOUND);
        }
        if (!now.hasRole(ROOT, ROOT)) {
            throw new AuthException(AuthError.ROOT_ROLE_NOT_GRANTED);
        }
        tables.put(Table.AUTH, ENABLED_KEY, ON);
        publish(true, now.revision(), now.users(), now.roles());
    }

    /** Disables permission checks and invalidates all tokens. No effect if they are disabled. */
    public void disable() {
        AuthSnapshot now = snapshot;
        if (!now.isEnabled()) {
            return;
        }
        tables.put(Table.AUTH, ENABLED_KEY, OFF);
        tokens.invalidateAll();
        commit(false, now.users(), now.roles());
    }

    /**
     * Checks that the user may be given a token. Called when the log entry is applied; the password was checked before
     * the proposal.
     *
     * @throws AuthException NOT_ENABLED, or AUTHENTICATION_FAILED, also for a user without password
     */
    public void authenticate(String username) throws AuthException {
        AuthSnapshot now = snapshot;
        if (!now.isEnabled()) {
            throw new AuthException(AuthError.NOT_ENABLED);
        }
        User user = now.user(username);
        if (user == null || user.getOptions().getNoPassword()) {
            throw new AuthException(AuthError.AUTHENTICATION_FAILED);
        }
    }

    /** @throws AuthException USER_EMPTY, USER_EXISTS or NO_PASSWORD_USER */
    public void addUser(AuthUserAddRequest request) throws AuthException {
        if (request.getName().isEmpty()) {
            throw new AuthException(AuthError.USER_EMPTY);
        }
        if (snapshot.user(request.getName()) != null) {
            throw new AuthException(AuthError.USER_EXISTS);
        }
        UserAddOptions options = request.getOptions();
        User.Builder user = User.newBuilder()
                .setName(ByteString.copyFromUtf8(request.getName()))
                .setOptions(options);
        if (!options.getNoPassword()) {
            user.setPassword(password(request.getName(), request.getPassword(), request.getHashedPassword()));
        }
        commitUser(user.build());
    }

    /** @throws AuthException INVALID_MANAGEMENT or USER_NOT_FOUND */
    public void deleteUser(AuthUserDeleteRequest request) throws AuthException {
        String name = request.getName();
        if (snapshot.isEnabled() && name.equals(ROOT)) {
            throw new AuthException(AuthError.INVALID_MANAGEMENT);
        }
        user(name);
        Map<String, User> users = new HashMap<>(snapshot.users());
        users.remove(name);
        tables.delete(Table.AUTH_USERS, ByteString.copyFromUtf8(name));
        tokens.invalidateUser(name);
        commit(snapshot.isEnabled(), users, snapshot.roles());
    }

    /** @throws AuthException USER_NOT_FOUND or NO_PASSWORD_USER */
    public void changePassword(AuthUserChangePasswordRequest request) throws AuthException {
        User user = user(request.getName());
        User.Builder changed = user.toBuilder().clearPassword();
        if (!user.getOptions().getNoPassword()) {
            changed.setPassword(password(request.getName(), request.getPassword(), request.getHashedPassword()));
        }
        tokens.invalidateUser(request.getName());
        commitUser(changed.build());
    }

    /** @throws AuthException USER_NOT_FOUND or ROLE_NOT_FOUND */
    public void grantRole(AuthUserGrantRoleRequest request) throws AuthException {
        User user = user(request.getUser());
        String role = request.getRole();
        if (!role.equals(ROOT) && !snapshot.roles().containsKey(role)) {
            throw new AuthException(AuthError.ROLE_NOT_FOUND);
        }
        if (user.getRolesList().contains(role)) {
            return;
        }
        List<String> roles = new ArrayList<>(user.getRolesList());
        roles.add(role);
        roles.sort(AuthSnapshot.NAME_ORDER);
        commitUser(user.toBuilder().clearRoles().addAllRoles(roles).build());
    }

    /** @throws AuthException INVALID_MANAGEMENT, USER_NOT_FOUND or ROLE_NOT_GRANTED */
    public void revokeRole(AuthUserRevokeRoleRequest request) throws AuthException {
        if (snapshot.isEnabled()
                && request.getName().equals(ROOT)
                && request.getRole().equals(ROOT)) {
            throw new AuthException(AuthError.INVALID_MANAGEMENT);
        }
        User user = user(request.getName());
        if (!user.getRolesList().contains(request.getRole())) {
            throw new AuthException(AuthError.ROLE_NOT_GRANTED);
        }
        commitUser(without(user, request.getRole()));
    }

    /** @throws AuthException ROLE_EMPTY or ROLE_EXISTS */
    public void addRole(AuthRoleAddRequest request) throws AuthException {
        if (request.getName().isEmpty()) {
            throw new AuthException(AuthError.ROLE_EMPTY);
        }
        if (snapshot.roles().containsKey(request.getName())) {
            throw new AuthException(AuthError.ROLE_EXISTS);
        }
        commitRole(Role.newBuilder()
                .setName(ByteString.copyFromUtf8(request.getName()))
                .build());
    }

    /**
     * Deletes a role and revokes it from all users.
     *
     * @throws AuthException INVALID_MANAGEMENT or ROLE_NOT_FOUND
     */
    public void deleteRole(AuthRoleDeleteRequest request) throws AuthException {
        String name = request.getRole();
        if (snapshot.isEnabled() && name.equals(ROOT)) {
            throw new AuthException(AuthError.INVALID_MANAGEMENT);
        }
        role(name);
        Map<String, Role> roles = new HashMap<>(snapshot.roles());
        roles.remove(name);
        tables.delete(Table.AUTH_ROLES, ByteString.copyFromUtf8(name));
        Map<String, User> users = new HashMap<>(snapshot.users());
        users.replaceAll((username, user) -> {
            if (!user.getRolesList().contains(name)) {
                return user;
            }
            User changed = without(user, name);
            tables.put(Table.AUTH_USERS, changed.getName(), changed.toByteString());
            return changed;
        });
        commit(snapshot.isEnabled(), users, roles);
    }

    /**
     * Grants a permission to a role.
     *
     * @throws AuthException PERMISSION_NOT_GIVEN, INVALID_MANAGEMENT for an empty range, or ROLE_NOT_FOUND
     */
    public void grantPermission(AuthRoleGrantPermissionRequest request, GrantRule rule) throws AuthException {
        if (!request.hasPerm()) {
            throw new AuthException(AuthError.PERMISSION_NOT_GIVEN);
        }
        Permission granted = request.getPerm();
        if (granted.getKey().isEmpty()
                || KeyRange.of(granted.getKey(), granted.getRangeEnd()).isEmpty()) {
            throw new AuthException(AuthError.INVALID_MANAGEMENT);
        }
        Role role = role(request.getName());
        commitRole(role.toBuilder()
                .clearKeyPermission()
                .addAllKeyPermission(rule.apply(role.getKeyPermissionList(), granted))
                .build());
    }

    /** @throws AuthException ROLE_NOT_FOUND or PERMISSION_NOT_GRANTED */
    public void revokePermission(AuthRoleRevokePermissionRequest request) throws AuthException {
        Role role = role(request.getRole());
        List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
        if (!permissions.removeIf(held ->
                held.getKey().equals(request.getKey()) && held.getRangeEnd().equals(request.getRangeEnd()))) {
            throw new AuthException(AuthError.PERMISSION_NOT_GRANTED);
        }
        commitRole(role.toBuilder()
                .clearKeyPermission()
                .addAllKeyPermission(permissions)
                .build());
    }

    private User user(String name) throws AuthException {
        User user = snapshot.user(name);
        if (user == null) {
            throw new AuthException(AuthError.USER_NOT_FOUND);
        }
        return user;
    }

    private Role role(String name) throws AuthException {
        Role role = snapshot.roles().get(name);
        if (role == null) {
            throw new AuthException(AuthError.ROLE_NOT_FOUND);
        }
        return role;
    }

    /** The password hash to store: the one from the log entry, or that of a clear-text password. */
    private ByteString password(String user, String clear, String hashed) throws AuthException {
        try {
            if (!clear.isEmpty() && hashed.isEmpty()) {
                return LoggedPasswords.hash(user, clear, snapshot.revision());
            }
            return decoded(hashed);
        } catch (AuthException | IllegalArgumentException e) {
            throw new AuthException(AuthError.NO_PASSWORD_USER);
        }
    }

    /** Decodes base64 as strictly as Go: ignores line breaks, but requires padding. */
    private static ByteString decoded(String base64) {
        String text = base64.replace("\r", "").replace("\n", "");
        if (text.length() % 4 != 0) {
            throw new IllegalArgumentException("missing base64 padding");
        }
        return ByteString.copyFrom(Base64.getDecoder().decode(text));
    }

    private static User without(User user, String role) {
        List<String> roles = new ArrayList<>(user.getRolesList());
        roles.remove(role);
        return user.toBuilder().clearRoles().addAllRoles(roles).build();
    }

    private void commitUser(User user) {
        Map<String, User> users = new HashMap<>(snapshot.users());
        users.put(user.getName().toStringUtf8(), user);
        tables.put(Table.AUTH_USERS, user.getName(), user.toByteString());
        commit(snapshot.isEnabled(), users, snapshot.roles());
    }

    private void commitRole(Role role) {
        Map<String, Role> roles = new HashMap<>(snapshot.roles());
        roles.put(role.getName().toStringUtf8(), role);
        tables.put(Table.AUTH_ROLES, role.getName(), role.toByteString());
        commit(snapshot.isEnabled(), snapshot.users(), roles);
    }

    private void commit(boolean enabled, Map<String, User> users, Map<String, Role> roles) {
        long revision = snapshot.revision() + 1;
        tables.put(Table.AUTH, REVISION_KEY, bytes(revision));
        publish(enabled, revision, users, roles);
    }

    private void publish(boolean enabled, long revision, Map<String, User> users, Map<String, Role> roles) {
        snapshot = snapshot.next(enabled, revision, users, roles);
        listeners.forEach(Runnable::run);
    }

    private static ByteString bytes(long number) {
        return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, number));
    }

    private static User parseUser(ByteString key, ByteString value) {
        User user = parse(User.parser(), Table.AUTH_USERS, key, value);
        return checked(user, user.getName(), Table.AUTH_USERS, key);
    }

    private static Role parseRole(ByteString key, ByteString value) {
        Role role = parse(Role.parser(), Table.AUTH_ROLES, key, value);
        return checked(role, role.getName(), Table.AUTH_ROLES, key);
    }

    /**
     * Parses a row. Throws if the row is one that this class could not have written, since the table is then corrupt.
     */
    private static <M> M parse(Parser<M> parser, Table table, ByteString key, ByteString value) {
        try {
            return parser.parseFrom(value);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(table.bucket() + " table: invalid row " + key.toStringUtf8(), e);
        }
    }

    private static <M> M checked(M row, ByteString name, Table table, ByteString key) {
        if (!name.equals(key)) {
            throw new IllegalStateException(
                    table.bucket() + " table: row " + key.toStringUtf8() + " contains name " + name.toStringUtf8());
        }
        return row;
    }
}
