package dev.cairn.transport.http;

import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the page for a path. Configured by one thread, then thread-safe.
 *
 * <p>A path matches exactly; {@link #under} adds a handler for all paths below a prefix, and the longest prefix wins.
 * For every request, the router applies {@link #refuse}, adds the CORS headers and
 * answers OPTIONS. A {@link #plain} router does none of this, as on the metrics URLs.
 */
public final class Router implements HttpHandler {
    /** The v2 API. Its clients expect the redirect that etcd sent when it had that API. */
    private static final String OLD_API = "/v2/";

    private static final int PERMANENTLY = 301;
    private static final int TEMPORARILY = 307;
    private static final String METHODS = "POST, GET, OPTIONS, PUT, DELETE";
    private static final String HEADERS = "accept, content-type, authorization";

    private final Map<String, HttpHandler> exact = new HashMap<>();
    private final Map<String, HttpHandler> prefixes = new TreeMap<>();
    private final Map<String, String> oldPrefixes = new TreeMap<>();
    private Function<HttpRequest, @Nullable HttpResponse> refusal = request -> null;

    /** Null for a plain router. */
    private final @Nullable AllowedOrigins origins;

    private Router(@Nullable AllowedOrigins origins) {
        this.origins = origins;
    }

    /**
     * Returns a router that tells browsers which pages may read its responses. It is the {@link SiteGuard} that refuses
     * the requests of other pages.
     *
     * @param origins a star stands for all
     */
    public static Router withCors(List<String> origins) {
        return new Router(new AllowedOrigins(origins));
    }

    public static Router plain() {
        return new Router(null);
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
     * Sets a function that is called for every request. If it returns a response, that is sent
     * unchanged; null accepts the request.
     */
    public void refuse(Function<HttpRequest, @Nullable HttpResponse> reason) {
        refusal = reason;
    }

    @Override
    public CompletionStage<HttpResponse> handle(HttpRequest received) {
        HttpRequest request = resolveAlias(received);
        if (origins == null) {
            return find(request).handle(request);
        }
        HttpResponse refused = refusal.apply(request);
        if (refused != null) {
            return CompletableFuture.completedFuture(refused);
        }
        String origin = origins.grantFor(request);
        CompletionStage<HttpResponse> response = request.method().equals("OPTIONS")
                ? CompletableFuture.completedFuture(HttpResponse.empty(200))
                : find(request).handle(request);
        return origin == null ? response : response.thenApply(a -> a.isWebSocket() ? a : granted(a, origin));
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

    private static HttpResponse granted(HttpResponse response, String origin) {
        return response.with("Access-Control-Allow-Methods", METHODS)
                .with("Access-Control-Allow-Origin", origin)
                .with("Access-Control-Allow-Headers", HEADERS);
    }
}
