package dev.cairn.cluster.peer;

import dev.cairn.crypto.PeerCertificate;
import dev.cairn.member.membership.Member;
import dev.cairn.member.repair.Repair;
import dev.cairn.member.repair.RepairFormat;
import dev.cairn.member.repair.ReplaceAnswer;
import dev.cairn.member.repair.ReplaceRequest;
import dev.cairn.member.repair.Replacements;
import dev.cairn.peers.PeerClient;
import dev.cairn.peers.PeerUrl;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.tls.CertificateAddress;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Both sides of the peer path on which a member asks for its replacement. etcd responds with 404. Stateless. */
public final class PeerRepairs {
    private static final Logger LOG = LoggerFactory.getLogger(PeerRepairs.class);
    private static final String PATH = "/cairn/replace";

    /** Longer than a proposal may take with the default timeouts. A peer that needs more still completes its steps. */
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private PeerRepairs() {}

    public static Repair.Transport transport(PeerClient client) {
        return (url, request, reply) -> client.exchange(
                        "POST", url, PATH, Map.of(), RepairFormat.encode(request), LIMIT)
                .whenComplete((response, failure) -> {
                    ReplaceAnswer answer = response == null ? null : answer(response);
                    if (answer == null) {
                        LOG.atDebug()
                                .setMessage("repair: no answer from a peer")
                                .addKeyValue("url", url)
                                .addKeyValue(
                                        "error", response == null ? failure.getMessage() : "HTTP " + response.status())
                                .log();
                    }
                    reply.accept(answer);
                });
    }

    private static @Nullable ReplaceAnswer answer(PeerClient.Reply response) {
        try {
            return response.status() == 200 ? RepairFormat.answer(response.body()) : null;
        } catch (IOException e) {
            return null;
        }
    }

    public static void addTo(Router router, Replacements replacements) {
        router.any(PATH, request -> serve(request, replacements));
    }

    private static CompletionStage<HttpResponse> serve(HttpRequest http, Replacements replacements) {
        if (!http.method().equals("POST")) {
            return PeerHandlers.now(
                    HttpResponse.plain(405, "Method Not Allowed\n").with("Allow", "POST"));
        }
        ReplaceRequest request;
        try {
            request = RepairFormat.request(http.body());
        } catch (IOException e) {
            return PeerHandlers.now(HttpResponse.plain(400, "error unmarshalling request: " + e.getMessage() + "\n"));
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
