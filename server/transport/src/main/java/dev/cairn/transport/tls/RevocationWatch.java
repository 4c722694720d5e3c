package dev.cairn.transport.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.crypto.Authorities;
import dev.cairn.crypto.PemBlock;
import dev.cairn.crypto.RevokedSerials;
import dev.cairn.crypto.tls.Certificates;
import dev.cairn.crypto.tls.ReloadedFiles;
import dev.cairn.crypto.tls.TlsException;
import dev.cairn.crypto.tls.TlsFile;
import dev.cairn.crypto.tls.TlsPath;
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
import java.util.List;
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
 * Closes the open connections whose certificates a revocation list comes to name, or whose CA has been removed from the
 * bundle. Expiry is not checked again: an expired certificate usually has a successor, and its holder must not be
 * interrupted.
 *
 * <p>A bundle that is being written in place lacks some of its CAs. So a bundle counts only if it does not end within a
 * certificate, and has stayed the same for {@link #SETTLING_CHECKS} further checks.
 *
 * <p>Thread-safe. It holds one entry for each open connection. While there are any, it looks at the files once a
 * second, with at most one task in the queue of an executor that may block.
 */
final class RevocationWatch {
    private static final Logger LOG = LoggerFactory.getLogger(RevocationWatch.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final int SETTLING_CHECKS = 3;

    /** One content of the CA file. Its count is confined to the check. */
    private static final class Bundle {
        final Authorities authorities;
        final boolean cutOff;
        int checks;

        Bundle(TlsFile file) throws TlsException {
            authorities = Certificates.authorities(file);
            cutOff = PemBlock.isCutOff(file.content());
        }
    }

    /** An open connection, and the files with which it was last compared. Those are confined to the check. */
    private static final class Watched {
        final ChannelHandlerContext tls;
        final X509Certificate[] chain;
        final boolean dialled;
        RevokedSerials list = RevokedSerials.none();
        Bundle bundle;

        Watched(ChannelHandlerContext tls, X509Certificate[] chain, boolean dialled, Bundle bundle) {
            this.tls = tls;
            this.chain = chain;
            this.dialled = dialled;
            this.bundle = bundle;
        }
    }

    private final ReloadedFiles<RevokedSerials> lists;

    /** Loaded on its own, so that an unusable key does not delay the removal of a CA. */
    private final ReloadedFiles<Bundle> bundles;

    /** While the file has this first content, all handshakes have used it, and no signature is verified again. */
    private final Bundle first;

    private final Map<ChannelHandlerContext, Watched> connections = new ConcurrentHashMap<>();
    private final AtomicBoolean queued = new AtomicBoolean();
    private final Object lock = new Object();

    @GuardedBy("lock")
    private @Nullable Future<?> timer;

    RevocationWatch(ReloadedFiles<RevokedSerials> lists, TlsPath bundle) throws TlsException {
        this.lists = lists;
        bundles = new ReloadedFiles<>(List.of(bundle), files -> new Bundle(files.get(bundle)));
        first = bundles.current();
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
        SSLEngine engine = ((SslHandler) tls.handler()).engine();
        X509Certificate[] chain;
        try {
            Certificate[] sent = engine.getSession().getPeerCertificates();
            chain = Arrays.copyOf(sent, sent.length, X509Certificate[].class);
        } catch (SSLPeerUnverifiedException e) {
            tls.close();
            return;
        }
        synchronized (lock) {
            connections.put(tls, new Watched(tls, chain, engine.getUseClientMode(), first));
            if (timer == null || timer.isDone()) {
                long nanos = INTERVAL.toNanos();
                timer = channel.eventLoop()
                        .scheduleWithFixedDelay(() -> checkOn(blocking), nanos, nanos, TimeUnit.NANOSECONDS);
            }
        }
        channel.closeFuture().addListener(closed -> remove(tls));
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
            // Taken before the files are read, so that no connection is judged by older files than its handshake.
            List<Watched> open = List.copyOf(connections.values());
            RevokedSerials list = lists.current();
            Bundle bundle = bundles.current();
            boolean settled = !bundle.cutOff && bundle.checks == SETTLING_CHECKS;
            bundle.checks = Math.min(bundle.checks + 1, SETTLING_CHECKS);
            for (Watched connection : open) {
                closeIfRevoked(connection, list);
                if (settled) {
                    closeIfUntrusted(connection, bundle);
                }
            }
        } finally {
            queued.set(false);
        }
    }

    private static void closeIfRevoked(Watched connection, RevokedSerials list) {
        if (connection.list != list) {
            connection.list = list;
            try {
                list.check(connection.chain);
            } catch (CertificateException e) {
                close(connection, "closed connection with a revoked certificate", String.valueOf(e.getMessage()));
            }
        }
    }

    private static void closeIfUntrusted(Watched connection, Bundle bundle) {
        if (connection.bundle != bundle) {
            connection.bundle = bundle;
            if (!bundle.authorities.trustsAtAnyTime(connection.chain, connection.dialled)) {
                String issuer = connection.chain[0].getIssuerX500Principal().getName();
                close(connection, "closed connection whose CA is no longer trusted", "no trusted path for " + issuer);
            }
        }
    }

    private static void close(Watched connection, String message, String error) {
        LOG.atWarn()
                .setMessage(message)
                .addKeyValue(
                        "remote-addr",
                        String.valueOf(connection.tls.channel().remoteAddress()).replaceFirst("^/", ""))
                .addKeyValue(
                        "subject", connection.chain[0].getSubjectX500Principal().getName())
                .addKeyValue("error", error)
                .log();
        // Closed from below the TLS handler, so that no handler sends what it holds or waits for calls to end.
        connection.tls.close();
    }
}
