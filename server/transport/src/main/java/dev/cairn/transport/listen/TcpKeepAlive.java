package dev.cairn.transport.listen;

import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollChannelOption;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioChannelOption;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;

/**
 * TCP keep-alive with etcd's intervals: the first probe after 30 seconds of silence, then one every 15 seconds; the
 * connection ends after nine probes without an answer. Stateless.
 *
 * <p>With the system's defaults, half-open connections and their resources would be kept for more than two hours.
 */
public final class TcpKeepAlive {
    private static final int IDLE_SECONDS = 30;
    private static final int INTERVAL_SECONDS = 15;
    private static final int PROBES = 9;

    private TcpKeepAlive() {}

    /** Options for TCP connections, in addition to SO_KEEPALIVE. */
    public static Map<ChannelOption<Integer>, Integer> times(boolean epoll) {
        return epoll
                ? Map.of(
                        EpollChannelOption.TCP_KEEPIDLE,
                        IDLE_SECONDS,
                        EpollChannelOption.TCP_KEEPINTVL,
                        INTERVAL_SECONDS,
                        EpollChannelOption.TCP_KEEPCNT,
                        PROBES)
                : Map.of(
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE),
                        IDLE_SECONDS,
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL),
                        INTERVAL_SECONDS,
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT),
                        PROBES);
    }
}
