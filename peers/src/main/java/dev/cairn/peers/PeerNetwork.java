package dev.cairn.peers;

import dev.cairn.dns.SharedLookups;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The threads and the connection types that the host provides.
 *
 * @param loops the event loops, matching the channel classes. They belong to the host, which stops them after it has
 *     closed the transport
 * @param tcp the class of client channels for TCP
 * @param unix the class of client channels for Unix domain sockets; null if such peer URLs cannot be used
 * @param blocking the executor for blocking work: reading and writing snapshots. Each task is
 *     short, and each snapshot has at most one task at a time, so few threads are enough
 * @param tls called for each new TLS connection, so that renewed certificates are used; null if such peer URLs cannot
 *     be used
 * @param names looks up the hosts of peer URLs
 * @param handshakes computes the TLS handshakes of outgoing connections. On an event loop, those with a member that has
 *     restarted would delay the messages of all others
 */
public record PeerNetwork(
        EventLoopGroup loops,
        Class<? extends Channel> tcp,
        @Nullable Class<? extends Channel> unix,
        Executor blocking,
        @Nullable Supplier<SslContext> tls,
        PeerRoutes routes,
        SharedLookups names,
        Executor handshakes) {
    /** Returns a copy with another executor for blocking work. */
    public PeerNetwork withBlocking(Executor other) {
        return new PeerNetwork(loops, tcp, unix, other, tls, routes, names, handshakes);
    }
}
