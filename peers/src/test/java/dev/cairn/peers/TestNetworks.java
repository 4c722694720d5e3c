package dev.cairn.peers;

import dev.cairn.dns.SharedLookups;
import dev.cairn.dns.SystemNames;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Creates the networks of tests. Stateless. */
final class TestNetworks {
    private TestNetworks() {}

    /** Returns a network with direct routes, whose lookups and handshakes run on the executor for blocking work. */
    static PeerNetwork direct(
            EventLoopGroup loops,
            Class<? extends Channel> tcp,
            @Nullable Class<? extends Channel> unix,
            Executor blocking,
            @Nullable Supplier<SslContext> tls) {
        SharedLookups names = new SharedLookups(new SystemNames(), blocking);
        return new PeerNetwork(loops, tcp, unix, blocking, tls, PeerRoutes.DIRECT, names, blocking);
    }
}
