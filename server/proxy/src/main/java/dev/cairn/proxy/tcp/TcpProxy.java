package dev.cairn.proxy.tcp;

import dev.cairn.config.EtcdUrl;
import dev.cairn.dns.Names;
import dev.cairn.dns.SharedLookups;
import dev.cairn.gotext.GoDuration;
import dev.cairn.peers.LocalPorts;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.listen.ListenAddress;
import dev.cairn.transport.listen.TcpKeepAlive;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards each connection to one backend. If a backend cannot be reached, the connection is forwarded to the next one,
 * or closed if there is none. The unreachable backend is tried again after every retry delay, and for each
 * connection that finds no other one.
 *
 * <p>Connections are bounded by the file descriptors of the process. They share one lookup for each backend.
 */
public final class TcpProxy {
    private static final Logger LOG = LoggerFactory.getLogger(TcpProxy.class);
    private static final int BACKLOG = 4096;
    private static final Duration DIAL_LIMIT = Duration.ofSeconds(10);
    private static final Duration RETRY_DELAY_STANDARD = Duration.ofMinutes(5);

    private final EventLoops loops;
    private final SharedLookups names;
    private final Backends backends;
    private final Duration retryDelay;

    private @Nullable Channel listener;

    /** @param retryDelay zero or less for five minutes */
    public TcpProxy(EventLoops loops, Names names, Backends backends, Duration retryDelay) {
        this.loops = loops;
        this.names = new SharedLookups(names, loops.lookups());
        this.backends = backends;
        this.retryDelay = retryDelay.isZero() || retryDelay.isNegative() ? RETRY_DELAY_STANDARD : retryDelay;
    }

    /**
     * Listens and starts serving.
     *
     * @return the bound address, with its actual port
     * @throws IOException if the address cannot be bound; the message is etcd's
     */
    public SocketAddress bind(InetSocketAddress address) throws IOException {
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(loops.group())
                .channel(loops.tcp())
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        serve(client, new LinkedHashSet<>(backends.all()));
                    }
                });
        TcpKeepAlive.times(loops.epoll()).forEach(bootstrap::childOption);
        ChannelFuture bound = bootstrap.bind(address).awaitUninterruptibly();
        Throwable failure = bound.cause();
        if (failure != null) {
            String host = address.getAddress().getHostAddress();
            throw ListenAddress.bindError(
                    new EtcdUrl("http", host, address.getPort(), host + ":" + address.getPort()), address, failure);
        }
        listener = bound.channel();
        LOG.atInfo()
                .setMessage("ready to proxy client requests")
                .addKeyValue(
                        "endpoints",
                        backends.all().stream().map(TcpBackend::toString).toList())
                .log();
        loops.group()
                .next()
                .scheduleWithFixedDelay(this::retry, retryDelay.toNanos(), retryDelay.toNanos(), TimeUnit.NANOSECONDS);
        return bound.channel().localAddress();
    }

    /** Waits until the listener is closed. */
    public void awaitEnd() throws InterruptedException {
        Channel current = listener;
        if (current != null) {
            current.closeFuture().sync();
        }
    }

    /**
     * @param untried the backends that are left to try if none is active. Members may have returned since the last
     *     retry, as in a rolling restart.
     */
    private void serve(Channel client, Set<TcpBackend> untried) {
        TcpBackend active = backends.next();
        TcpBackend backend =
                active != null ? active : untried.stream().findFirst().orElse(null);
        if (backend == null) {
            client.close();
            return;
        }
        untried.remove(backend);
        dial(backend, client.eventLoop(), outcome -> {
            if (outcome instanceof Channel reached) {
                activate(backend);
                join(client, reached);
            } else {
                deactivate(backend, String.valueOf(outcome));
                serve(client, untried);
            }
        });
    }

    private static void activate(TcpBackend backend) {
        if (backend.setActive(true)) {
            LOG.atInfo().setMessage("activated").addKeyValue("address", backend).log();
        }
    }

    private void deactivate(TcpBackend backend, String error) {
        if (!backend.setActive(false)) {
            return;
        }
        LOG.atWarn()
                .setMessage("deactivated endpoint")
                .addKeyValue("address", backend)
                .addKeyValue("interval", GoDuration.format(retryDelay))
                .addKeyValue("error", error)
                .log();
    }

    /** Both connections use the same event loop, and neither has been read from yet. */
    private static void join(Channel client, Channel backend) {
        if (!client.isActive()) {
            backend.close();
            return;
        }
        client.pipeline().addLast(new Relay(backend));
        backend.pipeline().addLast(new Relay(client));
        client.config().setAutoRead(true);
        backend.config().setAutoRead(true);
    }

    /**
     * Tries the addresses of a backend one after the other.
     *
     * @param done called on the event loop with a {@link Channel} that has not been read from, or with the text of the
     *     last failure
     */
    private void dial(TcpBackend backend, EventLoop loop, Consumer<Object> done) {
        names.freshAddresses(backend.host())
                .whenCompleteAsync(
                        (addresses, failure) -> {
                            if (failure == null) {
                                dial(addresses, 0, backend.port(), loop, done);
                            } else {
                                done.accept("dial tcp: " + failure.getMessage());
                            }
                        },
                        loop);
    }

    private void dial(List<InetAddress> addresses, int at, int port, EventLoop loop, Consumer<Object> done) {
        InetSocketAddress address = new InetSocketAddress(addresses.get(at), port);
        Bootstrap bootstrap = new Bootstrap()
                .group(loop)
                .channel(loops.tcpClient())
                .option(ChannelOption.AUTO_READ, false)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(ChannelOption.SO_REUSEADDR, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) DIAL_LIMIT.toMillis())
                .handler(new ChannelInboundHandlerAdapter());
        TcpKeepAlive.times(loops.epoll()).forEach(bootstrap::option);
        bootstrap.connect(address).addListener((ChannelFuture connected) -> {
            Throwable failure = LocalPorts.failureOf(connected);
            if (failure == null) {
                done.accept(connected.channel());
            } else if (at + 1 < addresses.size()) {
                dial(addresses, at + 1, port, loop, done);
            } else {
                done.accept("dial tcp " + ListenAddress.text(address) + ": " + failure.getMessage());
            }
        });
    }

    private void retry() {
        for (TcpBackend backend : backends.all()) {
            if (!backend.isActive()) {
                dial(backend, loops.group().next(), outcome -> {
                    if (outcome instanceof Channel reached) {
                        reached.close();
                        activate(backend);
                    } else {
                        LOG.atWarn()
                                .setMessage("failed to activate endpoint (stay inactive for another interval)")
                                .addKeyValue("address", backend)
                                .addKeyValue("interval", GoDuration.format(retryDelay))
                                .addKeyValue("error", String.valueOf(outcome))
                                .log();
                    }
                });
            }
        }
    }
}
