package dev.cairn.peers;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.io.IOException;

/** Decides where connections to peer URLs go, so that a host can redirect and cut them. Must not block. */
public interface PeerRoutes {
    /** Every URL is dialled as it is. */
    PeerRoutes DIRECT = url -> url;

    /**
     * Returns the URL to dial for an advertised one.
     *
     * @throws IOException if there is no route
     */
    PeerUrl resolve(PeerUrl advertised) throws IOException;

    /** A connection was established. The implementation may close it at any time. */
    default void connected(PeerUrl advertised, Channel channel) {}
}
