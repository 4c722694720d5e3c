package dev.cairn.cluster.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.cairn.crypto.PeerCertificate;
import dev.cairn.member.membership.Member;
import dev.cairn.member.repair.Repair;
import dev.cairn.member.repair.RepairFormat;
import dev.cairn.member.repair.ReplaceRequest;
import dev.cairn.member.repair.ReplaceRequest.Mode;
import dev.cairn.member.repair.ReplaceResponse;
import dev.cairn.member.repair.Replacements;
import dev.cairn.peers.PeerClient;
import dev.cairn.peers.PeerUrl;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.tls.CertificateAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Both sides of the peer paths on which a member asks for its replacement. etcd responds with 404. Thread-safe. */
public final class PeerRepairs implements Repair.Transport {
    private static final Logger LOG = LoggerFactory.getLogger(PeerRepairs.class);

    /** Each mode has its own path, so that an earlier release cannot take a dry run for the request itself. */
    private static final Map<Mode, String> PATHS = Map.of(
            Mode.REPLACE, "/cairn/replace",
            Mode.CHECK, "/cairn/check-replace",
            Mode.COMPARE, "/cairn/compare-replace");

    /** Serves the token of the process, with which a peer or the member itself tests where a peer URL leads. */
    private static final String PROCESS = "/cairn/process";

    /** Longer than a proposal may take with the default timeouts. A peer that needs more still completes its steps. */
    private static final Duration LIMIT = Duration.ofSeconds(10);

    /** Shorter, because a peer dials while the member waits for its response. */
    private static final Duration DIAL_LIMIT = Duration.ofSeconds(3);

    private final PeerClient client;
    private final String token = UUID.randomUUID().toString();

    public PeerRepairs(PeerClient client) {
        this.client = client;
    }

    @Override
    public void ask(String url, ReplaceRequest request, Consumer<@Nullable ReplaceResponse> reply) {
        String path = Objects.requireNonNull(PATHS.get(request.mode()));
        client.exchange("POST", url, path, Map.of(), RepairFormat.encode(request), LIMIT)
                .whenComplete((response, failure) -> {
                    ReplaceResponse answer = response == null ? null : decode(response);
                    if (answer == null) {
                        LOG.debug("repair: no answer from {}: {}", url, response == null ? failure : response.status());
                    }
                    reply.accept(answer);
                });
    }

    @Override
    public String token() {
        return token;
    }

    @Override
    public void leadsTo(String url, String process, Consumer<Boolean> reply) {
        client.get(url, PROCESS, DIAL_LIMIT)
                .whenComplete((response, failure) -> reply.accept(
                        response != null && process.equals(new String(response.body(), StandardCharsets.UTF_8))));
    }

    /** What the peer URLs serve while the member waits. */
    public Router routes() {
        Router router = Router.plain();
        addToken(router);
        return router;
    }

    private void addToken(Router router) {
        router.get(PROCESS, request -> completedFuture(HttpResponse.plain(200, token)));
    }

    private static @Nullable ReplaceResponse decode(PeerClient.Reply response) {
        try {
            return response.status() == 200
                    ? RepairFormat.response(response.body())
                    : response.status() == 404 ? ReplaceResponse.UNKNOWN : null;
        } catch (IOException e) {
            return null;
        }
    }

    /** Adds what the peer URLs serve while the member runs. */
    public void addTo(Router router, Replacements replacements) {
        addToken(router);
        PATHS.forEach((mode, path) ->
                router.any(path, PeerHandlers.forMethod("POST", request -> serve(request, mode, replacements))));
    }

    private static CompletionStage<HttpResponse> serve(HttpRequest http, Mode mode, Replacements replacements) {

        ReplaceRequest request;
        try {
            request = RepairFormat.request(http.body(), mode);
        } catch (IOException e) {
            return completedFuture(HttpResponse.plain(400, "error unmarshalling request: " + e.getMessage() + "\n"));
        }
        CompletableFuture<HttpResponse> response = new CompletableFuture<>();
        replacements.serve(
                request,
                sender(http.connection()),
                answer -> response.complete(HttpResponse.of(200, "application/json", RepairFormat.encode(answer))));
        return response;
    }

    /**
     * The members that the sender may speak for: those whose host or name is in its certificate. A peer port that asks
     * for no certificate trusts everybody who reaches it, also with Raft messages.
     */
    private static Predicate<Member> sender(@Nullable HttpConnection connection) {
        SSLSession session = connection == null ? null : connection.session();
        X509Certificate certificate = session == null ? null : PeerCertificate.of(session);
        if (certificate == null) {
            return member -> true;
        }
        String commonName = PeerCertificate.commonName(session);
        return member -> (member.started() && member.name().equals(commonName))
                || member.peerUrls().stream().anyMatch(url -> isFor(certificate, commonName, url));
    }

    private static boolean isFor(X509Certificate certificate, @Nullable String commonName, String url) {
        try {
            String host = PeerUrl.parse(url).host();
            return host.equals(commonName) || CertificateAddress.isValidFor(certificate, host);
        } catch (IllegalArgumentException e) {
            // The log of an etcd cluster may contain unusable URLs.
            return false;
        }
    }
}
