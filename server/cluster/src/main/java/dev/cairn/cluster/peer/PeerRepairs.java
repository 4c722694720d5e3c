package dev.cairn.cluster.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthSnapshot;
import dev.cairn.config.PasswordFile;
import dev.cairn.crypto.PeerCertificate;
import dev.cairn.member.membership.Member;
import dev.cairn.peers.PeerClient;
import dev.cairn.peers.PeerUrl;
import dev.cairn.supervisor.Repair;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.RepairFormat;
import dev.cairn.supervisor.protocol.ReplaceRequest;
import dev.cairn.supervisor.protocol.ReplaceRequest.Mode;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import dev.cairn.supervisor.replacement.Replacements;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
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

    /** Each mode has its own path, so that no peer can take a dry run for the request itself. */
    private static final Map<Mode, String> PATHS = Map.of(
            Mode.REPLACE, "/cairn/replace",
            Mode.CHECK, "/cairn/check-replace",
            Mode.COMPARE, "/cairn/compare-replace");

    /** Serves the token of the process, with which a peer or the member itself tests where a peer URL leads. */
    private static final String PROCESS = "/cairn/process";

    private static final String PRESENCE = "/cairn/presence";

    /** Serves a challenge of {@link RootProofs}, or 204 if a proof would make no difference. */
    private static final String CHALLENGE = "/cairn/challenge";

    /** Carries the answer to that challenge, in the requests of a member that joins. */
    private static final String ROOT_PROOF = "x-cairn-root-proof";

    /**
     * No connection is kept. A name may lead to another machine for a while, and requests that repeat each second would
     * keep the connection to that machine open for ever.
     */
    private static final Map<String, String> ONE_REQUEST = Map.of("connection", "close");

    /** Longer than a proposal may take with the default timeouts. A peer that needs more still completes its steps. */
    private static final Duration LIMIT = Duration.ofSeconds(10);

    /** Shorter, because a peer dials while the member waits for its response. */
    private static final Duration DIAL_LIMIT = Duration.ofSeconds(3);

    private final PeerClient client;
    private final @Nullable Path rootPasswordFile;
    private final Executor hashing;
    private final String token = UUID.randomUUID().toString();
    private final RootProofs proofs = new RootProofs(System::nanoTime);

    /** For a caller that does not join. */
    public PeerRepairs(PeerClient client) {
        this(client, null, Runnable::run);
    }

    /** @param hashing reads the password file and hashes the password */
    PeerRepairs(PeerClient client, @Nullable Path rootPasswordFile, Executor hashing) {
        this.client = client;
        this.rootPasswordFile = rootPasswordFile;
        this.hashing = hashing;
    }

    @Override
    public void ask(String url, ReplaceRequest request, Consumer<@Nullable ReplaceResponse> reply) {
        String path = Objects.requireNonNull(PATHS.get(request.mode()));
        byte[] body = RepairFormat.encode(request);
        Path file = rootPasswordFile;
        CompletableFuture<@Nullable ReplaceResponse> asked = request.joins() && file != null
                ? get(url, CHALLENGE)
                        .thenComposeAsync(challenge -> postWithProof(url, path, body, file, challenge), hashing)
                : post(url, path, ONE_REQUEST, body);
        asked.whenComplete((answer, failure) -> {
            if (failure != null) {
                LOG.debug("repair: no answer from {}: {}", url, failure.toString());
            }
            reply.accept(answer);
        });
    }

    private CompletableFuture<@Nullable ReplaceResponse> post(
            String url, String path, Map<String, String> headers, byte[] body) {
        return client.exchange("POST", url, path, headers, body, LIMIT)
                .<@Nullable ReplaceResponse>thenApply(response -> {
                    ReplaceResponse answer = decode(response);
                    if (answer == null) {
                        LOG.debug("repair: no answer from {}: {}", url, response.status());
                    }
                    return answer;
                });
    }

    /** Reads the file each time, so that a corrected password needs no restart. */
    private CompletableFuture<@Nullable ReplaceResponse> postWithProof(
            String url, String path, byte[] body, Path passwordFile, PeerClient.Reply challenge) {

        Map<String, String> headers = new HashMap<>(ONE_REQUEST);
        if (challenge.status() == 200) {
            try {
                String text = new String(challenge.body(), StandardCharsets.UTF_8);
                headers.put(ROOT_PROOF, RootProofs.prove(PasswordFile.read(passwordFile), text, path, body));
            } catch (IOException e) {
                LOG.warn("join: {}", e.getMessage());
            }
        }
        return post(url, path, headers, body);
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
     * The presence of etcd, which reports only its members. It is taken to have a leader,
     * so that the member asks and learns why etcd cannot add it.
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
    public void addTo(Router router, Replacements replacements, Supplier<AuthSnapshot> users) {
        addIdentity(router, replacements::presence);
        router.get(CHALLENGE, request -> {
            AuthSnapshot now = users.get();
            String challenge = now.isEnabled() && !isCertified(request) ? proofs.challenge(hashOfRoot(now)) : null;
            return completedFuture(challenge == null ? HttpResponse.empty(204) : HttpResponse.plain(200, challenge));
        });
        PATHS.forEach((mode, path) -> router.any(
                path, PeerHandlers.forMethod("POST", request -> serve(request, mode, replacements, users.get()))));
    }

    private CompletionStage<HttpResponse> serve(
            HttpRequest http, Mode mode, Replacements replacements, AuthSnapshot users) {
        ReplaceRequest request;
        try {
            request = RepairFormat.request(http.body(), mode);
        } catch (IOException e) {
            return completedFuture(HttpResponse.plain(400, "error unmarshalling request: " + e.getMessage() + "\n"));
        }
        CompletableFuture<HttpResponse> response = new CompletableFuture<>();
        Consumer<ReplaceResponse> reply =
                answer -> response.complete(HttpResponse.of(200, "application/json", RepairFormat.encode(answer)));
        boolean mayAdd = isCertified(http) || (request.joins() && hasAuthorityOfRoot(http, users));
        replacements.serve(request, sender(session(http)), mayAdd, reply);
        return response;
    }

    /** Whether the sender could add a member through the client port. */
    private boolean hasAuthorityOfRoot(HttpRequest http, AuthSnapshot users) {
        String proof = http.header(ROOT_PROOF);
        return !users.isEnabled()
                || (proof != null && proofs.accepts(hashOfRoot(users), proof, http.path(), http.body()));
    }

    /** Empty if root has no password. */
    private static String hashOfRoot(AuthSnapshot users) {
        try {
            ByteString hash = users.passwordOf(AuthSnapshot.ROOT);
            return hash == null ? "" : hash.toStringUtf8();
        } catch (AuthException e) {
            return "";
        }
    }

    private static boolean isCertified(HttpRequest http) {
        SSLSession session = session(http);
        return session != null && PeerCertificate.of(session) != null;
    }

    private static @Nullable SSLSession session(HttpRequest http) {
        HttpConnection connection = http.connection();
        return connection == null ? null : connection.session();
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
