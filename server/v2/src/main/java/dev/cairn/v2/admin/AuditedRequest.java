package dev.cairn.v2.admin;

import com.google.protobuf.ByteString;
import dev.cairn.admin.audit.AuditRecord;
import dev.cairn.auth.AuthSnapshot;
import dev.cairn.config.AuditSettings;
import dev.cairn.config.ConfigException;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.v2.KeyRequest;
import dev.cairn.v2.KeysApi;
import dev.cairn.v2.Paths;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Describes a request of the v2 API for the audit, with its path as the key: no values, no passwords. Immutable. */
final class AuditedRequest {
    private static final String KEYS = "/v2/keys";

    private final AuditRecord.Action action;

    AuditedRequest(HttpRequest request) {
        boolean reads = List.of("GET", "HEAD", "OPTIONS").contains(request.method());
        String operation = reads ? "get" : request.method().toLowerCase(Locale.ROOT);
        boolean ofKeys = request.path().equals(KEYS) || request.path().startsWith(KEYS + "/");
        AuditSettings.Kind change = ofKeys ? AuditSettings.Kind.WRITE : AuditSettings.Kind.ADMIN;
        action = new AuditRecord.Action(
                reads ? AuditSettings.Kind.READ : change,
                request.method(),
                ofKeys ? keysOf(request, operation) : List.of(single(operation, request.path())),
                reads || ofKeys ? "" : subjectOf(request),
                0);
    }

    AuditRecord.Action action() {
        return action;
    }

    /** @param response null if the request has failed without one */
    AuditRecord record(AuditRecord.Client client, @Nullable HttpResponse response) {
        if (response == null) {
            return AuditRecord.of(client, action, "HTTP 500");
        }
        String index = response.headers().get("X-Etcd-Index");
        boolean wrote = action.kind() == AuditSettings.Kind.WRITE && response.status() < 300 && index != null;
        return new AuditRecord(
                System.currentTimeMillis(),
                client,
                wrote && action.call().equals("POST") ? withCreatedKey(response) : action,
                "HTTP " + response.status(),
                index == null ? 0 : Long.parseLong(index),
                wrote);
    }

    /**
     * The keys that a request touches: the node under its cleaned path, and everything below the node if the request
     * may reach that.
     */
    private static List<AuditRecord.Keys> keysOf(HttpRequest request, String operation) {
        String given = request.path().substring(KEYS.length());
        String path = KEYS + Paths.clean(given);
        KeyRequest parsed = KeysApi.parse(
                        request.method(), given, request.query(), request.header("content-type"), request.body())
                .request();
        List<AuditRecord.Keys> keys = new ArrayList<>(List.of(single(operation, path)));
        if (parsed == null
                || parsed.dir()
                || parsed.recursive()
                || !List.of("put", "delete").contains(operation)) {
            keys.add(new AuditRecord.Keys(operation, KeyRange.ofPrefix(ByteString.copyFromUtf8(path + "/"))));
        }
        return keys;
    }

    private static AuditRecord.Keys single(String operation, String path) {
        return new AuditRecord.Keys(operation, KeyRange.single(ByteString.copyFromUtf8(path)));
    }

    /**
     * Returns the action with the key that a POST has created. The server chooses the name of such a key, so it is
     * taken from the response, unless the client has asked for a response without the node.
     */
    private AuditRecord.Action withCreatedKey(HttpResponse response) {
        try {
            JsonBody node = JsonBody.parse(new String(response.body(), StandardCharsets.UTF_8), "")
                    .object("node");
            return node == null
                    ? action
                    : new AuditRecord.Action(
                            action.kind(), action.call(), List.of(single("post", KEYS + node.text("key"))), "", 0);
        } catch (ConfigException e) {
            return action;
        }
    }

    /** What a request changes of a user, a role or a member. */
    private static String subjectOf(HttpRequest request) {
        StringJoiner subject = new StringJoiner(" ");
        try {
            JsonBody body = JsonBody.parse(Replies.body(request), "");
            if (request.path().startsWith("/v2/auth/users/")) {
                UserRecord user = UserRecord.decode(body);
                add(subject, "grant", user.grant());
                add(subject, "revoke", user.revoke());
                add(subject, "roles", user.roleList());
                if (!user.password().isEmpty()) {
                    subject.add("password=set");
                }
            } else if (request.path().startsWith("/v2/auth/roles/")) {
                RoleRecord role = RoleRecord.decode(body);
                add(subject, "grant.", role.grant());
                add(subject, "revoke.", role.revoke());
                add(subject, "", role.access());
            } else {
                add(subject, "peerURLs", body.texts("peerURLs"));
            }
            return subject.toString();
        } catch (ConfigException e) {
            // The request needs no body, or its handler refuses it as malformed.
            return "";
        }
    }

    private static void add(StringJoiner subject, String change, @Nullable PathAccess access) {
        if (access != null) {
            add(subject, change + "write", access.write());
            add(subject, change + "read", access.read());
        }
    }

    /** Adds a list to the subject. The role root comes first, so that it stays visible if a long subject is cut. */
    private static void add(StringJoiner subject, String name, @Nullable List<String> values) {
        if (values != null && !values.isEmpty()) {
            subject.add(name + "="
                    + values.stream()
                            .sorted(Comparator.comparing(value -> !value.equals(AuthSnapshot.ROOT)))
                            .toList());
        }
    }
}
