package dev.cairn.cluster.discovery;

import com.google.protobuf.ByteString;
import dev.cairn.config.ConfigException;
import dev.cairn.config.DiscoverySettings;
import dev.cairn.crypto.tls.TlsException;
import dev.cairn.gotext.GoErrors;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.transport.dial.EndpointResolver;
import dev.cairn.transport.dial.LoginSession;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.tls.DiscoveryTls;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.stub.BlockingClientCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A client of the etcd cluster that stores the keys of v3 discovery. If an endpoint is unavailable, tries the next one
 * until the request times out. Confined to the thread that starts the member; every call blocks.
 */
final class DiscoveryService implements AutoCloseable {

    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final int RESPONSE_BYTES_MAX = Integer.MAX_VALUE;

    private final DiscoverySettings settings;
    private final List<ManagedChannel> endpoints = new ArrayList<>();
    private final LoginSession session;
    private int current;

    private DiscoveryService(DiscoverySettings settings) {
        this.settings = settings;
        AuthenticateRequest login = AuthenticateRequest.newBuilder()
                .setName(settings.user())
                .setPassword(settings.password())
                .build();
        session = new LoginSession(
                settings.user().isEmpty() || settings.password().isEmpty() ? null : login);
    }

    /**
     * Connects, and logs in if user and password are given.
     *
     * @throws DiscoveryFailure when the settings are inconsistent, or the login fails although the service uses
     *     authentication
     */
    static DiscoveryService open(DiscoverySettings settings, EventLoops loops)
            throws DiscoveryFailure, InterruptedException {
        DiscoveryService service = new DiscoveryService(settings);
        try {
            service.connect(loops);
            // The first call also connects, which is slow in a process that has just started.
            service.ask(settings.dialTimeout().plus(settings.requestTimeout()), Function.identity());
            return service;
        } catch (DiscoveryFailure | InterruptedException | RuntimeException e) {
            service.close();
            throw e;
        }
    }

    private void connect(EventLoops loops) throws DiscoveryFailure {
        SslContext tls;
        try {
            tls = DiscoveryTls.of(settings);
        } catch (TlsException e) {
            throw new DiscoveryFailure(GoErrors.text(e), e);
        }
        for (String endpoint : settings.endpoints()) {
            NettyChannelBuilder builder;
            try {
                builder = EndpointResolver.of(endpoint).channel(loops);
            } catch (ConfigException e) {
                throw new DiscoveryFailure(GoErrors.text(e), e);
            }
            builder.directExecutor()
                    .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) Math.min(
                            Integer.MAX_VALUE,
                            Math.max(0, settings.dialTimeout().toMillis())))
                    .maxInboundMessageSize(RESPONSE_BYTES_MAX);
            if (positive(settings.keepAliveTime())) {
                builder.keepAliveTime(settings.keepAliveTime().toNanos(), TimeUnit.NANOSECONDS);
                if (positive(settings.keepAliveTimeout())) {
                    builder.keepAliveTimeout(settings.keepAliveTimeout().toNanos(), TimeUnit.NANOSECONDS);
                }
            }
            if (tls == null) {
                builder.usePlaintext();
            } else {
                builder.sslContext(tls);
            }
            endpoints.add(builder.build());
        }
    }

    private static boolean positive(Duration duration) {
        return !duration.isZero() && !duration.isNegative();
    }

    RangeResponse get(RangeRequest request) throws DiscoveryFailure, InterruptedException {
        return ask(settings.requestTimeout(), keys -> keys.range(request));
    }

    void put(PutRequest request) throws DiscoveryFailure, InterruptedException {
        ask(settings.requestTimeout(), keys -> keys.put(request));
    }

    private <R> R ask(Duration limit, Function<KVGrpc.KVBlockingStub, R> request)
            throws DiscoveryFailure, InterruptedException {
        long deadline = System.nanoTime() + limit.toNanos();
        while (true) {
            ManagedChannel endpoint = endpoints.get(current);
            // Connects without a delay, because the endpoint may be available again.
            endpoint.resetConnectBackoff();
            Duration time = Duration.ofNanos(deadline - System.nanoTime());
            try {
                return session.call(
                        endpoint,
                        time,
                        asUser -> request.apply(KVGrpc.newBlockingStub(asUser).withDeadlineAfter(time)));
            } catch (StatusRuntimeException e) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                long left = deadline - System.nanoTime();
                if (e.getStatus().getCode() != Status.Code.UNAVAILABLE || left <= 0) {
                    throw new DiscoveryFailure(text(e.getStatus()), e);
                }
                current = (current + 1) % endpoints.size();
                TimeUnit.NANOSECONDS.sleep(Math.min(PAUSE.toNanos(), left));
            }
        }
    }

    /**
     * Watches a range from a revision on.
     *
     * @param more receives each response that contains events; returns false to end the watch
     * @throws DiscoveryFailure when the stream ends; the caller may start the watch again
     */
    void watch(ByteString from, ByteString to, long revision, Predicate<WatchResponse> more)
            throws DiscoveryFailure, InterruptedException {
        ManagedChannel endpoint = endpoints.get(current);
        endpoint.resetConnectBackoff();
        BlockingClientCall<WatchRequest, WatchResponse> call =
                WatchGrpc.newBlockingV2Stub(session.withToken(endpoint)).watch();
        try {
            call.write(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(from)
                            .setRangeEnd(to)
                            .setStartRevision(revision))
                    .build());
            for (WatchResponse response = call.read(); response != null; response = call.read()) {
                if (response.getCanceled()) {
                    throw new DiscoveryFailure("watch canceled: " + response.getCancelReason());
                }
                if (response.getEventsCount() > 0 && !more.test(response)) {
                    return;
                }
            }
            throw Status.OK.asException();
        } catch (StatusException e) {
            current = (current + 1) % endpoints.size();
            throw new DiscoveryFailure(text(e.getStatus()));
        } finally {
            call.cancel("no longer needed", null);
        }
    }

    private static String text(Status status) {
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            return "context deadline exceeded";
        }
        String message = status.getDescription() == null ? status.getCode().name() : status.getDescription();
        Throwable cause = status.getCause();
        return cause == null || cause.getMessage() == null ? message : message + ": " + cause.getMessage();
    }

    @Override
    public void close() {
        endpoints.forEach(ManagedChannel::shutdownNow);
    }
}
