package dev.cairn.transport.http;

import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the page for a path. Configured by one thread, then thread-safe.
 *
 * <p>A path matches exactly; {@link #under} adds a handler for all paths below a prefix, and the longest prefix wins.
 * For every request, the router first checks the Host header, then applies {@link #refuse}, adds the CORS headers and
 * answers OPTIONS. A {@link #plain} router does none of this, as on the metrics URLs.
 */
public final class Router implements HttpHandler {
    /** The v2 API. Its clients expect the redirect that etcd sent when it had that API. */
    private static final String OLD_API = "/v2/";

    private static final int PERMANENTLY = 301;
    private static final int TEMPORARILY = 307;
    private static final String METHODS = "POST, GET, OPTIONS, PUT, DELETE";
    private static final String HEADERS = "accept, content-type, authorization";
    private static final String HOST_REFUSED = """

            etcd received your request, but the Host header was unrecognized.

            To fix this, choose one of the following options:
            - Enable TLS, then any HTTPS request will be allowed.
            - Add the hostname you want to use to the whitelist in settings.
              - e.g. etcd --host-whitelist "%s"

            This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).
            """;

    private final Map<String, HttpHandler> exact = new HashMap<>();
    private final Map<String, HttpHandler> prefixes = new TreeMap<>();
    private final Map<String, String> oldPrefixes = new TreeMap<>();
    private Function<HttpRequest, @Nullable HttpResponse> refusal = request -> null;
    private final boolean guarded;
    private final Set<String> origins;
    private final Set<String> hosts;

    private Router(boolean guarded, List<String> origins, List<String> hosts) {
        this.guarded = guarded;
        this.origins = Set.copyOf(origins);
        this.hosts = Set.copyOf(hosts);
    }

    /**
     * Returns a router with the host check and CORS.
     *
     * @param origins the origins that CORS allows; empty or a star for all
     * @param hosts accepted Host names; empty or a star for all
     */
    public static Router guarded(List<String> origins, List<String> hosts) {
        return new Router(true, origins, hosts);
    }

    public static Router plain() {
        return new Router(false, List.of(), List.of());
    }

    /** Adds a page that only allows GET and HEAD. The connection omits the body for HEAD. */
    public void get(String path, HttpHandler page) {
        any(
                path,
                request -> request.isGetOrHead()
                        ? page.handle(request)
                        : CompletableFuture.completedFuture(HttpResponse.onlyGet()));
    }

    /** Adds a page that handles all methods itself. */
    public void any(String path, HttpHandler page) {
        if (exact.putIfAbsent(path, page) != null) {
            throw new IllegalStateException("duplicate handler for path " + path);
        }
    }

    /** Adds a handler for all paths that start with the prefix, which must end in a slash. */
    public void under(String prefix, HttpHandler pages) {
        if (!prefix.endsWith("/") || prefixes.putIfAbsent(prefix, pages) != null) {
            throw new IllegalStateException("invalid or duplicate prefix: " + prefix);
        }
    }

    /** Also serves everything below a prefix under an older prefix. All checks apply to the new path. */
    public void alias(String oldPrefix, String prefix) {
        oldPrefixes.put(oldPrefix, prefix);
    }

    /**
     * Sets a function that is called for every request after the host check. If it returns a response, that is sent
     * unchanged; null accepts the request.
     */
    public void refuse(Function<HttpRequest, @Nullable HttpResponse> reason) {
        refusal = reason;
    }

    @Override
    public CompletionStage<HttpResponse> handle(HttpRequest received) {
        HttpRequest request = resolveAlias(received);
        if (!guarded) {
            return find(request).handle(request);
        }
        String host = host(request);
        // The check is not needed with TLS: another site cannot make a browser connect under a name that is not in the
        // certificate.
        if (!request.secure() && !isAll(hosts) && !hosts.contains(host)) {
            return CompletableFuture.completedFuture(HttpResponse.plain(
                    421,
                    String.format(
                                    Locale.ROOT,
                                    HOST_REFUSED,
                                    host.replace("\\", "\\\\").replace("\"", "\\\"")) + "\n"));
        }
        HttpResponse refused = refusal.apply(request);
        if (refused != null) {
            return CompletableFuture.completedFuture(refused);
        }
        String origin = allowedOrigin(request);
        CompletionStage<HttpResponse> response = request.method().equals("OPTIONS")
                ? CompletableFuture.completedFuture(HttpResponse.empty(200))
                : find(request).handle(request);
        return origin == null ? response : response.thenApply(a -> a.isWebSocket() ? a : withCors(a, origin));
    }

    @Override
    public boolean respondsEarly(HttpRequest received) {
        HttpRequest head = resolveAlias(received);
        return find(head).respondsEarly(head);
    }

    private HttpRequest resolveAlias(HttpRequest request) {
        for (Map.Entry<String, String> old : oldPrefixes.entrySet()) {
            if (request.path().startsWith(old.getKey())) {
                return request.withPath(
                        old.getValue() + request.path().substring(old.getKey().length()));
            }
        }
        return request;
    }

    private HttpHandler find(HttpRequest request) {
        String path = request.path();
        HttpHandler page = exact.get(path);
        if (page != null) {
            return page;
        }
        String clean = clean(path);
        if (!clean.equals(path)) {
            return redirect(clean, request.query(), path.startsWith(OLD_API) ? PERMANENTLY : TEMPORARILY);
        }
        HttpHandler below = null;
        for (Map.Entry<String, HttpHandler> entry : prefixes.entrySet()) {
            // The map is sorted, so longer prefixes come after shorter ones.
            if (path.startsWith(entry.getKey())) {
                below = entry.getValue();
            }
        }
        if (below != null) {
            return below;
        }
        if (prefixes.containsKey(path + "/")) {
            return redirect(path + "/", request.query(), TEMPORARILY);
        }
        return r -> CompletableFuture.completedFuture(HttpResponse.notFound());
    }

    /** Removes empty, dot and dot-dot segments. A slash at the end is kept. */
    private static String clean(String path) {
        if (!path.contains("//") && !path.contains("/.")) {
            return path;
        }
        String resolved = "";
        for (String part : path.split("/", -1)) {
            if (part.equals("..")) {
                resolved = resolved.substring(0, Math.max(0, resolved.lastIndexOf('/')));
            } else if (!part.isEmpty() && !part.equals(".")) {
                resolved = resolved + "/" + part;
            }
        }
        boolean slash = path.endsWith("/") || path.endsWith("/.") || path.endsWith("/..");
        return resolved.isEmpty() ? "/" : slash ? resolved + "/" : resolved;
    }

    private static HttpHandler redirect(String path, String query, int status) {
        String location;
        try {
            location = new URI(null, null, path, null).toASCIIString() + (query.isEmpty() ? "" : "?" + query);
        } catch (java.net.URISyntaxException e) {
            return r -> CompletableFuture.completedFuture(HttpResponse.notFound());
        }
        String escaped = location.replace("&", "&amp;")
                .replace("\"", "&#34;")
                .replace("<", "&lt;")
                .replace(">", "&gt;");
        byte[] body = ("<a href=\"" + escaped + "\">"
                        + (status == PERMANENTLY ? "Moved Permanently" : "Temporary Redirect") + "</a>.\n\n")
                .getBytes(java.nio.charset.StandardCharsets.UTF_8);
        return r -> {
            HttpResponse response = r.isGetOrHead()
                    ? HttpResponse.of(status, "text/html; charset=utf-8", body)
                    : HttpResponse.empty(status);
            return CompletableFuture.completedFuture(response.with("Location", location));
        };
    }

    private static boolean isAll(Set<String> names) {
        return names.isEmpty() || names.contains("*");
    }

    /** The name in the Host header without its port. */
    private static String host(HttpRequest request) {
        String header = request.header("host");
        String host = header == null ? "" : header;
        int colon = host.lastIndexOf(':');
        if (colon < 0 || host.indexOf(']') > colon) {
            return host;
        }
        return host.startsWith("[")
                ? host.substring(1, host.length() - 1 - (host.length() - colon))
                : host.substring(0, colon);
    }

    private @Nullable String allowedOrigin(HttpRequest request) {
        if (isAll(origins)) {
            return "*";
        }
        String origin = request.header("origin");
        return origin != null && origins.contains(origin) ? origin : null;
    }

    private static HttpResponse withCors(HttpResponse response, String origin) {
        return response.with("Access-Control-Allow-Methods", METHODS)
                .with("Access-Control-Allow-Origin", origin)
                .with("Access-Control-Allow-Headers", HEADERS);
    }
}
