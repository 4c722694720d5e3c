package dev.cairn.v2.admin;

import dev.cairn.config.ConfigException;
import dev.cairn.json.JsonWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Immutable. A user in requests and responses of the v2 API.
 *
 * @param password empty if none is given
 * @param roles null if none were ever given, which etcd shows differently from an empty list
 * @param grant roles to add
 * @param revoke roles to remove
 */
record UserRecord(String user, String password, @Nullable List<String> roles, List<String> grant, List<String> revoke) {
    static UserRecord decode(JsonBody body) throws ConfigException {
        return new UserRecord(
                body.text("user"),
                body.text("password"),
                body.texts("roles"),
                orNone(body.texts("grant")),
                orNone(body.texts("revoke")));
    }

    private static List<String> orNone(@Nullable List<String> texts) {
        return texts == null ? List.of() : texts;
    }

    List<String> roleList() {
        return roles == null ? List.of() : roles;
    }

    UserRecord withRoles(List<String> newRoles) {
        return new UserRecord(user, password, newRoles, grant, revoke);
    }

    /** Without the password. */
    String json() {
        JsonWriter json = new JsonWriter().beginObject().field("user", user);
        json.name("roles").strings(roles).optional("grant", grant).optional("revoke", revoke);
        return json.endObject().toString();
    }

    /** Without the password. */
    @Override
    public String toString() {
        return json();
    }
}
