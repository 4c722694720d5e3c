package dev.cairn.crypto;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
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
public final class CertificateVerifier extends X509ExtendedTrustManager {
    private final Authorities authorities;
    private final Supplier<RevokedSerials> revoked;
    private final AllowedNames allowed;

    /** Null in a verifier of clients. */
    private final @Nullable Supplier<@Nullable String> serverName;

    private CertificateVerifier(
            Authorities authorities,
            Supplier<RevokedSerials> revoked,
            AllowedNames allowed,
            @Nullable Supplier<@Nullable String> serverName) {
        this.authorities = authorities;
        this.revoked = revoked;
        this.allowed = allowed;
        this.serverName = serverName;
    }

    /** For listeners. The certificates must be issued for clients. None is revoked yet; see {@link #with}. */
    public static CertificateVerifier ofClients(Authorities authorities, AllowedNames allowed) {
        return new CertificateVerifier(authorities, RevokedSerials::none, allowed, null);
    }

    /**
     * For outgoing connections. The certificate must be issued for the expected name, or else for the dialled host.
     *
     * @param expectedName called for each connection; returns null to check the dialled host
     */
    public static CertificateVerifier ofServers(
            Authorities authorities, AllowedNames allowed, Supplier<@Nullable String> expectedName) {
        return new CertificateVerifier(authorities, RevokedSerials::none, allowed, expectedName);
    }

    /** Returns a verifier with these revocations; this one if it has them already. */
    public CertificateVerifier with(RevokedSerials current) {
        return current == revoked.get() ? this : following(() -> current);
    }

    /** Returns a verifier that asks for the revocations at each check. */
    public CertificateVerifier following(Supplier<RevokedSerials> current) {
        return new CertificateVerifier(authorities, current, allowed, serverName);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        String host = isIdentified(engine.getSSLParameters()) ? engine.getPeerHost() : null;
        checkServer(chain, host);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        String host = socket instanceof SSLSocket secured && isIdentified(secured.getSSLParameters())
                ? secured.getHandshakeSession().getPeerHost()
                : null;
        checkServer(chain, host);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        checkServer(chain, null);
    }

    /** Whether the connection requires a certificate for the dialled host. */
    private static boolean isIdentified(SSLParameters parameters) {
        String algorithm = parameters.getEndpointIdentificationAlgorithm();
        return algorithm != null && !algorithm.isEmpty();
    }

    /** @param host the dialled host; null to accept any */
    private void checkServer(X509Certificate[] chain, @Nullable String host) throws CertificateException {
        if (serverName == null) {
            throw new CertificateException("only client certificates can be verified");
        }
        ParsedCertificate own = authorities.checkServer(chain).getFirst();
        revoked.get().check(chain);
        String name = serverName.get();
        String wanted = name == null ? host : name;
        if (wanted != null) {
            HostNames.check(own, wanted);
        }
        allowed.check(own);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkClient(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkClient(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        checkClient(chain);
    }

    /** Returns the path from the client's certificate to its authority. */
    public List<ParsedCertificate> checkClient(X509Certificate[] chain) throws CertificateException {
        if (serverName != null) {
            throw new CertificateException("only server certificates can be verified");
        }
        List<ParsedCertificate> path = authorities.checkClient(chain);
        revoked.get().check(chain);
        allowed.check(path.getFirst());
        return path;
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.certificates();
    }
}
