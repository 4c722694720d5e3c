package dev.cairn.v2.admin;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.authpb.Permission;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Converts between the permissions of a v2 role (patterns of paths to read or write) and those of a v3 role (types of
 * access to key ranges). Pure functions.
 *
 * <p>A path corresponds to the key with the reserved prefix and that name. A pattern that ends with a star corresponds
 * to the range of all keys that begin with the text before the star. v3 permissions of any other form have no
 * equivalent in v2 and are not shown there.
 */
final class PathPermissions {
    private final ByteString prefix;

    /** @param prefix of the keys that store v2 nodes */
    PathPermissions(ByteString prefix) {
        this.prefix = prefix;
    }

    /** The v2 equivalent of v3 permissions. If there is none, both lists are null, as for a new role in etcd. */
    PathAccess pathsOf(List<Permission> permissions) {
        TreeSet<String> read = new TreeSet<>();
        TreeSet<String> write = new TreeSet<>();
        for (Permission permission : permissions) {
            String pattern = pattern(permission);
            Permission.Type type = permission.getPermType();
            if (pattern != null && type != Permission.Type.WRITE) {
                read.add(pattern);
            }
            if (pattern != null && type != Permission.Type.READ) {
                write.add(pattern);
            }
        }
        return read.isEmpty() && write.isEmpty()
                ? PathAccess.NONE
                : new PathAccess(List.copyOf(read), List.copyOf(write));
    }

    private @Nullable String pattern(Permission permission) {
        ByteString key = permission.getKey();
        if (!key.startsWith(prefix) || !key.isValidUtf8()) {
            return null;
        }
        String path = key.substring(prefix.size()).toStringUtf8();
        if (permission.getRangeEnd().isEmpty()) {
            return path.endsWith("*") ? null : path;
        }
        return permission.getRangeEnd().equals(KeyRange.ofPrefix(key).rangeEnd()) ? path + "*" : null;
    }

    /** The v3 permission for each pattern. */
    Map<String, Permission> permissionsOf(PathAccess access) {
        Map<String, Permission> permissions = new TreeMap<>();
        access.readList().forEach(pattern -> permissions.put(pattern, permission(pattern, Permission.Type.READ)));
        access.writeList()
                .forEach(pattern -> permissions.merge(
                        pattern,
                        permission(pattern, Permission.Type.WRITE),
                        (read, write) -> permission(
                                pattern,
                                read.getPermType() == Permission.Type.READ
                                        ? Permission.Type.READWRITE
                                        : Permission.Type.WRITE)));
        return permissions;
    }

    private Permission permission(String pattern, Permission.Type type) {
        boolean many = pattern.endsWith("*");
        ByteString key =
                prefix.concat(ByteString.copyFromUtf8(many ? pattern.substring(0, pattern.length() - 1) : pattern));
        return Permission.newBuilder()
                .setPermType(type)
                .setKey(key)
                .setRangeEnd(many ? KeyRange.ofPrefix(key).rangeEnd() : ByteString.EMPTY)
                .build();
    }
}
