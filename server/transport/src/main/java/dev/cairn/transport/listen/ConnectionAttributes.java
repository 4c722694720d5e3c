package dev.cairn.transport.listen;

import dev.cairn.transport.calls.CallAttributes;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.SecurityLevel;
import io.grpc.internal.GrpcAttributes;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;

/** The attributes of a connection that its calls can read. */
final class ConnectionAttributes {
    private ConnectionAttributes() {}

    /** Returns the attributes of a connection. The TLS handshake, if there is one, must be complete. */
    static Attributes.Builder of(ChannelHandlerContext ctx) {
        SslHandler encrypted = ctx.pipeline().get(SslHandler.class);
        Attributes.Builder attributes = Attributes.newBuilder()
                .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, ctx.channel().localAddress())
                .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, ctx.channel().remoteAddress())
                .set(CallAttributes.EVENT_LOOP, ctx.channel().eventLoop())
                .set(
                        GrpcAttributes.ATTR_SECURITY_LEVEL,
                        encrypted == null ? SecurityLevel.NONE : SecurityLevel.PRIVACY_AND_INTEGRITY);
        if (encrypted != null) {
            attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, encrypted.engine().getSession());
        }
        return attributes;
    }
}
