package dev.cairn.proxy.rpc;

import dev.cairn.config.ConfigException;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.proto.EtcdVersion;
import dev.cairn.transport.dial.EndpointResolver;
import dev.cairn.transport.eventloop.EventLoops;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The connections to the members: calls are distributed round-robin among the reachable members. Calls that only read
 * are retried up to four times if a member is unavailable. Thread-safe.
 *
 * <p>An unreachable member is dialled every second. Calls in flight are bounded by those of the clients.
 */
public final class Upstream implements AutoCloseable {
    private static final Duration RECONNECT_INTERVAL = Duration.ofSeconds(1);
    private static final double ATTEMPTS_MAX = 5;

    /** Calls that only read, or that are harmless when repeated. */
    private static final List<String> RETRYABLE = List.of(
            "etcdserverpb.KV/Range",
            "etcdserverpb.Lease/LeaseTimeToLive",
            "etcdserverpb.Lease/LeaseLeases",
            "etcdserverpb.Lease/LeaseKeepAlive",
            "etcdserverpb.Cluster/MemberList",
            "etcdserverpb.Maintenance/Status",
            "etcdserverpb.Maintenance/Hash",
            "etcdserverpb.Maintenance/HashKV",
            "etcdserverpb.Auth/AuthStatus",
            "etcdserverpb.Auth/UserGet",
            "etcdserverpb.Auth/UserList",
            "etcdserverpb.Auth/RoleGet",
            "etcdserverpb.Auth/RoleList");

    private final EndpointResolver resolver;
    private final ManagedChannel connections;
    private final Channel channel;
    private final ScheduledFuture<?> reconnects;

    /**
     * How to connect to the members.
     *
     * @param endpoints with or without scheme; the scheme of the first one, if any, decides whether TLS is used
     * @param tls the settings for connections with TLS
     * @param tlsAsked whether endpoints without a scheme use TLS
     * @param maxSendBytes of one message; 0 or less for no limit
     * @param maxReceiveBytes of one message; 0 or less for no limit
     * @param keepAliveTime between pings; zero for no pings
     */
    public record Settings(
            List<String> endpoints,
            DialTls tls,
            boolean tlsAsked,
            long maxSendBytes,
            long maxReceiveBytes,
            Duration keepAliveTime,
            Duration keepAliveTimeout,
            boolean permitWithoutStream) {
        public Settings {
            endpoints = List.copyOf(endpoints);
        }

        public boolean secured() {
            String first = endpoints.isEmpty() ? "" : endpoints.getFirst();
            if (first.startsWith("https://") || first.startsWith("unixs:")) {
                return true;
            }
            return tlsAsked && !first.startsWith("http://") && !first.startsWith("unix:");
        }
    }

    /** @throws ConfigException if an endpoint is invalid */
    Upstream(Settings settings, EventLoops loops, ResponseMeter meter) throws ConfigException {
        if (settings.endpoints().isEmpty()) {
            throw new ConfigException("etcdclient: no available endpoints");
        }
        resolver = new EndpointResolver(settings.endpoints());
        NettyChannelBuilder builder = resolver.channel(loops)
                .defaultLoadBalancingPolicy("round_robin")
                .defaultServiceConfig(retryConfig())
                .disableServiceConfigLookUp()
                .directExecutor()
                .maxInboundMessageSize(bytes(settings.maxReceiveBytes()));
        if (!settings.keepAliveTime().isZero() && !settings.keepAliveTime().isNegative()) {
            builder.keepAliveTime(settings.keepAliveTime().toNanos(), TimeUnit.NANOSECONDS)
                    .keepAliveTimeout(Math.max(1, settings.keepAliveTimeout().toNanos()), TimeUnit.NANOSECONDS)
                    .keepAliveWithoutCalls(settings.permitWithoutStream());
        }
        if (settings.secured()) {
            builder.sslContext(settings.tls().forRpc());
        } else {
            builder.usePlaintext();
        }
        connections = builder.build();
        channel = ClientInterceptors.intercept(
                connections,
                meter,
                new ProxiedCaller.ClientSide(EtcdVersion.SERVER),
                new SendLimit(bytes(settings.maxSendBytes())));
        reconnects = loops.group()
                .next()
                .scheduleWithFixedDelay(
                        connections::resetConnectBackoff,
                        RECONNECT_INTERVAL.toNanos(),
                        RECONNECT_INTERVAL.toNanos(),
                        TimeUnit.NANOSECONDS);
    }

    private static int bytes(long limit) {
        return limit <= 0 ? Integer.MAX_VALUE : (int) Math.min(Integer.MAX_VALUE, limit);
    }

    private static Map<String, ?> retryConfig() {
        List<Map<String, String>> names = RETRYABLE.stream()
                .map(method -> method.split("/"))
                .map(parts -> Map.of("service", parts[0], "method", parts[1]))
                .toList();
        Map<String, Object> policy = Map.of(
                "maxAttempts",
                ATTEMPTS_MAX,
                "initialBackoff",
                "0.025s",
                "maxBackoff",
                "0.5s",
                "backoffMultiplier",
                2.0,
                "retryableStatusCodes",
                List.of("UNAVAILABLE"));
        return Map.of("methodConfig", List.of(Map.of("name", names, "retryPolicy", policy)));
    }

    /** A channel whose calls carry the metadata of their caller. */
    Channel channel() {
        return channel;
    }

    /** The configured endpoints, or those last obtained from the members. */
    List<String> endpoints() {
        return resolver.endpoints();
    }

    /** Replaces the endpoints; those that cannot be dialled are skipped. */
    void update(List<String> endpoints) {
        resolver.update(endpoints);
    }

    @Override
    public void close() {
        reconnects.cancel(false);
        connections.shutdownNow();
    }

    /** Limits the size of outgoing messages. */
    private record SendLimit(int bytesMax) implements ClientInterceptor {
        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(
                MethodDescriptor<Q, A> method, @Nullable CallOptions options, Channel next) {
            CallOptions given = options == null ? CallOptions.DEFAULT : options;
            return next.newCall(method, given.withMaxOutboundMessageSize(bytesMax));
        }
    }
}
