package dev.cairn.transport.accept;

import dev.cairn.crypto.PeerCertificate;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.tls.CertificateAddress;
import dev.cairn.transport.tls.ServerTls;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Blocks a TLS connection after its handshake until the client's certificate has been checked, then removes itself from
 * the pipeline. The engine checks nothing when it resumes a session, and its files may have been replaced since the
 * connection was accepted. On a peer port, the certificate must also match the peer's address. Confined to the
 * connection's event loop; the checks run on threads that may block.
 *
 * <p>Meanwhile nothing is read, except data that arrived with the end of the handshake.
 */
final class CertificateGate extends ByteToMessageDecoder {
    private final ServerTls tls;
    private final @Nullable CertificateAddress addresses;
    private final EventLoops loops;
    private final TlsRejectionLog refusals;

    /** @param addresses null to accept certificates from any address */
    CertificateGate(ServerTls tls, @Nullable CertificateAddress addresses, EventLoops loops, TlsRejectionLog refusals) {
        this.tls = tls;
        this.addresses = addresses;
        this.loops = loops;
        this.refusals = refusals;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
        super.userEventTriggered(ctx, event);
        if (event instanceof SslHandshakeCompletionEvent completed && completed.isSuccess()) {
            SSLSession session = ctx.pipeline().get(SslHandler.class).engine().getSession();
            ctx.channel().config().setAutoRead(false);
            run(ctx, loops.handshakes(), () -> check(ctx, session));
        }
    }

    private void check(ChannelHandlerContext ctx, SSLSession session) {
        X509Certificate shown = PeerCertificate.of(session);
        String refusal = tls.refusal(session);
        CertificateAddress known = addresses;
        if (refusal != null
                || known == null
                || shown == null
                || !(ctx.channel().remoteAddress() instanceof InetSocketAddress from)) {
            decide(ctx, shown, refusal);
        } else {
            CompletableFuture<Optional<String>> verdict = known.refusal(shown, from.getAddress());
            ctx.channel().closeFuture().addListener(closed -> verdict.cancel(false));
            verdict.thenAccept(mismatch -> decide(ctx, shown, mismatch.orElse(null)));
        }
    }

    /** Closes the connection if the check fails or its queue is full. The client will try again. */
    private static void run(ChannelHandlerContext ctx, Executor threads, Runnable check) {
        try {
            threads.execute(() -> {
                try {
                    check.run();
                } catch (RuntimeException e) {
                    ctx.close();
                    throw e;
                }
            });
        } catch (RejectedExecutionException e) {
            ctx.close();
        }
    }

    private void decide(ChannelHandlerContext ctx, @Nullable X509Certificate shown, @Nullable String refusal) {
        ctx.executor().execute(() -> {
            if (ctx.isRemoved() || !ctx.channel().isOpen()) {
                return;
            }
            if (refusal == null) {
                tls.closeWhenRevoked(ctx.channel(), loops.handshakes());
                ctx.channel().config().setAutoRead(true);
                // Passes the buffered bytes to the following handlers.
                ctx.pipeline().remove(this);
            } else {
                refusals.log(ctx.channel(), shown, refusal);
                ctx.close();
            }
        });
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        // Bytes are buffered until the certificate is accepted.
    }

    /** The superclass would read on, because nothing has been decoded. */
    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        ctx.fireChannelReadComplete();
    }
}
