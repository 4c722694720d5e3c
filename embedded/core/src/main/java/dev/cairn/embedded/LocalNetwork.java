package dev.cairn.embedded;

import dev.cairn.peers.PeerRoutes;
import dev.cairn.peers.PeerUrl;
import dev.cairn.virtual.Partitions;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import java.io.IOException;
import java.net.NoRouteToHostException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The links between the members of one cluster, over loopback. A peer URL that is not a member's has no route, so
 * nothing outside the cluster is dialled. Thread-safe.
 */
final class LocalNetwork {
    private record Connection(EtcdMember from, EtcdMember to, Channel channel) {}

    private final Map<String, EtcdMember> byPeerUrl = new ConcurrentHashMap<>();
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final Partitions partitions = new Partitions();

    void add(EtcdMember member) {
        byPeerUrl.put(member.peerUri().toString(), member);
    }

    boolean connects(EtcdMember one, EtcdMember other) {
        return partitions.connects(one.index(), other.index());
    }

    void partition(EtcdMember one, EtcdMember other) {
        partitions.cut(one.index(), other.index());
        partitions.cut(other.index(), one.index());
        for (Connection connection : connections) {
            if (!connects(connection.from(), connection.to())) {
                ChannelFuture closed = connection.channel().close();
                // A paused member closes its connections when it resumes.
                if (connection.from().isActive()) {
                    closed.awaitUninterruptibly();
                }
            }
        }
    }

    void heal() {
        partitions.healAll();
    }

    PeerRoutes routesOf(EtcdMember from) {
        return new PeerRoutes() {
            @Override
            public PeerUrl resolve(PeerUrl advertised) throws IOException {
                EtcdMember to = byPeerUrl.get(advertised.text());
                if (to == null || !connects(from, to)) {
                    // Not a refusal, from which the member would conclude that its peer has ended.
                    throw new NoRouteToHostException("no route to " + advertised.text());
                }
                return PeerUrl.parse(to.config().listenPeerUrls().getFirst().text());
            }

            @Override
            public void connected(PeerUrl advertised, Channel channel) {
                Connection connection =
                        new Connection(from, Objects.requireNonNull(byPeerUrl.get(advertised.text())), channel);
                connections.add(connection);
                channel.closeFuture().addListener(closed -> connections.remove(connection));
                // Checked after it is added, so that either this call or the partition closes it.
                if (!connects(from, connection.to())) {
                    channel.close();
                }
            }
        };
    }
}
