package dev.cairn.remote;

import dev.cairn.crypto.tls.FrameLogs;
import dev.cairn.crypto.tls.NettyTls;
import dev.cairn.dns.Names;
import dev.cairn.dns.SystemNames;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.threads.ThreadOwner;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Resolves the names of members and opens channels to them, with threads of its own. Thread-safe. */
final class Dialer {
    private static final Names NAMES = new SystemNames();

    /** At most this many addresses of one name are dialled. They are chosen at random. */
    private static final int ADDRESSES_MAX = 8;

    /** The flow-control window bounds the bytes that a watch buffers while its reader is slow. */
    private static final int WINDOW_BYTES = 1 << 20;

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    /** The outcome of {@link #prepare}: either addresses, or a problem. */
    record Route(
            List<InetSocketAddress> addresses, @Nullable SSLContext tls, String problem) {
        static Route failed(String problem) {
            return new Route(List.of(), null, problem);
        }
    }

    private final ThreadOwner threads = new ThreadOwner();
    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(
            1, (ThreadFactory) task -> threads.newThread("etcd-io", task), NioIoHandler.newFactory());
    final EventLoop loop = group.next();

    /**
     * A lookup cannot be interrupted, so each lookup has a thread. At most one lookup runs at a time for each endpoint.
     */
    private final ExecutorService lookups =
            Executors.newCachedThreadPool(task -> threads.newThread("etcd-lookup", task));

    private final Map<MemberUrl, CompletableFuture<Route>> preparing = new ConcurrentHashMap<>();
    private final Set<ManagedChannel> channels = ConcurrentHashMap.newKeySet();
    private final Supplier<SSLContext> tls;
    private final @Nullable String tlsServerName;
    private final int responseBytesMax;

    Dialer(Supplier<SSLContext> tls, @Nullable String tlsServerName, long responseBytesMax) {
        FrameLogs.silence();
        this.tlsServerName = tlsServerName;
        this.tls = tls;
        this.responseBytesMax = (int) Math.min(Integer.MAX_VALUE, responseBytesMax);
    }

    /** Does the blocking work before a connection: it resolves the name again, and gets the current TLS context. */
    void prepare(MemberUrl url, Consumer<Route> onLoop) {
        preparing.values().removeIf(CompletableFuture::isDone);
        var _ = preparing
                .computeIfAbsent(url, absent -> CompletableFuture.supplyAsync(() -> routeTo(url), lookups))
                .exceptionally(failure -> Route.failed("cannot prepare the connection: " + failure.getCause()))
                .thenAcceptAsync(onLoop, loop);
    }

    private Route routeTo(MemberUrl url) {
        try {
            List<InetAddress> found = new ArrayList<>(NAMES.addresses(url.host()));
            Collections.shuffle(found);
            return new Route(
                    found.stream()
                            .limit(ADDRESSES_MAX)
                            .map(address -> new InetSocketAddress(address, url.port()))
                            .toList(),
                    url.secure() ? Objects.requireNonNull(tls.get(), "the SSLContext") : null,
                    "");
        } catch (UnknownNameException e) {
            return Route.failed(Advice.forName(url));
        }
    }

    /**
     * Returns a channel that connects once, with its first call. The certificate must have the TLS server name if one
     * is set, and otherwise the URL's host.
     */
    ManagedChannel open(MemberUrl url, InetSocketAddress address, @Nullable SSLContext context) {
        MemberUrl named = url.secure() && tlsServerName != null ? new MemberUrl(true, tlsServerName, url.port()) : url;
        // gRPC would refuse the name in the address if it has an underscore.
        InetSocketAddress literal = new InetSocketAddress(address.getAddress().getHostAddress(), address.getPort());
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress(literal)
                .overrideAuthority(authorityOf(named))
                .eventLoopGroup(group)
                .channelFactory(new SingleConnection(), InetSocketAddress.class)
                // The local port must not keep a member on this machine from binding it after a restart.
                .withOption(ChannelOption.SO_REUSEADDR, true)
                .directExecutor()
                .disableRetry()
                .flowControlWindow(WINDOW_BYTES)
                .maxInboundMessageSize(responseBytesMax)
                .userAgent("cairn-client");
        ManagedChannel channel =
                (context == null ? builder.usePlaintext() : builder.sslContext(NettyTls.forRpc(context))).build();
        channels.removeIf(ManagedChannel::isTerminated);
        channels.add(channel);
        return channel;
    }

    /** If gRPC cannot split an authority, as with {@code etcd_1:2379}, it expects a certificate for all of it. */
    private static String authorityOf(MemberUrl url) {
        String authority = url.authority().replaceFirst("%.*]", "]");
        return URI.create("//" + authority).getHost() == null ? url.host() : authority;
    }

    /** Runs the last task on {@code etcd-io}, ends all connections, and waits a second for the threads. */
    void close(Runnable last) {
        loop.execute(() -> {
            last.run();
            channels.forEach(ManagedChannel::shutdownNow);
            lookups.shutdownNow();
            var _ = group.shutdownGracefully(0, CLOSE_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        });
        threads.awaitEnd(CLOSE_LIMIT);
    }
}
