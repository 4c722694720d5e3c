package dev.cairn.console;

import dev.cairn.config.ConsoleMode;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.PeerCertificate;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import io.grpc.netty.shaded.io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Keeps other machines and other web sites from using the console. Immutable. */
final class ConsoleGuard {
    private static final List<String> PROXY_HEADERS = List.of("forwarded", "x-forwarded-for", "x-real-ip", "via");

    private final boolean localOnly;
    private final boolean gateway;

    private final Set<String> hosts = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

    ConsoleGuard(ServerConfig config) {
        localOnly = config.console() == ConsoleMode.LOCAL;
        gateway = config.enableGrpcGateway();
        hosts.add("localhost");
        // A star, the default, allows no further name here.
        hosts.addAll(config.hostWhitelist());
        for (EtcdUrl url : config.advertiseClientUrls()) {
            hosts.add(url.host());
        }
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
        // Any site can make its own name resolve to this address, but cannot pass TLS with it.
        String host = Objects.requireNonNullElse(request.header("host"), "").replaceFirst(":[0-9]+$", "");
        if (!request.secure()
                && !hosts.contains(host)
                && !NetUtil.isValidIpV4Address(host)
                && !NetUtil.isValidIpV6Address(host)) {
            return HttpResponse.plain(421, "the console does not know this host name; add it to --host-whitelist\n");
        }
        return null;
    }

    /** Whether the console's own page has sent the request. The scheme may differ behind a proxy that ends TLS. */
    static boolean isSameOrigin(HttpRequest request) {
        String origin = Objects.requireNonNullElse(request.header("origin"), "");
        String site = request.header("sec-fetch-site");
        String host = request.header("host");
        return (site == null || site.equals("same-origin"))
                && (origin.equalsIgnoreCase("https://" + host)
                        || (!request.secure() && origin.equalsIgnoreCase("http://" + host)));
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
