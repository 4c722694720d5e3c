package dev.cairn.transport.net;

import dev.cairn.crypto.PeerCertificate;
import dev.cairn.transport.tls.CertificateAddress;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Blocks a TLS connection until the peer's certificate has been checked against the peer's address, then removes itself
 * from the pipeline. Host names in the certificate are resolved on threads that may block. Confined to the connection's
 * event loop.
 *
 * <p>Meanwhile nothing is read, except data that arrived with the end of the handshake.
 */
final class AddressGate extends ByteToMessageDecoder {
    private final CertificateAddress addresses;
    private final Executor lookups;
    private final TlsRejectionLog refusals;

    AddressGate(CertificateAddress addresses, Executor lookups, TlsRejectionLog refusals) {
        this.addresses = addresses;
        this.lookups = lookups;
        this.refusals = refusals;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
        super.userEventTriggered(ctx, event);
        if (event instanceof SslHandshakeCompletionEvent completed && completed.isSuccess()) {
            check(ctx);
        }
    }

    private void check(ChannelHandlerContext ctx) {
        SslHandler tls = ctx.pipeline().get(SslHandler.class);
        X509Certificate shown = PeerCertificate.of(tls.engine().getSession());
        if (shown == null || !(ctx.channel().remoteAddress() instanceof InetSocketAddress from)) {
            pass(ctx);
        } else if (CertificateAddress.isPlain(shown, from.getAddress())) {
            decide(ctx, shown, addresses.refusal(shown, from.getAddress()));
        } else {
            ctx.channel().config().setAutoRead(false);
            try {
                lookups.execute(() -> {
                    String refusal = addresses.refusal(shown, from.getAddress());
                    ctx.executor().execute(() -> decide(ctx, shown, refusal));
                });
            } catch (RejectedExecutionException e) {
                // The queue for name lookups is full. The peer will try again.
                ctx.close();
            }
        }
    }

    private void decide(ChannelHandlerContext ctx, X509Certificate shown, @Nullable String refusal) {
        if (ctx.isRemoved() || !ctx.channel().isOpen()) {
            return;
        }
        if (refusal == null) {
            pass(ctx);
        } else {
            refusals.log(ctx.channel(), shown, refusal);
            ctx.close();
        }
    }

    private void pass(ChannelHandlerContext ctx) {
        ctx.channel().config().setAutoRead(true);
        // Passes the buffered bytes to the following handlers.
        ctx.pipeline().remove(this);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        // Bytes are buffered until the certificate is accepted.
    }
}
