package dev.cairn.transport.net;

import dev.cairn.crypto.PeerCertificate;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * The first handler of a TLS connection. It waits until the gate is open, the engine is created and the client has sent
 * its host name, then replaces itself with the TLS handler. The engine is created on a thread that may read files, and
 * the handshake is computed there too, so that many new connections do not delay the calls of existing ones. Confined
 * to the connection's event loop.
 *
 * <p>Meanwhile nothing is read, except bytes that arrive before reading is switched off.
 */
final class TlsHandshakeGate extends GatedDecoder {
    /** The same as etcd's: a connection whose handshake takes longer is closed. */
    private static final Duration HANDSHAKE_LIMIT = Duration.ofSeconds(10);

    private final TlsEngines engines;
    private final Executor handshakes;
    private final ChannelHandler next;
    private final TlsRejectionLog refusals;
    private final @Nullable ChannelHandler admission;

    /** The engine, until the client's host name is known. */
    private @Nullable SSLEngine usual;

    private long begunNanos;

    /** @param next handles the decrypted bytes */
    TlsHandshakeGate(ServingGate gate, TlsEngines engines, Executor handshakes, ChannelHandler next) {
        this(gate, engines, handshakes, next, new TlsRejectionLog("client"), null);
    }

    /**
     * @param admission a handler between TLS and {@code next} that blocks the connection until it is accepted; null for
     *     none
     */
    TlsHandshakeGate(
            ServingGate gate,
            TlsEngines engines,
            Executor handshakes,
            ChannelHandler next,
            TlsRejectionLog refusals,
            @Nullable ChannelHandler admission) {
        super(gate, HANDSHAKE_LIMIT);
        this.refusals = refusals;
        this.admission = admission;
        this.engines = engines;
        this.handshakes = handshakes;
        this.next = next;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        ctx.pipeline().addAfter(ctx.name(), null, next);
        if (admission != null) {
            ctx.pipeline().addAfter(ctx.name(), null, admission);
        }
        ctx.channel().config().setAutoRead(false);
        gate.whenOpen(() -> prepare(ctx, engines::usual, this::listen));
    }

    private void prepare(
            ChannelHandlerContext ctx, Supplier<SSLEngine> maker, BiConsumer<ChannelHandlerContext, SSLEngine> then) {
        try {
            handshakes.execute(() -> {
                SSLEngine engine = maker.get();
                ctx.executor().execute(() -> {
                    if (!ctx.isRemoved() && ctx.channel().isOpen()) {
                        then.accept(ctx, engine);
                    }
                });
            });
        } catch (RejectedExecutionException e) {
            // The queue for handshakes is full. The client will try again.
            ctx.close();
        }
    }

    private void listen(ChannelHandlerContext ctx, SSLEngine engine) {
        usual = engine;
        begunNanos = System.nanoTime();
        begin(ctx);
    }

    @Override
    void expire(ChannelHandlerContext ctx) {
        refusals.log(ctx.channel(), null, "handshake timed out after " + HANDSHAKE_LIMIT.toMillis() + "ms");
        ctx.close();
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        SSLEngine engine = usual;
        if (engine == null) {
            // The next handler may have switched reading on when the gate opened. Reading stays off until the engine is
            // ready.
            ctx.channel().config().setAutoRead(false);
            return;
        }
        switch (ServerName.inspect(in)) {
            case UNKNOWN -> {
                // Wait for more bytes.
            }
            case USUAL -> install(ctx, engine);
            case ODD -> {
                usual = null;
                ctx.channel().config().setAutoRead(false);
                prepare(ctx, engines::forOddName, this::install);
            }
        }
    }

    private void install(ChannelHandlerContext ctx, SSLEngine engine) {
        SslHandler tls = new SslHandler(engine, false, handshakes) {
            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) throws Exception {
                if (handshakeFuture().isSuccess()) {
                    super.exceptionCaught(context, cause);
                } else {
                    // The listener of the handshake logs the reason. The following handlers do not know the connection
                    // yet.
                    context.close();
                }
            }
        };
        long gone = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos);
        tls.setHandshakeTimeoutMillis(Math.max(1, HANDSHAKE_LIMIT.toMillis() - gone));
        tls.handshakeFuture().addListener(done -> {
            if (!done.isSuccess()) {
                rejected(ctx, engine, done.cause());
            }
        });
        // The TLS handler receives the unread bytes.
        ctx.pipeline().replace(this, null, tls);
        ctx.channel().config().setAutoRead(true);
    }

    private void rejected(ChannelHandlerContext ctx, SSLEngine engine, Throwable failure) {
        X509Certificate shown = PeerCertificate.of(engine.getSession());
        Throwable reason = failure;
        while (reason.getCause() != null && reason.getCause().getMessage() != null) {
            reason = reason.getCause();
        }
        String text = String.valueOf(reason.getMessage());
        if (failure instanceof java.nio.channels.ClosedChannelException) {
            refusals.logEnd(ctx.channel(), shown, text);
        } else {
            refusals.log(ctx.channel(), shown, text);
        }
    }
}
