package dev.cairn.peers;

import dev.cairn.gotext.GoNetErrors;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import java.net.ConnectException;

/** Classifies and describes network failures. Stateless. */
final class Failures {
    private Failures() {}

    /**
     * Whether a connection attempt failed because nothing listens at the address, and not because of a timeout or a
     * missing route.
     */
    static boolean isRefusal(Throwable failure) {
        return failure instanceof ConnectException && !(failure instanceof ConnectTimeoutException);
    }

    /** The exception's message in Go's words, or its class name if it has no message. */
    static String text(Throwable failure) {
        String message = failure.getMessage();
        return message == null || message.isEmpty() ? failure.getClass().getSimpleName() : GoNetErrors.of(message);
    }
}
