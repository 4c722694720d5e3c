package dev.cairn.transport.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.crypto.AllowedNames;
import dev.cairn.crypto.CertificateVerifier;
import dev.cairn.crypto.ProcessTls;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.DelegatingSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.grpc.netty.shaded.io.netty.handler.ssl.JdkSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * TLS for outgoing connections. Uses the current content of the files; if changed files cannot be used, the last good
 * ones stay in use. Thread-safe.
 */
final class DialTls {
    private final TlsSettings.@Nullable Named certificate;
    private final TlsSettings.@Nullable Named key;
    private final TlsSettings.@Nullable Named authorities;
    private final boolean verifies;
    private final AllowedNames allowed;
    private final boolean nameless;
    private final ReloadedFiles<SSLContext> context;
    private volatile @Nullable String expectedName;

    @GuardedBy("this")
    private @Nullable SSLContext lastContext;

    @GuardedBy("this")
    private @Nullable SslContext lastWrapped;

    /**
     * @param certificate presented to servers that request one; null for none
     * @param authorities null for those of the system
     * @param verifies whether the server's certificate is verified
     * @throws TlsException what is wrong, and with which file
     */
    DialTls(
            TlsSettings.@Nullable Named certificate,
            TlsSettings.@Nullable Named key,
            TlsSettings.@Nullable Named authorities,
            boolean verifies)
            throws TlsException {
        this(certificate, key, authorities, verifies, AllowedNames.ANY, false);
    }

    /**
     * As the other constructor.
     *
     * @param allowed the names of which the server's certificate must contain one
     * @param nameless whether to reject an own certificate with a common name, because members would treat it as a user
     */
    DialTls(
            TlsSettings.@Nullable Named certificate,
            TlsSettings.@Nullable Named key,
            TlsSettings.@Nullable Named authorities,
            boolean verifies,
            AllowedNames allowed,
            boolean nameless)
            throws TlsException {
        this.allowed = allowed;
        this.nameless = nameless;
        this.certificate = certificate;
        this.key = key;
        this.authorities = authorities;
        this.verifies = verifies;
        this.context = new ReloadedFiles<>(
                Stream.of(certificate, key, authorities)
                        .filter(Objects::nonNull)
                        .toList(),
                this::load);
    }

    /** From this call on, all servers must present certificates for this name, regardless of the dialled host. */
    void expectName(String name) {
        expectedName = name;
    }

    /** Returns the same context until the files change. May read files. */
    SSLContext context() {
        ProcessTls.beforeHandshakes();
        return context.current();
    }

    /**
     * Returns the context for HTTP/1.1 connections to a host by its name; the same one until the files change. May read
     * files.
     *
     * @param limits versions and suites, the same in each call; null for those of the runtime
     */
    synchronized SslContext forHttp(@Nullable DialLimits limits) {
        SSLContext newest = context();
        SslContext wrapped = lastWrapped;
        if (wrapped == null || newest != lastContext) {
            SslContext plain = new JdkSslContext(
                    newest,
                    true,
                    null,
                    IdentityCipherSuiteFilter.INSTANCE,
                    ApplicationProtocolConfig.DISABLED,
                    ClientAuth.NONE,
                    null,
                    false);
            wrapped = new DelegatingSslContext(plain) {
                @Override
                protected void initEngine(SSLEngine engine) {
                    SSLParameters parameters = limits == null ? engine.getSSLParameters() : limits.parameters();
                    parameters.setEndpointIdentificationAlgorithm("HTTPS");
                    engine.setSSLParameters(parameters);
                }
            };
            lastContext = newest;
            lastWrapped = wrapped;
        }
        return wrapped;
    }

    private SSLContext load(List<TlsFile> files) throws TlsException {
        KeyManager[] identity = {};
        if (certificate != null && key != null) {
            identity = new KeyManager[] {ServerIdentity.of(files.get(0), files.get(1))};
            if (nameless) {
                refuseNamed(files.get(0));
            }
        }
        try {
            SSLContext made = SSLContext.getInstance("TLS");
            made.init(identity, verifies ? trust(files) : new TrustManager[] {new TrustAllManager()}, null);
            // A resumed session is not verified, so sessions end as early as the JDK allows. etcd resumes none.
            made.getClientSessionContext().setSessionTimeout(1);
            return made;
        } catch (GeneralSecurityException e) {
            throw new TlsException("failed to set up TLS: " + e.getMessage(), e);
        }
    }

    private static void refuseNamed(TlsFile file) throws TlsException {
        String name = Certificates.in(file).get(0).commonName();
        if (!name.isEmpty()) {
            throw new TlsException("cert has non empty Common Name (" + name + "): " + file.path());
        }
    }

    private TrustManager[] trust(List<TlsFile> files) throws TlsException {
        TlsFile bundle = authorities == null ? null : files.get(files.size() - 1);
        return new TrustManager[] {
            CertificateVerifier.ofServers(Certificates.authorities(bundle), allowed, () -> expectedName)
        };
    }
}
