package dev.cairn.transport.net;

import io.grpc.Attributes;
import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.util.AsciiString;

/**
 * Replaces grpc-java's protocol negotiation with a decision by the first bytes of the connection. A connection that
 * uses HTTP/1 never becomes a gRPC transport; the library only counts it, and closes it when the server stops.
 * Thread-safe.
 *
 * <p>TLS is added before {@link FirstBytesHandler}, which then sees the decrypted bytes.
 */
final class GrpcNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
    private final ProtocolDetection beginning;
    private final SettingsLimit settingsLimit;
    private final long messageBytesMax;

    GrpcNegotiator(ProtocolDetection beginning, SettingsLimit settingsLimit, long messageBytesMax) {
        this.beginning = beginning;
        this.settingsLimit = settingsLimit;
        this.messageBytesMax = messageBytesMax;
    }

    @Override
    public AsciiString scheme() {
        return AsciiString.of(beginning.front() == null ? "http" : "https");
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        return beginning.handler(after -> install(after, grpc));
    }

    private void install(ChannelHandlerContext after, GrpcHttp2ConnectionHandler grpc) {
        MessageLimit.install(grpc, messageBytesMax);
        after.pipeline().addAfter(after.name(), null, InternalProtocolNegotiators.grpcNegotiationHandler(grpc));
        Attributes.Builder attributes = ConnectionAttributes.of(after);
        settingsLimit.start(after, attributes);
        after.fireUserEventTriggered(InternalProtocolNegotiationEvent.withAttributes(
                InternalProtocolNegotiationEvent.getDefault(), attributes.build()));
    }

    @Override
    public void close() {
        // There is nothing to release.
    }
}
