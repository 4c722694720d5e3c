package dev.cairn.v2.admin;

import dev.cairn.config.ConfigException;
import dev.cairn.json.JsonWriter;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** {@code /v2/auth}: users, roles, and the switch for authentication. Thread-safe; never blocks. */
final class AuthHandlers {
    private static final String AUTH = "/v2/auth";
    private static final String USERS = AUTH + "/users";
    private static final String ROLES = AUTH + "/roles";
    private static final String[] METHODS = {"GET", "PUT", "DELETE"};
    private static final HttpResponse INVALID_JSON = Replies.refusal(400, "Invalid JSON in request body.");

    private final long clusterId;
    private final Requesters requesters;
    private final UserChanges changes;
    private final UserPlans users;
    private final RolePlans roles;

    AuthHandlers(long clusterId, Requesters requesters, UserChanges changes, UserPlans users, RolePlans roles) {
        this.clusterId = clusterId;
        this.requesters = requesters;
        this.changes = changes;
        this.users = users;
        this.roles = roles;
    }

    void addTo(Router router) {
        router.any(AUTH + "/enable", this::enable);
        router.any(USERS, request -> guarded(request, who -> now(allUsers()), "GET"));
        router.any(ROLES, request -> guarded(request, who -> now(allRoles()), "GET"));
        router.under(USERS + "/", request -> below(USERS, request, this::allUsers, this::user));
        router.under(ROLES + "/", request -> below(ROLES, request, this::allRoles, this::role));
    }

    private interface Work {
        CompletionStage<HttpResponse> of(Requester who);
    }

    private interface NamedWork {
        CompletionStage<HttpResponse> of(HttpRequest request, String name, Requester who);
    }

    private interface Listing {
        HttpResponse list();
    }

    private CompletionStage<HttpResponse> guarded(HttpRequest request, Work work, String... methods) {
        HttpResponse refused = Replies.refuseMethod(request, methods);
        return refused == null ? requesters.ifRoot(request, who -> withCluster(work.of(who))) : now(refused);
    }

    private CompletionStage<HttpResponse> withCluster(CompletionStage<HttpResponse> response) {
        return response.thenApply(sent -> Replies.withCluster(sent, clusterId));
    }

    private static CompletionStage<HttpResponse> now(HttpResponse response) {
        return CompletableFuture.completedFuture(response);
    }

    private CompletionStage<HttpResponse> below(String prefix, HttpRequest request, Listing listing, NamedWork work) {
        String name = request.path().substring(prefix.length() + 1);
        if (name.endsWith("/")) {
            name = name.substring(0, name.length() - 1);
        }
        if (name.isEmpty()) {
            return guarded(request, who -> now(listing.list()), "GET");
        }
        if (name.indexOf('/') >= 0) {
            return now(Replies.refusal(400, "Invalid path"));
        }
        String checked = name;
        return guarded(request, who -> work.of(request, checked, who), METHODS);
    }

    private CompletionStage<HttpResponse> enable(HttpRequest request) {
        if (request.method().equals("GET")) {
            return withCluster(now(Replies.value(
                    200,
                    new JsonWriter()
                            .beginObject()
                            .field("enabled", changes.view().isEnabled())
                            .endObject()
                            .toString())));
        }
        return guarded(
                request,
                who -> changes.carryOut(who, request.method().equals("PUT") ? roles::enable : roles::disable),
                METHODS);
    }

    private HttpResponse allUsers() {
        AuthView view = changes.view();
        List<String> shown = new ArrayList<>();
        for (String name : view.users()) {
            List<String> held = view.rolesOf(name);
            if (held != null) {
                shown.add(userWithRoles(view, name, held));
            }
        }
        JsonWriter json = new JsonWriter().beginObject().name("users");
        if (shown.isEmpty()) {
            json.nullValue();
        } else {
            array(json, shown);
        }
        return Replies.value(200, json.endObject().toString());
    }

    private HttpResponse allRoles() {
        AuthView view = changes.view();
        JsonWriter json = new JsonWriter().beginObject();
        array(json.name("roles"), rolesJson(view, view.roles()));
        return Replies.value(200, json.endObject().toString());
    }

    private static String userWithRoles(AuthView view, String name, List<String> held) {
        JsonWriter json = new JsonWriter().beginObject().field("user", name);
        List<String> roles = rolesJson(view, held);
        if (!roles.isEmpty()) {
            array(json.name("roles"), roles);
        }
        return json.endObject().toString();
    }

    private static void array(JsonWriter json, List<String> encoded) {
        json.beginArray();
        encoded.forEach(json::raw);
        json.endArray();
    }

    private static List<String> rolesJson(AuthView view, List<String> names) {
        return names.stream()
                .map(name -> roleJson(view, name))
                .filter(Objects::nonNull)
                .toList();
    }

    private static @Nullable String roleJson(AuthView view, String name) {
        PathAccess access = view.accessOf(name);
        return access == null ? null : RoleRecord.of(name, access).json();
    }

    private CompletionStage<HttpResponse> user(HttpRequest request, String name, Requester who) {
        switch (request.method()) {
            case "GET" -> {
                AuthView view = changes.view();
                List<String> held = view.rolesOf(name);
                return now(
                        held == null
                                ? Replies.refusal(UserPlans.noSuchUser(name))
                                : Replies.value(200, userWithRoles(view, name, held)));
            }
            case "PUT" -> {
                UserRecord requested;
                try {
                    requested = UserRecord.decode(JsonBody.parse(Replies.body(request), ""));
                } catch (ConfigException e) {
                    return now(INVALID_JSON);
                }
                return requested.user().equals(name)
                        ? changes.carryOut(who, view -> users.put(view, requested))
                        : now(Replies.refusal(400, "User JSON name does not match the name in the URL"));
            }
            default -> {
                return changes.carryOut(who, view -> users.delete(view, name));
            }
        }
    }

    private CompletionStage<HttpResponse> role(HttpRequest request, String name, Requester who) {
        switch (request.method()) {
            case "GET" -> {
                String json = roleJson(changes.view(), name);
                return now(json == null ? Replies.refusal(UserPlans.noSuchRole(name)) : Replies.value(200, json));
            }
            case "PUT" -> {
                RoleRecord requested;
                try {
                    requested = RoleRecord.decode(JsonBody.parse(Replies.body(request), ""));
                } catch (ConfigException e) {
                    return now(INVALID_JSON);
                }
                return requested.role().equals(name)
                        ? changes.carryOut(who, view -> roles.put(view, requested))
                        : now(Replies.refusal(400, "Role JSON name does not match the name in the URL"));
            }
            default -> {
                return changes.carryOut(who, view -> roles.delete(view, name));
            }
        }
    }
}
