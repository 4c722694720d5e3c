package dev.cairn.cluster.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.cairn.config.PasswordFile;
import dev.cairn.crypto.PeerCertificate;
import dev.cairn.member.membership.Member;
import dev.cairn.member.repair.Presence;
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
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Both sides of the peer paths on which a member looks for its cluster, and asks to be replaced or added. etcd responds
 * with 404. Thread-safe.
 */
public final class PeerRepairs implements Repair.Transport {
    private static final Logger LOG = LoggerFactory.getLogger(PeerRepairs.class);

    /** Each mode has its own path, so that an earlier release cannot take a dry run for the request itself. */
    private static final Map<Mode, String> PATHS = Map.of(
            Mode.REPLACE, "/cairn/replace",
            Mode.CHECK, "/cairn/check-replace",
            Mode.COMPARE, "/cairn/compare-replace");

    /** Serves the token of the process, with which a peer or the member itself tests where a peer URL leads. */
    private static final String PROCESS = "/cairn/process";

    private static final String PRESENCE = "/cairn/presence";

    /** Carries root's password in Base64, in the requests of a member that joins. */
    private static final String ROOT_PASSWORD = "x-cairn-root-password";

    /**
     * No connection is kept. A name may lead to another machine for a while, and requests that repeat each second would
     * keep the connection to that machine open for ever.
     */
    private static final Map<String, String> ONE_REQUEST = Map.of("connection", "close");

    /** Longer than a proposal may take with the default timeouts. A peer that needs more still completes its steps. */
    private static final Duration LIMIT = Duration.ofSeconds(10);

    /** Shorter, because a peer dials while the member waits for its response. */
    private static final Duration DIAL_LIMIT = Duration.ofSeconds(3);

    /** Decides whether a sender without a peer certificate has the authority that adding a member needs. */
    public interface Authority {
        /** @param rootPassword what the sender claims to be root's password; null if it has sent none */
        CompletionStage<Boolean> mayAddMembers(@Nullable String rootPassword);
    }

    private final PeerClient client;
    private final @Nullable Path rootPasswordFile;
    private final String token = UUID.randomUUID().toString();

    public PeerRepairs(PeerClient client, @Nullable Path rootPasswordFile) {
        this.client = client;
        this.rootPasswordFile = rootPasswordFile;
    }

    @Override
    public void ask(String url, ReplaceRequest request, Consumer<@Nullable ReplaceResponse> reply) {
        String path = Objects.requireNonNull(PATHS.get(request.mode()));
        Map<String, String> headers = request.joins() ? withCredentials() : ONE_REQUEST;
        client.exchange("POST", url, path, headers, RepairFormat.encode(request), LIMIT)
                .whenComplete((response, failure) -> {
                    ReplaceResponse answer = response == null ? null : decode(response);
                    if (answer == null) {
                        LOG.debug("repair: no answer from {}: {}", url, response == null ? failure : response.status());
                    }
                    reply.accept(answer);
                });
    }

    /** Reads the file each time, so that a corrected password needs no restart. */
    private Map<String, String> withCredentials() {
        if (rootPasswordFile == null) {
            return ONE_REQUEST;
        }
        try {
            byte[] password = PasswordFile.read(rootPasswordFile).getBytes(StandardCharsets.UTF_8);
            Map<String, String> headers = new HashMap<>(ONE_REQUEST);
            headers.put(ROOT_PASSWORD, Base64.getEncoder().encodeToString(password));
            return headers;
        } catch (IOException e) {
            LOG.warn("join: {}", e.getMessage());
            return ONE_REQUEST;
        }
    }

    private CompletableFuture<PeerClient.Reply> get(String url, String path) {
        return client.exchange("GET", url, path, ONE_REQUEST, new byte[0], DIAL_LIMIT);
    }

    @Override
    public void presenceAt(String url, Consumer<@Nullable Presence> reply) {
        get(url, PRESENCE)
                .thenCompose(response -> response.status() == 404
                        ? get(url, "/members").thenApply(members -> ofMembers(url, members))
                        : decodePresence(response))
                .whenComplete((presence, failure) -> {
                    if (presence == null) {
                        LOG.debug("join: no answer from {}: {}", url, String.valueOf(failure));
                    }
                    reply.accept(presence);
                });
    }

    private static CompletableFuture<Presence> decodePresence(PeerClient.Reply response) {
        try {
            return completedFuture(RepairFormat.presence(response.body()));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * The presence of etcd or of an earlier release, which report only their members. They are taken to have a leader,
     * so that the member asks and learns why they cannot add it.
     */
    private static Presence ofMembers(String url, PeerClient.Reply response) {
        PeerQueries.RemoteCluster cluster = PeerQueries.cluster(response);
        List<String> urls = cluster.members().stream()
                .flatMap(member -> member.peerUrls().stream())
                .toList();
        return new Presence(
                Presence.Kind.RUNS,
                urls.contains(url) ? List.of(url) : urls,
                cluster.clusterId(),
                cluster.members(),
                "",
                true);
    }

    @Override
    public String token() {
        return token;
    }

    @Override
    public void leadsTo(String url, String process, Consumer<Boolean> reply) {
        get(url, PROCESS)
                .whenComplete((response, failure) -> reply.accept(
                        response != null && process.equals(new String(response.body(), StandardCharsets.UTF_8))));
    }

    /** What the peer URLs serve while the member waits. */
    public Router routes(Supplier<@Nullable Presence> presence) {
        Router router = Router.plain();
        addIdentity(router, presence);
        return router;
    }

    private void addIdentity(Router router, Supplier<@Nullable Presence> presence) {
        router.get(PRESENCE, request -> {
            Presence now = presence.get();
            return completedFuture(
                    now == null
                            ? HttpResponse.plain(503, "the member is starting\n")
                            : HttpResponse.of(200, "application/json", RepairFormat.encode(now)));
        });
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
    public void addTo(Router router, Replacements replacements, Authority authority) {
        addIdentity(router, replacements::presence);
        PATHS.forEach((mode, path) -> router.any(
                path, PeerHandlers.forMethod("POST", request -> serve(request, mode, replacements, authority))));
    }

    private static CompletionStage<HttpResponse> serve(
            HttpRequest http, Mode mode, Replacements replacements, Authority authority) {
        ReplaceRequest request;
        try {
            request = RepairFormat.request(http.body(), mode);
        } catch (IOException e) {
            return completedFuture(HttpResponse.plain(400, "error unmarshalling request: " + e.getMessage() + "\n"));
        }
        CompletableFuture<HttpResponse> response = new CompletableFuture<>();
        Consumer<ReplaceResponse> reply =
                answer -> response.complete(HttpResponse.of(200, "application/json", RepairFormat.encode(answer)));
        HttpConnection connection = http.connection();
        SSLSession session = connection == null ? null : connection.session();
        boolean certified = session != null && PeerCertificate.of(session) != null;
        CompletionStage<Boolean> mayAdd = certified || !request.joins()
                ? completedFuture(certified)
                : authority.mayAddMembers(rootPassword(http));
        return mayAdd.thenCompose(allowed -> {
            replacements.serve(request, sender(session), allowed, reply);
            return response;
        });
    }

    private static @Nullable String rootPassword(HttpRequest http) {
        String encoded = http.header(ROOT_PASSWORD);
        try {
            return encoded == null ? null : new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /**
     * The members that the sender may speak for: those whose host or name is in its certificate. A peer port that asks
     * for no certificate trusts everybody who reaches it, also with Raft messages.
     */
    private static Predicate<Member> sender(@Nullable SSLSession session) {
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
