package dev.cairn.transport.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.crypto.Revocations;
import dev.cairn.crypto.tls.ReloadedFiles;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.DelegatingSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the open connections whose certificates a revocation list comes to name. Nothing else is checked again: a
 * certificate that has expired, or whose CA has been replaced, usually has a successor, and its holder must not be
 * interrupted.
 *
 * <p>Thread-safe. It holds one entry for each open connection. While there are any, it looks at the file once a second,
 * with at most one task in the queue of an executor that may block.
 */
final class RevocationWatch {
    private static final Logger LOG = LoggerFactory.getLogger(RevocationWatch.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final ReloadedFiles<Revocations> file;
    private final Map<ChannelHandlerContext, X509Certificate[]> connections = new ConcurrentHashMap<>();
    private final AtomicBoolean queued = new AtomicBoolean();
    private final AtomicBoolean hasNewConnection = new AtomicBoolean();
    private final Object lock = new Object();

    @GuardedBy("lock")
    private @Nullable Future<?> timer;

    /** The list with which the connections were last compared. */
    private volatile Revocations applied;

    RevocationWatch(ReloadedFiles<Revocations> file) {
        this.file = file;
        this.applied = file.current();
    }

    /** Returns a context whose connections are watched from the end of their handshakes. */
    SslContext watching(SslContext dialling) {
        return new DelegatingSslContext(dialling) {
            @Override
            protected void initEngine(SSLEngine engine) {
                // The wrapped context has set the engine up.
            }

            @Override
            protected SslHandler newHandler(
                    ByteBufAllocator allocator, String host, int port, boolean startTls, Executor handshakes) {
                SslHandler handler = super.newHandler(allocator, host, port, startTls, handshakes);
                handler.handshakeFuture().addListener(done -> {
                    if (done.isSuccess()) {
                        add((Channel) done.getNow(), handshakes);
                    }
                });
                return handler;
            }
        };
    }

    /** Watches a connection until it closes. Called on its event loop, after its handshake. */
    void add(Channel channel, Executor blocking) {
        ChannelHandlerContext tls = channel.pipeline().context(SslHandler.class);
        if (tls == null) {
            // The connection has been closed already.
            return;
        }
        X509Certificate[] chain;
        try {
            Certificate[] sent =
                    ((SslHandler) tls.handler()).engine().getSession().getPeerCertificates();
            chain = Arrays.copyOf(sent, sent.length, X509Certificate[].class);
        } catch (SSLPeerUnverifiedException e) {
            tls.close();
            return;
        }
        synchronized (lock) {
            connections.put(tls, chain);
            if (timer == null || timer.isDone()) {
                long nanos = INTERVAL.toNanos();
                timer = channel.eventLoop()
                        .scheduleWithFixedDelay(() -> checkOn(blocking), nanos, nanos, TimeUnit.NANOSECONDS);
            }
        }
        channel.closeFuture().addListener(closed -> remove(tls));
        // The list may have changed since the handshake. Only the file can tell, so the next check does it.
        hasNewConnection.set(true);
    }

    private void remove(ChannelHandlerContext tls) {
        synchronized (lock) {
            connections.remove(tls);
            if (connections.isEmpty() && timer != null) {
                timer.cancel(false);
                timer = null;
            }
        }
    }

    private void checkOn(Executor blocking) {
        if (queued.compareAndSet(false, true)) {
            try {
                blocking.execute(this::check);
            } catch (RejectedExecutionException e) {
                // The timer tries again.
                queued.set(false);
            }
        }
    }

    private void check() {
        try {
            Revocations current = file.current();
            if (hasNewConnection.getAndSet(false) || current != applied) {
                applied = current;
                connections.forEach((tls, chain) -> closeIfRevoked(tls, chain, current));
            }
        } finally {
            queued.set(false);
        }
    }

    private static void closeIfRevoked(ChannelHandlerContext tls, X509Certificate[] chain, Revocations list) {
        try {
            list.check(chain);
        } catch (CertificateException e) {
            LOG.atWarn()
                    .setMessage("closed connection with a revoked certificate")
                    .addKeyValue(
                            "remote-addr",
                            String.valueOf(tls.channel().remoteAddress()).replaceFirst("^/", ""))
                    .addKeyValue("subject", chain[0].getSubjectX500Principal().getName())
                    .addKeyValue("error", e.getMessage())
                    .log();
            // Closed from below the TLS handler, so that no handler sends what it holds or waits for calls to end.
            tls.close();
        }
    }
}
