package dev.cairn.transport.accept;

import dev.cairn.transport.http.EarlyDiagnosis;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * How a new connection is assigned to HTTP/2 or HTTP/1.
 *
 * @param gate connections are accepted but not served until it opens
 * @param firstBytesLimit time after which a connection with an undetected protocol is closed
 * @param http1 null if HTTP/1 is not served
 * @param front adds TLS before a connection's first handler; null for a listener without TLS
 * @param diagnosis creates the first handler of a connection for the {@link EarlyDiagnosis}
 */
public record ProtocolDetection(
        ServingGate gate,
        Duration firstBytesLimit,
        FirstBytesHandler.@Nullable Protocol http1,
        @Nullable UnaryOperator<ChannelHandler> front,
        Supplier<ChannelHandler> diagnosis) {
    /** Returns the first handler of a connection. */
    public ChannelHandler handler(FirstBytesHandler.Protocol http2) {
        ChannelHandler first = new FirstBytesHandler(gate, firstBytesLimit, http2, http1);
        ChannelHandler usual = front == null ? first : front.apply(first);
        return gate.isOpen() ? usual : new EarlyDiagnosisDetector(gate, firstBytesLimit, diagnosis, usual);
    }
}
