package dev.cairn.v2.admin;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.json.JsonWriter;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** {@code /v2/members} and {@code /v2/machines}: lists and changes the members. Thread-safe; never blocks. */
final class MemberHandlers {
    private static final String MEMBERS = "/v2/members";
    private static final String MACHINES = "/v2/machines";
    /** Go's type of the request body, for error messages. */
    private static final String BODY = "struct { PeerURLs []string \"json:\\\"peerURLs\\\"\" }";

    private static final Pattern ID = Pattern.compile("0*[0-9a-fA-F]{1,16}");
    private static final String[] METHODS = {"GET", "POST", "DELETE", "PUT"};

    private final Cluster cluster;
    private final LongSupplier leader;
    private final Reconfiguration reconfiguration;
    private final Requesters requesters;

    /** @param leader returns the leader's ID; 0 when there is none */
    MemberHandlers(Cluster cluster, LongSupplier leader, Reconfiguration reconfiguration, Requesters requesters) {
        this.cluster = cluster;
        this.leader = leader;
        this.reconfiguration = reconfiguration;
        this.requesters = requesters;
    }

    void addTo(Router router) {
        router.any(MEMBERS, this::members);
        router.under(MEMBERS + "/", this::members);
        router.any(MACHINES, this::machines);
    }

    private CompletionStage<HttpResponse> machines(HttpRequest request) {
        HttpResponse refused = Replies.refuseMethod(request, "GET", "HEAD");
        if (refused != null) {
            return CompletableFuture.completedFuture(refused);
        }
        return requesters.ifUser(request, () -> {
            List<String> urls = new ArrayList<>(cluster.view().clientUrls());
            Collections.sort(urls);
            return HttpResponse.text(200, String.join(", ", urls));
        });
    }

    private CompletionStage<HttpResponse> members(HttpRequest request) {
        HttpResponse refused = Replies.refuseMethod(request, METHODS);
        if (refused != null) {
            return CompletableFuture.completedFuture(refused);
        }
        if (request.method().equals("GET")) {
            return requesters.ifUser(request, () -> withCluster(read(request)));
        }
        return requesters.ifRoot(request, who -> change(request).thenApply(this::withCluster));
    }

    private HttpResponse withCluster(HttpResponse response) {
        return Replies.withCluster(response, cluster.identity().clusterId());
    }

    private HttpResponse read(HttpRequest request) {
        switch (Replies.below(MEMBERS, request.path())) {
            case "" -> {
                JsonWriter json = new JsonWriter().beginObject().name("members").beginArray();
                cluster.view().members().forEach(member -> json.raw(json(member)));
                return Replies.value(200, json.endArray().endObject().toString());
            }
            case "leader" -> {
                Member member = cluster.view().member(leader.getAsLong());
                return member == null ? Replies.refusal(503, "During election") : Replies.value(200, json(member));
            }
            default -> {
                return Replies.refusal(404, "Not found");
            }
        }
    }

    private CompletionStage<HttpResponse> change(HttpRequest request) {
        CompletableFuture<HttpResponse> response = new CompletableFuture<>();
        if (request.method().equals("POST")) {
            add(request, response);
            return response;
        }
        String text = Replies.below(MEMBERS, request.path());
        if (text.isEmpty()) {
            response.complete(HttpResponse.plain(405, "Method Not Allowed\n"));
            return response;
        }
        if (!ID.matcher(text).matches()) {
            response.complete(Replies.refusal(404, "No such member: " + text));
            return response;
        }
        long id = Long.parseUnsignedLong(text, 16);
        Completion<Cluster.View> changed = Completion.of(
                members -> response.complete(HttpResponse.empty(204)), error -> response.complete(refusal(id, error)));
        if (request.method().equals("DELETE")) {
            reconfiguration.remove(id, changed);
        } else {
            List<String> urls = peerUrls(request, response);
            if (urls != null) {
                reconfiguration.update(id, urls, changed);
            }
        }
        return response;
    }

    private void add(HttpRequest request, CompletableFuture<HttpResponse> response) {
        List<String> urls = peerUrls(request, response);
        if (urls == null) {
            return;
        }
        reconfiguration.add(
                urls,
                false,
                Completion.of(
                        added -> response.complete(Replies.value(201, json(added.member()))),
                        error -> response.complete(
                                switch (error) {
                                    case MEMBER_EXISTS -> Replies.refusal(409, "membership: ID exists");
                                    case PEER_URL_EXISTS -> Replies.refusal(409, "membership: peerURL exists");
                                    default -> Replies.internalError(error);
                                })));
    }

    /**
     * The peer URLs in the request, sorted. If there are no valid ones, this completes the response with an error and
     * returns null.
     */
    private static @Nullable List<String> peerUrls(HttpRequest request, CompletableFuture<HttpResponse> response) {
        HttpResponse refused = Replies.refuseContentType(request);
        if (refused != null) {
            response.complete(refused);
            return null;
        }
        try {
            List<String> given = JsonBody.parse(Replies.body(request), BODY).texts("peerURLs");
            if (given == null || given.isEmpty()) {
                throw new ConfigException("no valid URLs given");
            }
            List<String> urls = new ArrayList<>(given.size());
            for (String url : given) {
                urls.add(EtcdUrl.parse(url).text());
            }
            Collections.sort(urls);
            return urls;
        } catch (ConfigException e) {
            response.complete(Replies.refusal(400, String.valueOf(e.getMessage())));
            return null;
        }
    }

    /** The answer to a failed removal or update. */
    private HttpResponse refusal(long id, EtcdError error) {
        String hex = MemberIdentity.hex(id);
        return switch (error) {
            case PEER_URL_EXISTS -> Replies.refusal(409, "membership: peerURL exists");
            case MEMBER_NOT_FOUND ->
                cluster.view().removed().contains(id)
                        ? Replies.refusal(410, "Member permanently removed: " + hex)
                        : Replies.refusal(404, "No such member: " + hex);
            default -> Replies.internalError(error);
        };
    }

    private static String json(Member member) {
        JsonWriter json = new JsonWriter().beginObject();
        json.field("id", MemberIdentity.hex(member.id())).field("name", member.name());
        json.name("peerURLs").strings(member.peerUrls());
        json.name("clientURLs").strings(member.clientUrls());
        return json.endObject().toString();
    }
}
