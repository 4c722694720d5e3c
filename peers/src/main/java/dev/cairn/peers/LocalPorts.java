package dev.cairn.peers;

import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Detects a connection to itself. If a member on the same machine is down, and its port is in the range of ephemeral
 * ports, the system may give that port to a connection that is meant for the member. Stateless.
 *
 * <p>Whoever dials a member also sets {@code SO_REUSEADDR}. Otherwise the member could not bind its port until that
 * connection, or any other one with this local port, has left TIME_WAIT.
 */
public final class LocalPorts {
    private LocalPorts() {}

    /** Returns null if the attempt has succeeded. A connection to itself is closed, and counts as refused. */
    public static @Nullable Throwable failureOf(ChannelFuture attempt) {
        if (attempt.isSuccess()
                && attempt.channel().localAddress() instanceof InetSocketAddress local
                && local.equals(attempt.channel().remoteAddress())) {
            attempt.channel().close();
            return new ConnectException("Connection refused");
        }
        return attempt.cause();
    }
}
