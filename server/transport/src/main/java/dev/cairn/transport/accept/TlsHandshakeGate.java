package dev.cairn.transport.accept;

import dev.cairn.crypto.PeerCertificate;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.tls.CertificateAddress;
import dev.cairn.transport.tls.ServerName;
import dev.cairn.transport.tls.ServerTls;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.NotSslRecordException;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.nio.channels.ClosedChannelException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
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
public final class TlsHandshakeGate extends GatedDecoder {
    /**
     * The same as etcd's: a connection whose handshake takes longer is closed. The time that a handshake waits for this
     * member's computation does not count, so that a crowd of new connections is served late instead of not at all.
     */
    private static final Duration HANDSHAKE_LIMIT = Duration.ofSeconds(10);

    /**
     * The TLS of one listener. Immutable.
     *
     * @param protocols the ALPN names of the listener's protocols, the preferred one first
     * @param addresses checks certificates against the client's address; null for no check
     */
    public record Listener(
            ServerTls tls,
            List<String> protocols,
            @Nullable CertificateAddress addresses,
            EventLoops loops,
            TlsRejectionLog refusals) {}

    private final Listener listener;
    private final Executor handshakes;
    private final TlsRejectionLog refusals;
    private final ChannelHandler next;
    private @Nullable SSLEngine prepared;
    private long begunNanos;
    private boolean expired;

    /** The time that finished tasks of the handshake took, with their time in the queue. */
    private final AtomicLong computingNanos = new AtomicLong();

    private final AtomicInteger tasksInProgress = new AtomicInteger();

    /** @param next handles the decrypted bytes */
    public TlsHandshakeGate(ServingGate gate, Listener listener, ChannelHandler next) {
        super(gate, HANDSHAKE_LIMIT);
        this.listener = listener;
        this.handshakes = listener.loops().handshakes();
        this.refusals = listener.refusals();
        this.next = next;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        ctx.pipeline().addAfter(ctx.name(), null, next);
        if (listener.tls().requiresCertificates()) {
            ctx.pipeline()
                    .addAfter(
                            ctx.name(),
                            null,
                            new CertificateGate(listener.tls(), listener.addresses(), listener.loops(), refusals));
        }
        ctx.channel().config().setAutoRead(false);
        gate.whenOpen(() -> prepare(ctx));
    }

    private void prepare(ChannelHandlerContext ctx) {
        try {
            handshakes.execute(() -> {
                SSLEngine engine = listener.tls().engine(listener.protocols());
                ctx.executor().execute(() -> {
                    prepared = engine;
                    begunNanos = System.nanoTime();
                    begin(ctx);
                });
            });
        } catch (RejectedExecutionException e) {
            // The queue for handshakes is full. The client will try again.
            ctx.close();
        }
    }

    @Override
    void expire(ChannelHandlerContext ctx) {
        expired = true;
        refusals.log(ctx.channel(), null, "handshake timed out after " + HANDSHAKE_LIMIT.toMillis() + "ms");
        ctx.channel().close();
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        SSLEngine engine = prepared;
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
            case USUAL -> install(ctx, engine, task -> compute(task));
            case ODD ->
                install(
                        ctx,
                        engine,
                        task -> compute(() -> {
                            ServerName.hideOdd(engine);
                            task.run();
                        }));
        }
    }

    private void compute(Runnable task) {
        long queuedNanos = System.nanoTime();
        tasksInProgress.incrementAndGet();
        handshakes.execute(() -> {
            try {
                task.run();
            } finally {
                computingNanos.addAndGet(System.nanoTime() - queuedNanos);
                tasksInProgress.decrementAndGet();
            }
        });
    }

    /** Closes the connection if the client has used up its time, or else checks again when it may have. */
    private void enforceLimit(ChannelHandlerContext ctx, SslHandler tls) {
        long limit = HANDSHAKE_LIMIT.toNanos();
        long left = tasksInProgress.get() > 0 ? limit : limit + computingNanos.get() - (System.nanoTime() - begunNanos);
        if (left <= 0) {
            expire(ctx);
            return;
        }
        Future<?> check = ctx.executor().schedule(() -> enforceLimit(ctx, tls), left, TimeUnit.NANOSECONDS);
        tls.handshakeFuture().addListener(done -> check.cancel(false));
    }

    /** @param tasks runs the delegated tasks of the engine */
    private void install(ChannelHandlerContext ctx, SSLEngine engine, Executor tasks) {
        SslHandler tls = new GatheringSslHandler(engine, tasks) {
            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) throws Exception {
                OutOfMemory.check(cause);
                if (handshakeFuture().isSuccess()) {
                    super.exceptionCaught(context, cause);
                } else {
                    // The listener of the handshake logs the reason. The following handlers do not know the connection
                    // yet.
                    context.close();
                }
            }
        };
        tls.setHandshakeTimeoutMillis(0);
        enforceLimit(ctx, tls);
        tls.handshakeFuture().addListener(done -> {
            if (done.isSuccess()) {
                forbidRenegotiation(engine);
            } else if (!expired) {
                rejected(ctx, engine, done.cause());
            }
        });
        ctx.pipeline().addFirst(new EarlyInputEnd());
        // The TLS handler receives the unread bytes.
        ctx.pipeline().replace(this, null, tls);
        ctx.channel().config().setAutoRead(true);
    }

    /**
     * A second handshake would escape the time limit and the check of the certificate; etcd refuses it too. The
     * runtime's switch for that applies to the whole JVM, but one engine without cipher suites has the same effect. TLS
     * 1.3 has no renegotiation.
     */
    private static void forbidRenegotiation(SSLEngine engine) {
        if (engine.getSession().getProtocol().equals("TLSv1.2")) {
            engine.setEnabledCipherSuites(new String[0]);
        }
    }

    private void rejected(ChannelHandlerContext ctx, SSLEngine engine, Throwable failure) {
        X509Certificate shown = PeerCertificate.of(engine.getSession());
        Throwable reason = failure;
        while (reason.getCause() != null && reason.getCause().getMessage() != null) {
            reason = reason.getCause();
        }
        // Netty's text has the received bytes, which may be a request with a password. This one is etcd's.
        String text = reason instanceof NotSslRecordException
                ? "tls: first record does not look like a TLS handshake"
                : String.valueOf(reason.getMessage());
        // A Java client that gives up, such as a peer after its dial timeout, sends this alert before it closes.
        // OpenShift's proxy keeps offering only HTTP/2 to the metrics port, and needs nothing but HTTP/1.1 from it.
        if (failure instanceof ClosedChannelException
                || text.contains("user_canceled")
                || text.contains("No matching application layer protocol")) {
            refusals.logEnd(ctx.channel(), shown, text);
        } else {
            refusals.log(ctx.channel(), shown, text);
        }
    }
}
