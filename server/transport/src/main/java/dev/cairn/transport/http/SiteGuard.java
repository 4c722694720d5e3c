package dev.cairn.transport.http;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import io.grpc.netty.shaded.io.netty.util.NetUtil;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the pages of other web sites from using a port through their visitor's browser. Every HTTP port has one in
 * front of its handlers. Thread-safe if those are.
 *
 * <p>A page has two ways to a port. It can call the port's own address, and the browser then names the page's origin.
 * CORS headers only keep the page from reading the response, so the request itself must be refused. Or the site lets
 * its own name resolve to the port's address (DNS rebinding). The browser then takes the port for a part of the site,
 * and only the Host header shows the difference. So without TLS, a browser must use a name that no other site controls.
 * Other clients may use any name, because no site can direct them.
 */
public final class SiteGuard implements HttpHandler {
    private static final String ORIGIN_REFUSED = "requests from the pages of other sites are refused;"
            + " to allow a site on a member's client port, add its origin to --cors\n";

    private static final String BROWSER_HOST_REFUSED = "browsers may not use this host name without TLS; use an IP"
            + " address, or add the name to the member's --host-whitelist, as in --host-whitelist='*,NAME'\n";

    /** etcd's text. */
    private static final String HOST_REFUSED = """

            etcd received your request, but the Host header was unrecognized.

            To fix this, choose one of the following options:
            - Enable TLS, then any HTTPS request will be allowed.
            - Add the hostname you want to use to the whitelist in settings.
              - e.g. etcd --host-whitelist "%s"

            This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).

            """;

    private final HttpHandler pages;
    private final AllowedOrigins origins;

    /** The only names that any client may use without TLS; empty if there is no such limit. */
    private final Set<String> onlyHosts;

    /** The names that a browser may use without TLS, besides IP addresses. */
    private final Set<String> browserHosts = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

    private SiteGuard(ServerConfig config, List<String> origins, List<String> onlyHosts, HttpHandler pages) {
        this.pages = pages;
        this.origins = new AllowedOrigins(origins);
        this.onlyHosts = Set.copyOf(onlyHosts);
        browserHosts.add("localhost");
        // A star is the default, and matches no name here.
        browserHosts.addAll(config.hostWhitelist());
        for (EtcdUrl url : config.advertiseClientUrls()) {
            browserHosts.add(url.host());
        }
    }

    /** Guards a port for clients. As in etcd, a {@code --host-whitelist} without a star binds all clients there. */
    public static HttpHandler forClients(ServerConfig config, HttpHandler pages) {
        List<String> listed = config.hostWhitelist();
        return new SiteGuard(config, config.corsOrigins(), listed.contains("*") ? List.of() : listed, pages);
    }

    /** Guards a port for peers or probes, which no other site may call. */
    public static HttpHandler forOperation(ServerConfig config, HttpHandler pages) {
        return new SiteGuard(config, List.of(), List.of(), pages);
    }

    @Override
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        HttpResponse refusal = refusal(request);
        return refusal == null ? pages.handle(request) : CompletableFuture.completedFuture(refusal);
    }

    @Override
    public boolean respondsEarly(HttpRequest head) {
        return pages.respondsEarly(head);
    }

    private @Nullable HttpResponse refusal(HttpRequest request) {
        // Names need no check with TLS: another site cannot make a browser accept the certificate under its own name.
        if (!request.secure() && !onlyHosts.isEmpty() && !onlyHosts.contains(host(request))) {
            String quoted = host(request).replace("\\", "\\\\").replace("\"", "\\\"");
            return HttpResponse.plain(421, String.format(Locale.ROOT, HOST_REFUSED, quoted));
        }
        if (isFromOtherSite(request)) {
            return origins.grantFor(request) == null ? HttpResponse.plain(403, ORIGIN_REFUSED) : null;
        }
        if (!request.secure() && isFromBrowser(request) && !isSafeForBrowsers(host(request))) {
            return HttpResponse.plain(421, BROWSER_HOST_REFUSED);
        }
        return null;
    }

    /** Whether the request has an origin, and that is the port itself. A proxy in front may have ended TLS. */
    public static boolean hasOwnOrigin(HttpRequest request) {
        String origin = request.header("origin");
        String host = request.header("host");
        return ("https://" + host).equalsIgnoreCase(origin)
                || (!request.secure() && ("http://" + host).equalsIgnoreCase(origin));
    }

    private static boolean isFromOtherSite(HttpRequest request) {
        if (request.header("origin") != null) {
            return !hasOwnOrigin(request);
        }
        // Images, scripts and frames are loaded without an origin. A link that the user follows may lead here.
        String site = request.header("sec-fetch-site");
        return ("cross-site".equals(site) || "same-site".equals(site))
                && !"document".equals(request.header("sec-fetch-dest"));
    }

    /**
     * Whether a browser may have sent the request. A GET under a rebound name has neither an Origin nor Sec-Fetch
     * headers. But browsers add Accept-Language to every request, and a page can change that header, not remove it.
     */
    public static boolean isFromBrowser(HttpRequest request) {
        String agent = request.header("user-agent");
        // Libraries for web sockets send an Origin too. A page has no say in the headers of its web socket.
        boolean socketOfLibrary = agent == null && request.header("upgrade") != null;
        return request.header("sec-fetch-site") != null
                || (request.header("origin") != null && !socketOfLibrary)
                // All browser engines have this word in their name.
                || (agent != null && agent.contains("Gecko"))
                || (request.header("accept-language") != null && !isFetchOfServer(request));
    }

    /**
     * Whether the request comes from the fetch of Node or Deno, which sends Accept-Language too. A page can imitate
     * their values, but neither send Sec-Fetch-Mode alone, nor change the spelling of Host. A proxy can change that
     * spelling, so Priority counts as well, which current browsers add.
     */
    private static boolean isFetchOfServer(HttpRequest request) {
        return request.header("sec-fetch-mode") != null
                || ("*".equals(request.header("accept-language"))
                        && request.header(HttpRequest.LOWER_CASE_HOST) != null
                        && request.header("priority") == null);
    }

    private boolean isSafeForBrowsers(String host) {
        return browserHosts.contains(host) || NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
    }

    /** The name in the Host header without its port. */
    private static String host(HttpRequest request) {
        String host = Objects.requireNonNullElse(request.header("host"), "");
        int colon = host.lastIndexOf(':');
        if (colon < 0 || host.indexOf(']') > colon) {
            return host;
        }
        String name = host.substring(0, colon);
        return name.startsWith("[") && name.endsWith("]") ? name.substring(1, name.length() - 1) : name;
    }
}
