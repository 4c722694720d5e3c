package dev.cairn.transport.listen;

import dev.cairn.config.EtcdUrl;
import dev.cairn.serving.PortMemory;
import dev.cairn.serving.SocketIntake;
import dev.cairn.transport.eventloop.EventLoops;
import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollChannelOption;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioChannelOption;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens listening sockets for the URLs of the configuration. */
public final class ListeningSocket {
    private static final Logger LOG = LoggerFactory.getLogger(ListeningSocket.class);

    /** Maximum number of connections that wait to be accepted. */
    static final int BACKLOG = 4096;

    /**
     * With epoll, Netty would accept one connection for each poll. A client behind a burst of connections would then
     * wait for as many turns of all the others.
     */
    private static final int ACCEPTS_PER_POLL = 256;

    /**
     * The kernel takes no more data for a client while this much is unsent. It would otherwise take megabytes, behind
     * which the response to a renewal waits for seconds on a slow link. Data in flight is not limited.
     */
    private static final long UNSENT_BYTES = 128 << 10;

    private ListeningSocket() {}

    /**
     * The options of a listening socket that follow from the flags. The runtime and Netty always set SO_REUSEADDR,
     * except on Windows, where it has another meaning.
     */
    static Map<ChannelOption<?>, Object> options(EtcdUrl url, EventLoops loops, boolean reusePort) {
        if (url.unixSocket() || !reusePort) {
            return Map.of();
        }
        return Map.of(
                loops.epoll()
                        ? EpollChannelOption.SO_REUSEPORT
                        : NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT),
                true);
    }

    /**
     * Binds the address.
     *
     * @param options additional options of the listening socket
     * @param initialize adds the first handler to the pipeline of each connection, on its event loop
     * @throws IOException when the address cannot be bound; the message has etcd's wording and names the address
     */
    public static Channel open(
            EtcdUrl url,
            ConnectionLimit.Use use,
            PortMemory memory,
            EventLoops loops,
            Map<ChannelOption<?>, Object> options,
            Consumer<Channel> initialize)
            throws IOException {
        SocketAddress address = ListenAddress.resolve(url, loops);
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(loops.group())
                .channel(url.unixSocket() ? loops.unix() : loops.tcp())
                .option(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new ServerChannelRecvByteBufAllocator()
                                .respectMaybeMoreData(false)
                                .maxMessagesPerRead(ACCEPTS_PER_POLL))
                .handler(ConnectionLimit.OF_PROCESS.handler(use))
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        SocketIntake.install(channel, memory);
                        initialize.accept(channel);
                    }
                });
        options.forEach((option, value) -> set(bootstrap, option, value));
        if (!url.unixSocket()) {
            bootstrap.option(ChannelOption.SO_BACKLOG, BACKLOG).childOption(ChannelOption.SO_KEEPALIVE, true);
            TcpKeepAlive.times(loops.epoll()).forEach(bootstrap::childOption);
            if (loops.epoll() && use == ConnectionLimit.Use.CLIENTS) {
                bootstrap.childOption(EpollChannelOption.TCP_NOTSENT_LOWAT, UNSENT_BYTES);
            }
        }
        ChannelFuture bound = bootstrap.bind(address).awaitUninterruptibly();
        Throwable failure = bound.cause();
        if (failure != null) {
            throw ListenAddress.bindError(url, address, failure);
        }
        return bound.channel();
    }

    /** Removes the files of Unix sockets that are closed. */
    static void deleteFiles(List<Path> socketFiles) {
        for (Path file : socketFiles) {
            try {
                Files.deleteIfExists(file);
            } catch (IOException e) {
                LOG.atWarn()
                        .setMessage("failed to remove socket file")
                        .addKeyValue("path", file)
                        .setCause(e)
                        .log();
            }
        }
    }

    @SuppressWarnings("unchecked") // Each value in the map has the type of its option.
    private static <T> void set(ServerBootstrap bootstrap, ChannelOption<T> option, Object value) {
        bootstrap.option(option, (T) value);
    }
}
