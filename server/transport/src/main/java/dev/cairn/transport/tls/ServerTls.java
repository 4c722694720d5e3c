package dev.cairn.transport.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.config.EtcdUrl;
import dev.cairn.crypto.AllowedNames;
import dev.cairn.crypto.CertificateVerifier;
import dev.cairn.crypto.HostNames;
import dev.cairn.crypto.ParsedCertificate;
import dev.cairn.crypto.ProcessTls;
import dev.cairn.crypto.RevokedSerials;
import dev.cairn.crypto.tls.Certificates;
import dev.cairn.crypto.tls.ReloadedFiles;
import dev.cairn.crypto.tls.TlsException;
import dev.cairn.crypto.tls.TlsIdentity;
import dev.cairn.crypto.tls.TlsPath;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the TLS engine of each new connection from the current files: certificate, key, authorities and revocations
 * may all be replaced while the server runs. If the files cannot be used, for instance because only one file of a pair
 * has been replaced yet, the last good ones stay in use. The revocation list is loaded on its own, so that no
 * other file delays it. Thread-safe.
 *
 * <p>An engine does not verify a resumed session, so every handshake must be followed by {@link #refusal}. A client
 * that has renewed its certificate may still offer a session of the old one. To give it a full handshake instead of a
 * refusal, all sessions are dropped when the files change, and when the certificate of one of them expires.
 */
public final class ServerTls {
    private static final Logger LOG = LoggerFactory.getLogger(ServerTls.class);

    /** The context for one state of certificate, key and authorities. Thread-safe. */
    private static final class Loaded {
        private final TlsIdentity identity;
        private final String[] cipherSuites;

        /** Null if clients need no certificates. */
        @GuardedBy("this")
        private @Nullable CertificateVerifier verifier;

        @GuardedBy("this")
        private SSLContext context;

        /** The earliest expiry of the certificates in the sessions of the context. */
        @GuardedBy("this")
        private long endMillis = Long.MAX_VALUE;

        Loaded(TlsSettings settings, TlsIdentity identity, @Nullable CertificateVerifier verifier)
                throws GeneralSecurityException, TlsException {
            this.identity = identity;
            this.verifier = verifier;
            context = newContext(identity, verifier);
            cipherSuites = CipherSuites.enabled(
                    settings.cipherSuites(),
                    List.of(context.getDefaultSSLParameters().getCipherSuites()),
                    settings.protocols().contains("TLSv1.3"));
        }

        /** Returns the verifier for these revocations. If they are new, all sessions are dropped. */
        synchronized @Nullable CertificateVerifier verifier(RevokedSerials revoked) {
            CertificateVerifier next = verifier == null ? null : verifier.with(revoked);
            if (next != verifier) {
                verifier = next;
                dropSessionsAfter(0);
            }
            return next;
        }

        synchronized SSLContext context(RevokedSerials revoked) {
            CertificateVerifier current = verifier(revoked);
            if (System.currentTimeMillis() > endMillis) {
                try {
                    context = newContext(identity, current);
                } catch (GeneralSecurityException e) {
                    throw new IllegalStateException("cannot set up TLS again with the same files", e);
                }
                endMillis = Long.MAX_VALUE;
            }
            return context;
        }

        synchronized void dropSessionsAfter(long millis) {
            endMillis = Math.min(endMillis, millis);
        }

        private static SSLContext newContext(TlsIdentity identity, @Nullable CertificateVerifier verifier)
                throws GeneralSecurityException {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    new KeyManager[] {identity},
                    verifier == null ? new TrustManager[0] : new TrustManager[] {verifier},
                    null);
            return context;
        }
    }

    private final TlsSettings settings;
    private final List<EtcdUrl> advertised;
    private final ReloadedFiles<Loaded> loaded;
    private final ReloadedFiles<RevokedSerials> revocations;

    /** Null if clients need no certificates. */
    private final @Nullable RevocationWatch watch;

    /**
     * @param advertised the URLs against which others verify the certificate. One that it does not cover causes a
     *     warning, and never a refusal, because a proxy may end TLS, and clients may expect another name.
     * @throws TlsException what is wrong, and with which file
     */
    ServerTls(TlsSettings settings, List<EtcdUrl> advertised) throws TlsException {
        ProcessTls.beforeHandshakes();
        this.settings = settings;
        this.advertised = advertised;
        this.loaded = new ReloadedFiles<>(settings.files(), this::load);
        TlsPath crl = settings.crl();
        this.revocations = new ReloadedFiles<>(
                Stream.ofNullable(crl).toList(),
                files -> crl == null || !settings.clientCertificates()
                        ? RevokedSerials.none()
                        : Certificates.revocations(files.get(crl)));
        this.watch = settings.clientCertificates() ? new RevocationWatch(revocations, settings.bundle()) : null;
    }

    /**
     * Closes an accepted connection once its certificate is revoked or its CA is removed. Called on its event loop.
     *
     * @param blocking looks at the files
     */
    public void closeWhenRevoked(Channel channel, Executor blocking) {
        if (watch != null) {
            watch.add(channel, blocking);
        }
    }

    /** Returns a context for outgoing connections that are closed likewise, by their server's certificate. */
    SslContext closingWhenRevoked(SslContext dialling) {
        return watch == null ? dialling : watch.watching(dialling);
    }

    /** The current revocation list; may read its file. */
    RevokedSerials revocations() {
        return revocations.current();
    }

    /**
     * Returns an engine for one connection; may read files.
     *
     * @param protocols the ALPN names of the listener's protocols, the preferred one first
     */
    public SSLEngine engine(List<String> protocols) {
        Loaded current = loaded.current();
        SSLEngine engine = current.context(revocations.current()).createSSLEngine();
        engine.setUseClientMode(false);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setProtocols(settings.protocols().toArray(String[]::new));
        parameters.setCipherSuites(current.cipherSuites);
        parameters.setNeedClientAuth(settings.clientCertificates());
        engine.setSSLParameters(parameters);
        engine.setHandshakeApplicationProtocolSelector((ignored, offered) -> choose(protocols, offered));
        return engine;
    }

    /** Whether clients must present certificates. */
    public boolean requiresCertificates() {
        return settings.clientCertificates();
    }

    /**
     * Checks the client's certificates after a handshake, by the current time and files; may read files.
     *
     * @return why the client is refused; null if it is accepted
     */
    public @Nullable String refusal(SSLSession session) {
        Loaded current = loaded.current();
        CertificateVerifier verifier = current.verifier(revocations.current());
        if (verifier == null) {
            return null;
        }
        try {
            Certificate[] sent = session.getPeerCertificates();
            X509Certificate[] chain = Arrays.copyOf(sent, sent.length, X509Certificate[].class);
            for (X509Certificate certificate : verifier.checkClient(chain)) {
                current.dropSessionsAfter(certificate.getNotAfter().getTime());
            }
            return null;
        } catch (SSLPeerUnverifiedException | CertificateException e) {
            current.dropSessionsAfter(0);
            return String.valueOf(e.getMessage());
        }
    }

    /**
     * Returns the first protocol that both sides support; an empty string, for no protocol, if the client offers only
     * HTTP/1.1; null to reject the connection.
     */
    private static @Nullable String choose(List<String> spoken, List<String> offered) {
        for (String protocol : spoken) {
            if (offered.contains(protocol)) {
                return protocol;
            }
        }
        return offered.equals(List.of("http/1.1")) ? "" : null;
    }

    private Loaded load(ReloadedFiles.Contents files) throws TlsException {
        TlsIdentity identity = TlsIdentity.of(files.get(settings.certificate()), files.get(settings.key()));
        CertificateVerifier verifier = null;
        if (settings.clientCertificates()) {
            verifier = CertificateVerifier.ofClients(
                    Certificates.authorities(files.get(settings.bundle())),
                    new AllowedNames(settings.hostNames(), settings.commonNames()));
        }
        if (identity.certificate() instanceof ParsedCertificate certificate) {
            warnOfUncoveredUrls(certificate);
        }
        try {
            return new Loaded(settings, identity, verifier);
        } catch (GeneralSecurityException e) {
            throw new TlsException("failed to set up TLS: " + e.getMessage(), e);
        }
    }

    private void warnOfUncoveredUrls(ParsedCertificate certificate) {
        List<String> names = Stream.concat(certificate.hosts().stream(), certificate.addresses().stream())
                .toList();
        for (EtcdUrl url : advertised) {
            if (url.tls() && !url.unixSocket() && !isUnspecified(url) && !HostNames.match(certificate, url.host())) {
                LOG.atWarn()
                        .setMessage("certificate is not valid for an advertised URL; whoever verifies it against that"
                                + " URL cannot connect")
                        .addKeyValue("cert-file", settings.certificate().path())
                        .addKeyValue("valid-for", names)
                        .addKeyValue("advertised-url", url.text())
                        .log();
            }
        }
    }

    private static boolean isUnspecified(EtcdUrl url) {
        InetAddress address = HostNames.address(url.host());
        return address != null && address.isAnyLocalAddress();
    }
}
