package dev.cairn.console;

import dev.cairn.config.ConsoleMode;
import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.PeerCertificate;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.SiteGuard;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the console requires beyond the port's {@link SiteGuard}. Immutable. */
final class ConsoleGuard {
    private static final List<String> PROXY_HEADERS = List.of("forwarded", "x-forwarded-for", "x-real-ip", "via");

    private final boolean localOnly;
    private final boolean gateway;

    ConsoleGuard(ServerConfig config) {
        localOnly = config.console() == ConsoleMode.LOCAL;
        gateway = config.enableGrpcGateway();
    }

    /** Null if the request may load the page. */
    @Nullable
    HttpResponse refusal(HttpRequest request) {
        if (localOnly && !isLocal(request)) {
            return HttpResponse.plain(
                    404, "the console is served on loopback only; start with --console=read or --console=write\n");
        }
        // By default the console allows no more than the gateway, which does not accept a certificate as a login.
        if (localOnly && (!gateway || hasCertificate(request))) {
            return HttpResponse.plain(
                    404, "with client certificates or without the JSON gateway, the console needs --console=read\n");
        }
        return null;
    }

    /** Whether the console's own page has sent the request. The sites in {@code --cors} may not make its calls. */
    static boolean isSameOrigin(HttpRequest request) {
        String site = request.header("sec-fetch-site");
        return (site == null || site.equals("same-origin")) && SiteGuard.hasOwnOrigin(request);
    }

    private static boolean isLocal(HttpRequest request) {
        HttpConnection connection = request.connection();
        return connection != null
                && isLoopback(connection.remoteAddress())
                && isLoopback(connection.localAddress())
                && Collections.disjoint(PROXY_HEADERS, request.headers().keySet());
    }

    private static boolean hasCertificate(HttpRequest request) {
        HttpConnection connection = request.connection();
        return connection != null && PeerCertificate.commonName(connection.session()) != null;
    }

    private static boolean isLoopback(SocketAddress address) {
        return address instanceof InetSocketAddress inet && inet.getAddress().isLoopbackAddress();
    }
}
