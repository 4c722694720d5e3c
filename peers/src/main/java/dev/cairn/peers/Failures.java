package dev.cairn.peers;

import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import java.net.ConnectException;

/** Classifies network failures. Stateless. */
final class Failures {
    private Failures() {}

    /**
     * Whether a connection attempt failed because nothing listens at the address, and not because of a timeout or a
     * missing route.
     */
    static boolean isRefusal(Throwable failure) {
        return failure instanceof ConnectException && !(failure instanceof ConnectTimeoutException);
    }
}
