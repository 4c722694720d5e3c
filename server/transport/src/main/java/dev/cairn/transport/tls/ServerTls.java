package dev.cairn.transport.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.grpc.netty.shaded.io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Creates the TLS engine of each new connection from the current files: certificate, key, authorities and revocations
 * may all be replaced while the server runs. If the files cannot be used, for instance because only one file of a pair
 * has been replaced yet, the last good ones stay in use. Thread-safe.
 *
 * <p>After any change, earlier sessions cannot be resumed, because they belong to the previous context. So a revoked
 * client must present its certificate again. The context is also replaced when a certificate that it has accepted
 * expires, because a resumed session is not verified.
 */
public final class ServerTls {
    /** The context for one state of the files. Thread-safe. */
    private final class Loaded {
        private final ServerIdentity identity;
        private final @Nullable X509ExtendedTrustManager authorities;
        private final Revocations revoked;
        private Sessions sessions;

        /** @param authorities null if clients need no certificates */
        Loaded(ServerIdentity identity, @Nullable X509ExtendedTrustManager authorities, Revocations revoked)
                throws GeneralSecurityException, TlsException {
            this.identity = identity;
            this.authorities = authorities;
            this.revoked = revoked;
            sessions = newSessions(identity, authorities, revoked);
        }

        synchronized Sessions sessions() {
            if (System.currentTimeMillis() > sessions.endMillis().get()) {
                try {
                    sessions = newSessions(identity, authorities, revoked);
                } catch (GeneralSecurityException | TlsException e) {
                    throw new IllegalStateException("cannot set up TLS again with the same files", e);
                }
            }
            return sessions;
        }
    }

    /**
     * Creates engines that can resume each other's sessions.
     *
     * @param forOddNames contexts by the ALPN protocols of a listener; created at first use
     * @param endMillis the earliest expiry of the certificates that these engines have accepted
     */
    private record Sessions(
            ServerIdentity identity,
            TrustManager[] trust,
            SSLContext context,
            String[] cipherSuites,
            Map<List<String>, SslContext> forOddNames,
            AtomicLong endMillis) {}

    private final TlsSettings settings;
    private final ReloadedFiles<Loaded> loaded;

    /** @throws TlsException what is wrong, and with which file */
    ServerTls(TlsSettings settings) throws TlsException {
        this.settings = settings;
        this.loaded = new ReloadedFiles<>(settings.files(), this::load);
    }

    /**
     * Returns an engine for one connection; may read files.
     *
     * @param protocols the ALPN names of the listener's protocols, the preferred one first
     */
    public SSLEngine engine(List<String> protocols) {
        Sessions current = loaded.current().sessions();
        SSLEngine engine = current.context().createSSLEngine();
        engine.setUseClientMode(false);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setProtocols(settings.protocols().toArray(String[]::new));
        parameters.setCipherSuites(current.cipherSuites());
        parameters.setNeedClientAuth(settings.clientCertificates());
        engine.setSSLParameters(parameters);
        engine.setHandshakeApplicationProtocolSelector((ignored, offered) -> choose(protocols, offered));
        return engine;
    }

    /**
     * Returns an engine for a client that sends a host name that Java's TLS implementation rejects, such as
     * {@code etcd_1}. BoringSSL does not check the name. On platforms without BoringSSL, the client is rejected.
     */
    public SSLEngine engineForRejectedName(List<String> protocols) {
        if (!OpenSsl.isAvailable()) {
            return engine(protocols);
        }
        Sessions current = loaded.current().sessions();
        return current.forOddNames()
                .computeIfAbsent(protocols, spoken -> withoutNames(current, spoken))
                .newEngine(ByteBufAllocator.DEFAULT);
    }

    private SslContext withoutNames(Sessions current, List<String> protocols) {
        SslContextBuilder builder = SslContextBuilder.forServer(current.identity())
                .sslProvider(SslProvider.OPENSSL)
                .protocols(settings.protocols())
                .ciphers(List.of(current.cipherSuites()), SupportedCipherSuiteFilter.INSTANCE)
                .clientAuth(settings.clientCertificates() ? ClientAuth.REQUIRE : ClientAuth.NONE)
                .applicationProtocolConfig(new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        protocols));
        for (TrustManager trust : current.trust()) {
            builder.trustManager(trust);
        }
        try {
            return builder.build();
        } catch (SSLException e) {
            throw new IllegalStateException(
                    "BoringSSL rejects settings that the Java runtime accepts: " + e.getMessage(), e);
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

    private static @Nullable TlsFile find(List<TlsFile> files, TlsSettings.@Nullable Named named) {
        return files.stream()
                .filter(file -> named != null && file.option().equals(named.option()))
                .findFirst()
                .orElse(null);
    }

    private Loaded load(List<TlsFile> files) throws TlsException {
        ServerIdentity identity = ServerIdentity.of(files.get(0), files.get(1));
        X509ExtendedTrustManager authorities = null;
        Revocations revoked = Revocations.none();
        if (settings.clientCertificates()) {
            TlsFile crl = find(files, settings.crl());
            authorities = Authorities.of(find(files, settings.trustedCa()));
            revoked = crl == null ? revoked : Revocations.in(crl);
        }
        try {
            return new Loaded(identity, authorities, revoked);
        } catch (GeneralSecurityException e) {
            throw new TlsException("failed to set up TLS: " + e.getMessage(), e);
        }
    }

    private Sessions newSessions(
            ServerIdentity identity, @Nullable X509ExtendedTrustManager authorities, Revocations revoked)
            throws GeneralSecurityException, TlsException {
        AtomicLong endMillis = new AtomicLong(Long.MAX_VALUE);
        TrustManager[] trust = {};
        if (authorities != null) {
            trust = new TrustManager[] {
                CertificateVerifier.ofClients(
                        authorities,
                        revoked,
                        new AllowedNames(settings.hostNames(), settings.commonNames()),
                        chain -> endMillis.accumulateAndGet(endMillis(chain), Math::min))
            };
        }
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {identity}, trust, null);
        String[] suites = CipherSuites.enabled(
                settings.cipherSuites(),
                List.of(context.getDefaultSSLParameters().getCipherSuites()),
                settings.protocols().contains("TLSv1.3"));
        return new Sessions(identity, trust, context, suites, new ConcurrentHashMap<>(), endMillis);
    }

    /** The first expiry in an accepted chain. An issuer's certificate that has expired already was not needed. */
    private static long endMillis(X509Certificate[] chain) {
        long now = System.currentTimeMillis();
        return Arrays.stream(chain)
                .mapToLong(certificate -> certificate.getNotAfter().getTime())
                .filter(end -> end >= now)
                .reduce(chain[0].getNotAfter().getTime(), Math::min);
    }
}
