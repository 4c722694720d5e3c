package dev.cairn.v2.admin;

import dev.cairn.config.ConfigException;
import dev.cairn.json.JsonWriter;
import org.jspecify.annotations.Nullable;

/**
 * Immutable. A role in requests and responses of the v2 API.
 *
 * @param grant only in requests, like {@code revoke}: the permissions to change; null if missing
 */
record RoleRecord(
        String role,
        PathAccess access,
        @Nullable PathAccess grant,
        @Nullable PathAccess revoke) {
    static RoleRecord of(String role, PathAccess access) {
        return new RoleRecord(role, access, null, null);
    }

    static RoleRecord decode(JsonBody body) throws ConfigException {
        return new RoleRecord(
                body.text("role"),
                PathAccess.decode(body.object("permissions")),
                change(body.object("grant")),
                change(body.object("revoke")));
    }

    private static @Nullable PathAccess change(@Nullable JsonBody given) throws ConfigException {
        return given == null ? null : PathAccess.decode(given);
    }

    /** Whether the request describes a whole role and not changes of its permissions. */
    boolean isWhole() {
        return (grant == null || grant.isEmpty()) && (revoke == null || revoke.isEmpty());
    }

    String json() {
        JsonWriter json = new JsonWriter().beginObject().field("role", role);
        json.name("permissions").raw(access.json());
        if (grant != null) {
            json.name("grant").raw(grant.json());
        }
        if (revoke != null) {
            json.name("revoke").raw(revoke.json());
        }
        return json.endObject().toString();
    }
}
