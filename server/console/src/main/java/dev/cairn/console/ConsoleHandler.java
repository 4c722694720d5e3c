package dev.cairn.console;

import dev.cairn.config.ConsoleMode;
import dev.cairn.config.ServerConfig;
import dev.cairn.transport.gateway.Gateway;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.SiteGuard;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Serves the files of the console, and passes its calls below {@code api/} to a JSON gateway, where they have the
 * rights of their user. Thread-safe.
 */
public final class ConsoleHandler implements HttpHandler {
    public static final String PREFIX = "/console/";

    private static final String API = "api/";

    private static final Set<String> READS = Set.of(
            "kv/range",
            "watch",
            "lease/leases",
            "lease/timetolive",
            "auth/authenticate",
            "auth/user/list",
            "auth/user/get",
            "auth/role/list",
            "auth/role/get",
            "cairn/usage",
            "cairn/browse",
            "cairn/search",
            "cairn/history",
            "cairn/quota/list",
            "cairn/audit",
            "cairn/identity",
            "cairn/overview",
            "cairn/diagnose",
            "cairn/timeline",
            "cairn/clients",
            "cairn/events");

    /** No call that takes an address is among them, so nothing typed in the page is dialled. */
    private static final Set<String> WRITES = Set.of(
            "kv/txn",
            "kv/compaction",
            "lease/grant",
            "lease/revoke",
            "maintenance/alarm",
            "maintenance/defragment",
            "maintenance/transfer-leadership",
            "cairn/quota/set",
            "auth/user/add",
            "auth/user/delete",
            "auth/user/changepw",
            "auth/user/grant",
            "auth/user/revoke",
            "auth/role/add",
            "auth/role/delete",
            "auth/role/grant",
            "auth/role/revoke");

    private static final Map<String, String> TYPES = Map.of(
            "html",
            "text/html; charset=utf-8",
            "js",
            "text/javascript; charset=utf-8",
            "mjs",
            "text/javascript; charset=utf-8",
            "png",
            "image/png",
            "css",
            "text/css; charset=utf-8",
            "json",
            "application/json",
            "md",
            "text/markdown; charset=utf-8",
            "svg",
            "image/svg+xml");

    /** A file of the page, or of a library. No part of the path begins with a dot. */
    private static final Pattern FILE = Pattern.compile("[a-z-]+\\.[a-z]+|lib(/\\w[\\w.-]*){2,4}");

    /**
     * Trusted types make the browser refuse text that is assigned as markup. The two policies allow only the empty
     * text, and the check of XML.
     */
    private static final String CONTENT_POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
                    + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
                    + " require-trusted-types-for 'script'; trusted-types default xml";

    private final ConsoleGuard guard;
    private final boolean writable;
    private final HttpHandler gateway;

    /** The files that exist, from their first request on. */
    private final Map<String, HttpResponse> files = new ConcurrentHashMap<>();

    public ConsoleHandler(ServerConfig config, HttpHandler gateway) {
        this.guard = new ConsoleGuard(config);
        this.writable = config.console() == ConsoleMode.WRITE;
        this.gateway = gateway;
        files.put(
                "settings.js",
                HttpResponse.of(
                        200,
                        "text/javascript",
                        ("export const writable = " + writable + ";\n").getBytes(StandardCharsets.UTF_8)));
    }

    @Override
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        return route(request)
                .thenApply(response -> response.with("Content-Security-Policy", CONTENT_POLICY)
                        .with("X-Content-Type-Options", "nosniff")
                        .with("Cache-Control", "no-store")
                        .with("Referrer-Policy", "same-origin"));
    }

    /** The page at the root of the port. It leads a browser to the console; other clients get etcd's response. */
    public static CompletionStage<HttpResponse> root(HttpRequest request) {
        String accepted = request.header("accept");
        boolean isVisit = request.isGetOrHead()
                && SiteGuard.isFromBrowser(request)
                && accepted != null
                && accepted.contains("text/html");
        // The location is relative, so that it holds below the path of a proxy.
        return CompletableFuture.completedFuture(
                isVisit ? HttpResponse.empty(302).with("Location", "." + PREFIX) : HttpResponse.notFound());
    }

    private CompletionStage<HttpResponse> route(HttpRequest request) {
        String path = request.path().substring(PREFIX.length());
        HttpResponse refusal = guard.refusal(request);
        if (refusal != null) {
            return CompletableFuture.completedFuture(refusal);
        }
        if (path.startsWith(API)) {
            return forward(request, path.substring(API.length()));
        }
        return CompletableFuture.completedFuture(
                request.isGetOrHead() ? file(path.isEmpty() ? "index.html" : path) : HttpResponse.onlyGet());
    }

    private CompletionStage<HttpResponse> forward(HttpRequest request, String call) {
        HttpResponse refusal = refusalOfCall(request, call);
        return refusal == null
                ? gateway.handle(request.withPath(Gateway.PREFIX + call))
                : CompletableFuture.completedFuture(refusal);
    }

    private @Nullable HttpResponse refusalOfCall(HttpRequest request, String call) {
        if (!request.method().equals("POST") || !ConsoleGuard.isSameOrigin(request)) {
            return HttpResponse.plain(
                    403, "only the console's own page may call this; a proxy must pass the Host header on\n");
        }
        if (WRITES.contains(call)) {
            return writable ? null : HttpResponse.plain(403, "the console is read-only; start with --console=write\n");
        }
        return READS.contains(call) ? null : HttpResponse.notFound();
    }

    private HttpResponse file(String name) {
        HttpResponse known = files.get(name);
        if (known != null) {
            return known;
        }
        String type = TYPES.get(name.substring(name.lastIndexOf('.') + 1));
        try (InputStream content =
                FILE.matcher(name).matches() ? ConsoleHandler.class.getResourceAsStream(name) : null) {
            if (type == null || content == null) {
                return HttpResponse.notFound();
            }
            HttpResponse read = HttpResponse.of(200, type, content.readAllBytes());
            files.put(name, read);
            return read;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
