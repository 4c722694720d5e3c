package dev.cairn.peers;

import dev.cairn.dns.UnknownNameException;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ChannelPipeline;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpClientCodec;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.grpc.netty.shaded.io.netty.util.NetUtil;
import io.grpc.netty.shaded.io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Opens connections to peer URLs, with an HTTP codec and, if needed, TLS. Thread-safe. */
final class PeerConnector {
    private static final int LINE_BYTES_MAX = 64 << 10;
    private static final int HEADER_BYTES_MAX = 1 << 20;
    private static final int CHUNK_BYTES_MAX = 64 << 10;

    /**
     * A member that has just started and is short of CPU needs seconds for its first handshakes. To give up and dial
     * again would only add to its work.
     */
    private static final Duration HANDSHAKE_LIMIT = Duration.ofSeconds(10);

    private final PeerNetwork network;
    private final Duration lookupTimeout;
    private final Duration connectTimeout;
    private final RefusedCertificates refused = new RefusedCertificates();

    PeerConnector(PeerNetwork network, Duration lookupTimeout, Duration connectTimeout) {
        this.network = network;
        this.lookupTimeout = lookupTimeout;
        this.connectTimeout = connectTimeout;
    }

    /**
     * Opens a connection.
     *
     * @param loop the event loop of the connection, on which the promise is completed as well
     * @param handlers adds the handlers after the codec
     * @return the connection, whose TLS handshake may not be complete yet, or the reason for the failure
     */
    Promise<Channel> connect(EventLoop loop, PeerUrl advertised, Consumer<ChannelPipeline> handlers) {
        Promise<Channel> connected = loop.newPromise();
        if (loop.isShuttingDown()) {
            // The loop may have closed its channels already, and would leave this one open.
            return connected.setFailure(new IOException("stopped"));
        }
        PeerUrl url;
        try {
            url = network.routes().resolve(advertised);
        } catch (IOException e) {
            return connected.setFailure(e);
        }
        connected.addListener(done -> {
            if (done.isSuccess()) {
                network.routes().connected(advertised, connected.getNow());
            }
        });

        if (url.unixSocket()) {
            Class<? extends Channel> unix = network.unix();
            if (unix == null) {
                return connected.setFailure(
                        new UnsupportedOperationException("unix sockets are not supported on this platform: " + url));
            }
            SocketAddress path = unix == NioDomainSocketChannel.class
                    ? UnixDomainSocketAddress.of(Path.of(url.host()))
                    : new DomainSocketAddress(url.host());
            connect(loop, url, unix, List.of(path), handlers, connected);
        } else {
            lookUp(loop, url.host()).whenComplete((found, failure) -> {
                if (failure != null) {
                    connected.setFailure(failure);
                    return;
                }
                List<SocketAddress> addresses = new ArrayList<>();
                found.forEach(address -> addresses.add(new InetSocketAddress(address, url.port())));
                try {
                    connect(loop, url, network.tcp(), addresses, handlers, connected);
                } catch (RuntimeException e) {
                    connected.tryFailure(e);
                }
            });
        }
        return connected;
    }

    /** See {@link RefusedCertificates#isRecent}. */
    boolean failsOnCertificates(PeerUrl advertised) throws IOException {
        return refused.isRecent(network.routes().resolve(advertised));
    }

    /** After the timeout the caller can try another URL. The lookup goes on, and a later attempt gets its answer. */
    private CompletableFuture<List<InetAddress>> lookUp(EventLoop loop, String host) {
        try {
            if (NetUtil.createByteArrayFromIpAddressString(host) != null) {
                return CompletableFuture.completedFuture(List.of(InetAddress.getByName(host)));
            }
            CompletableFuture<List<InetAddress>> lookup = network.names().addresses(host);
            Future<?> timer = loop.schedule(
                    () -> lookup.completeExceptionally(new UnknownNameException(host, "i/o timeout")),
                    lookupTimeout.toNanos(),
                    TimeUnit.NANOSECONDS);
            lookup.whenComplete((found, failure) -> timer.cancel(false));
            return lookup;
        } catch (UnknownHostException | RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** @param addresses of one host, tried in order until one accepts; they share the connect timeout */
    private void connect(
            EventLoop loop,
            PeerUrl url,
            Class<? extends Channel> type,
            List<SocketAddress> addresses,
            Consumer<ChannelPipeline> handlers,
            Promise<Channel> connected) {
        SslContext tls = null;
        if (url.tls()) {
            @Nullable Supplier<SslContext> contexts = network.tls();
            if (contexts == null) {
                connected.setFailure(new UnsupportedOperationException("TLS is not configured: " + url));
                return;
            }
            IOException held = refused.refusal(url);
            if (held != null) {
                connected.setFailure(held);
                return;
            }
            try {
                tls = contexts.get();
            } catch (RuntimeException e) {
                // A certificate file may be unreadable for a moment while it is being replaced.
                connected.setFailure(e);
                return;
            }
        }
        SslContext context = tls;
        // The addresses are resolved. A resolver would start a thread of Netty when the loop ends.
        Bootstrap bootstrap = new Bootstrap()
                .disableResolver()
                .group(loop)
                .channel(type)
                .option(
                        ChannelOption.CONNECT_TIMEOUT_MILLIS,
                        Math.toIntExact(connectTimeout.toMillis()) / addresses.size())
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        ChannelPipeline pipeline = channel.pipeline();
                        if (context != null) {
                            SslHandler handler =
                                    context.newHandler(channel.alloc(), url.host(), url.port(), network.handshakes());
                            handler.setHandshakeTimeoutMillis(HANDSHAKE_LIMIT.toMillis());
                            pipeline.addLast(handler, new CertificateCheck(url));
                        }
                        pipeline.addLast(new HttpClientCodec(LINE_BYTES_MAX, HEADER_BYTES_MAX, CHUNK_BYTES_MAX));
                        handlers.accept(pipeline);
                    }
                });
        if (!url.unixSocket()) {
            bootstrap.option(ChannelOption.TCP_NODELAY, true).option(ChannelOption.SO_KEEPALIVE, true);
            bootstrap.option(ChannelOption.SO_REUSEADDR, true);
        }
        connect(bootstrap, addresses.iterator(), null, connected);
    }

    /** @param before the failure of the previous addresses */
    private static void connect(
            Bootstrap bootstrap,
            Iterator<SocketAddress> addresses,
            @Nullable Throwable before,
            Promise<Channel> connected) {
        ChannelFuture attempt = bootstrap.connect(addresses.next());
        attempt.addListener((ChannelFutureListener) done -> {
            Throwable failure = LocalPorts.failureOf(done);
            if (failure == null) {
                connected.setSuccess(done.channel());
                return;
            }
            // A refused connection is reported only if all addresses refuse.
            Throwable told = before == null || Failures.isRefusal(before) ? failure : before;
            if (addresses.hasNext()) {
                connect(bootstrap, addresses, told, connected);
            } else {
                connected.setFailure(told);
            }
        });
    }

    /**
     * Detects, after the TLS handler, whether both sides accept each other's certificates. With TLS 1.3 a client learns
     * this only after its own handshake. A server that checks the address in the certificate, as members do, sends no
     * alert but closes the connection.
     */
    private final class CertificateCheck extends ChannelDuplexHandler {
        private final PeerUrl url;
        private boolean waiting;

        CertificateCheck(PeerUrl url) {
            this.url = url;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof SslHandshakeCompletionEvent end) {
                waiting = end.isSuccess();
                if (!waiting) {
                    // The request fails before the exception arrives, and its caller may ask for the reason at once.
                    refused.failed(url, end.cause());
                }
            }
            ctx.fireUserEventTriggered(event);
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            refused.accepted(url);
            ctx.fireChannelRead(message);
            ctx.pipeline().remove(this);
        }

        /** Closed by this side, for example after a timeout, which says nothing about certificates. */
        @Override
        public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
            waiting = false;
            ctx.close(promise);
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            if (waiting) {
                refused.closedAfterHandshake(url);
            }
            ctx.fireChannelInactive();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            if (waiting) {
                // A peer that closes with the request unread resets the connection.
                refused.closedAfterHandshake(url);
            }
            waiting = false;
            refused.failed(url, cause);
            ctx.fireExceptionCaught(cause);
        }
    }
}
