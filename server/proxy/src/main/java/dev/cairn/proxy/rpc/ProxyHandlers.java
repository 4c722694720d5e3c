package dev.cairn.proxy.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonWriter;
import dev.cairn.peers.PeerClient;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operational pages: {@code /health} checks the members from this proxy, {@code /proxy/health} checks the proxy as
 * a client would, {@code /metrics} shows the metrics of a member, {@code /proxy/metrics} those of the proxy itself.
 * Thread-safe. At most one health check of each kind runs at a time; concurrent requests share its result.
 */
final class ProxyHandlers {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyHandlers.class);
    private static final ByteString KEY = ByteString.copyFromUtf8("a");
    private static final Duration READ_LIMIT = Duration.ofSeconds(1);
    private static final Duration WATCH_LIMIT = Duration.ofSeconds(3);
    private static final Duration METRICS_LIMIT = Duration.ofSeconds(30);

    /** A health check whose result is shared by all requests that arrive while it runs. */
    private static final class Check {
        private final Supplier<CompletableFuture<String>> check;

        @GuardedBy("this")
        private @Nullable CompletableFuture<String> running;

        Check(Supplier<CompletableFuture<String>> check) {
            this.check = check;
        }

        synchronized CompletableFuture<String> run() {
            CompletableFuture<String> current = running;
            if (current == null || current.isDone()) {
                current = check.get();
                running = current;
            }
            return current;
        }
    }

    private final Check members;
    private final Check proxy;
    private final PeerClient client;
    private final Supplier<CompletionStage<String>> metrics;
    private final String metricsEndpoint;

    /**
     * @param kv as clients see it
     * @param self a channel to the proxy itself; null without an address
     * @param client sends HTTP requests to members
     * @param metrics of the proxy
     * @param metricsEndpoint the member whose metrics are shown
     */
    ProxyHandlers(
            Kv kv,
            @Nullable Channel self,
            PeerClient client,
            Supplier<CompletionStage<String>> metrics,
            String metricsEndpoint) {
        this.members = new Check(() -> read(kv));
        this.proxy = new Check(() -> self == null
                ? CompletableFuture.completedFuture("no connection to proxy")
                : read(new MemberKv(self)).thenCompose(error -> error.isEmpty() ? watch(self) : done(error)));
        this.client = client;
        this.metrics = metrics;
        this.metricsEndpoint = metricsEndpoint;
    }

    private static CompletableFuture<String> done(String error) {
        return CompletableFuture.completedFuture(error);
    }

    void addTo(Router router) {
        router.get("/health", request -> members.run().thenApply(error -> health("/health", error)));
        router.get("/proxy/health", request -> proxy.run().thenApply(error -> health("/proxy/health", error)));
        router.any(
                "/proxy/metrics",
                request -> metrics.get()
                        .thenApply(text -> HttpResponse.of(
                                200,
                                "text/plain; version=0.0.4; charset=utf-8; escaping=underscores",
                                text.getBytes(StandardCharsets.UTF_8))));
        router.any("/metrics", this::metricsOfMember);
    }

    private CompletionStage<HttpResponse> metricsOfMember(HttpRequest request) {
        String url = metricsEndpoint.startsWith("http")
                ? metricsEndpoint
                : (request.secure() ? "https://" : "http://") + metricsEndpoint;
        return client.get(withPort(url), "/metrics", METRICS_LIMIT)
                .handle((reply, failure) -> failure != null
                        ? HttpResponse.plain(500, "Internal server error\n")
                        : HttpResponse.of(200, "text/plain; version=0.0.4", reply.body()));
    }

    /** Adds the default port of the scheme if the URL has no port. */
    private static String withPort(String url) {
        int begin = url.indexOf("://") + "://".length();
        int slash = url.indexOf('/', begin);
        String place = slash < 0 ? url.substring(begin) : url.substring(begin, slash);
        return place.isEmpty() || place.lastIndexOf(':') > place.lastIndexOf(']')
                ? url
                : url.substring(0, begin) + place + (url.startsWith("https") ? ":443" : ":80");
    }

    private static HttpResponse health(String path, String error) {
        JsonWriter health = new JsonWriter(JsonEscapes.PLAIN).beginObject();
        health.field("health", Boolean.toString(error.isEmpty()))
                .field("reason", error)
                .endObject();
        if (error.isEmpty()) {
            return HttpResponse.text(200, health.toString());
        }
        LOG.atWarn()
                .setMessage("serving " + path + " false")
                .addKeyValue("reason", error)
                .log();
        return HttpResponse.plain(503, health + "\n");
    }

    /** Completes with an empty text if a key can be read, or if only the permission for it is missing. */
    private static CompletableFuture<String> read(Kv kv) {
        CompletableFuture<String> result = new CompletableFuture<>();
        RangeRequest request = RangeRequest.newBuilder().setKey(KEY).build();
        ProxiedCaller.NOBODY.runApart(() -> kv.range(request, new StreamObserver<>() {
            @Override
            public void onNext(ByteString response) {
                result.complete("");
            }

            @Override
            public void onError(Throwable error) {
                Status status = Status.fromThrowable(error);
                result.complete(
                        status.getCode() == Status.Code.PERMISSION_DENIED
                                ? ""
                                : "GET ERROR:"
                                        + (status.getDescription() == null
                                                ? status.getCode().name()
                                                : status.getDescription()));
            }

            @Override
            public void onCompleted() {
                // The response was handled in onNext.
            }
        }));
        return result.completeOnTimeout(
                "GET ERROR:context deadline exceeded", READ_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static CompletableFuture<String> watch(Channel self) {
        CompletableFuture<String> result = new CompletableFuture<>();
        UpstreamWatch watch = new UpstreamWatch(
                self,
                ProxiedCaller.NOBODY,
                WatchCreateRequest.newBuilder().setKey(KEY).build(),
                new UpstreamWatch.Listener() {
                    @Override
                    public void onResponse(UpstreamWatch from, WatchResponse response) {
                        result.complete("");
                    }

                    @Override
                    public void onEnd(UpstreamWatch from, Status status) {
                        result.complete("WATCH TIMEOUT");
                    }
                });
        watch.start();
        return result.completeOnTimeout("WATCH TIMEOUT", WATCH_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((error, failure) -> watch.cancel());
    }
}
