package dev.cairn.backup.archive;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.authpb.Role;
import dev.cairn.proto.authpb.User;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Finds the access that was taken away between two points, which a restore of the first would give back. Stateless. */
public final class WithdrawnAccess {
    private static final List<Table> TABLES = List.of(Table.AUTH, Table.AUTH_USERS, Table.AUTH_ROLES);
    private static final ByteString ENABLED_KEY = ByteString.copyFromUtf8("authEnabled");
    private static final ByteString ON = ByteString.copyFrom(new byte[] {1});

    private WithdrawnAccess() {}

    /**
     * A clause for each change. None if authentication is off at the later point, because everybody has access then.
     */
    public static List<String> between(Tables then, Tables now) throws IOException {
        List<String> changes = new ArrayList<>();
        if (!isEnabled(now)) {
            return changes;
        }
        if (!isEnabled(then)) {
            changes.add("authentication was enabled");
        }
        for (var row : rows(then, Table.AUTH_USERS).entrySet()) {
            compareUser(User.parseFrom(row.getValue()), now.get(Table.AUTH_USERS, row.getKey()), changes);
        }
        for (var row : rows(then, Table.AUTH_ROLES).entrySet()) {
            compareRole(Role.parseFrom(row.getValue()), now.get(Table.AUTH_ROLES, row.getKey()), changes);
        }
        return changes;
    }

    /** Gives the first tables the users and roles of the second, and its choice whether authentication is on. */
    public static void keepWithdrawn(Tables then, Tables now) {
        for (Table table : TABLES) {
            rows(then, table).keySet().forEach(key -> then.delete(table, key));
            now.forEach(table, (key, value) -> then.put(table, key, value));
        }
    }

    private static boolean isEnabled(Tables tables) {
        return ON.equals(tables.get(Table.AUTH, ENABLED_KEY));
    }

    private static Map<ByteString, ByteString> rows(Tables tables, Table table) {
        Map<ByteString, ByteString> rows = new LinkedHashMap<>();
        tables.forEach(table, rows::put);
        return rows;
    }

    private static void compareUser(User then, @Nullable ByteString row, List<String> changes) throws IOException {
        String user = "user " + TextFormat.escapeBytes(then.getName());
        if (row == null) {
            changes.add(user + " was deleted");
            return;
        }
        User now = User.parseFrom(row);
        if (!then.getPassword().isEmpty() && !then.getPassword().equals(now.getPassword())) {
            changes.add(user + " got another password");
        }
        for (ByteString role : then.getRolesList().asByteStringList()) {
            if (!now.getRolesList().asByteStringList().contains(role)) {
                changes.add(user + " lost the role " + TextFormat.escapeBytes(role));
            }
        }
    }

    private static void compareRole(Role then, @Nullable ByteString row, List<String> changes) throws IOException {
        List<Permission> now = row == null ? List.of() : Role.parseFrom(row).getKeyPermissionList();
        for (Permission held : then.getKeyPermissionList()) {
            if (now.stream().noneMatch(kept -> covers(kept, held))) {
                changes.add("role " + TextFormat.escapeBytes(then.getName()) + " lost " + held.getPermType() + " on "
                        + TextFormat.escapeBytes(held.getKey()));
            }
        }
    }

    private static boolean covers(Permission outer, Permission inner) {
        KeyRange range = KeyRange.of(inner.getKey(), inner.getRangeEnd());
        return (outer.getPermType() == Permission.Type.READWRITE || outer.getPermType() == inner.getPermType())
                && KeyRange.of(outer.getKey(), outer.getRangeEnd())
                        .intersect(range)
                        .equals(range);
    }
}
