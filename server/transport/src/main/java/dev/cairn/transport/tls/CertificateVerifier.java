package dev.cairn.transport.tls;

import java.net.Socket;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the certificates of the other end of a connection: they must lead to a trusted authority and, if names are
 * configured, contain one of them. A verifier accepts either clients or servers. Thread-safe.
 */
final class CertificateVerifier extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager authorities;
    private final Revocations revoked;
    private final AllowedNames allowed;
    private final Consumer<X509Certificate[]> onAccepted;

    /** Null in a verifier of clients. */
    private final @Nullable Supplier<@Nullable String> serverName;

    private CertificateVerifier(
            X509ExtendedTrustManager authorities,
            Revocations revoked,
            AllowedNames allowed,
            Consumer<X509Certificate[]> onAccepted,
            @Nullable Supplier<@Nullable String> serverName) {
        this.onAccepted = onAccepted;
        this.authorities = authorities;
        this.revoked = revoked;
        this.allowed = allowed;
        this.serverName = serverName;
    }

    /**
     * For listeners. The certificates must be issued for clients and not be revoked.
     *
     * @param onAccepted receives the chain of each accepted client
     */
    static CertificateVerifier ofClients(
            X509ExtendedTrustManager authorities,
            Revocations revoked,
            AllowedNames allowed,
            Consumer<X509Certificate[]> onAccepted) {
        return new CertificateVerifier(authorities, revoked, allowed, onAccepted, null);
    }

    /**
     * For outgoing connections. The certificate must be issued for the expected name, or else for the dialled host.
     *
     * @param expectedName called for each connection; returns null to check the dialled host
     */
    static CertificateVerifier ofServers(
            X509ExtendedTrustManager authorities, AllowedNames allowed, Supplier<@Nullable String> expectedName) {
        return new CertificateVerifier(authorities, Revocations.none(), allowed, chain -> {}, expectedName);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        String host = isIdentified(engine.getSSLParameters()) ? engine.getPeerHost() : null;
        checkServer(chain, authType, host, () -> authorities.checkServerTrusted(chain, authType, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        String host = socket instanceof SSLSocket secured && isIdentified(secured.getSSLParameters())
                ? secured.getHandshakeSession().getPeerHost()
                : null;
        checkServer(chain, authType, host, () -> authorities.checkServerTrusted(chain, authType, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        checkServer(chain, authType, null, () -> authorities.checkServerTrusted(chain, authType));
    }

    /** Whether the connection requires a certificate for the dialled host. */
    private static boolean isIdentified(SSLParameters parameters) {
        String algorithm = parameters.getEndpointIdentificationAlgorithm();
        return algorithm != null && !algorithm.isEmpty();
    }

    /** The check of a chain by the authorities. Those of the runtime also take the connection into account. */
    @FunctionalInterface
    private interface ChainCheck {
        void run() throws CertificateException;
    }

    /** @param host the dialled host; null to accept any */
    private void checkServer(X509Certificate[] chain, String authType, @Nullable String host, ChainCheck forDialledHost)
            throws CertificateException {
        if (serverName == null) {
            throw new CertificateException("only client certificates can be verified");
        }
        String name = serverName.get();
        if (name == null) {
            forDialledHost.run();
        } else {
            // Called without the connection, so that the dialled host is not checked.
            authorities.checkServerTrusted(chain, authType);
        }
        String wanted = name == null ? host : name;
        if (wanted != null) {
            HostNames.check(chain[0], wanted);
        }
        allowed.check(chain[0]);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkClient(chain, () -> authorities.checkClientTrusted(chain, authType, engine));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkClient(chain, () -> authorities.checkClientTrusted(chain, authType, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        checkClient(chain, () -> authorities.checkClientTrusted(chain, authType));
    }

    private void checkClient(X509Certificate[] chain, ChainCheck byAuthorities) throws CertificateException {
        if (serverName != null) {
            throw new CertificateException("only server certificates can be verified");
        }
        byAuthorities.run();
        for (X509Certificate certificate : chain) {
            if (revoked.contains(certificate)) {
                throw new CertificateException(
                        "certificate serial " + certificate.getSerialNumber().toString(16) + " revoked",
                        new CertPathValidatorException(
                                "revoked", null, null, -1, CertPathValidatorException.BasicReason.REVOKED));
            }
        }
        allowed.check(chain[0]);
        onAccepted.accept(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.getAcceptedIssuers();
    }
}
