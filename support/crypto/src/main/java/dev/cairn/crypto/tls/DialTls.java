package dev.cairn.crypto.tls;

import dev.cairn.crypto.AllowedNames;
import dev.cairn.crypto.Authorities;
import dev.cairn.crypto.CertificateVerifier;
import dev.cairn.crypto.ProcessTls;
import dev.cairn.crypto.RevokedSerials;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * TLS for outgoing connections. Uses the current content of the files; if changed files cannot be used, the last good
 * ones stay in use. Thread-safe.
 */
public final class DialTls {
    /** By default, no certificate is presented, and the system's authorities are trusted. Confined to one thread. */
    public static final class Builder {
        private @Nullable TlsPath certificate;
        private @Nullable TlsPath key;
        private @Nullable TlsPath bundle;
        private @Nullable Authorities defaultAuthorities = Authorities.ofSystem();
        private boolean verifies = true;
        private AllowedNames allowed = AllowedNames.ANY;
        private Supplier<RevokedSerials> revocations = RevokedSerials::none;
        private boolean refusesCommonName;
        private Consumer<SSLEngine> httpLimits = engine -> {};

        private Builder() {}

        /** Sets what is presented to servers that request a certificate. Both are null for nothing. */
        public Builder identity(@Nullable TlsPath certificateFile, @Nullable TlsPath keyFile) {
            certificate = certificateFile;
            key = keyFile;
            return this;
        }

        /** Sets the CA bundle; null for none. */
        public Builder authorities(@Nullable TlsPath file) {
            bundle = file;
            return this;
        }

        /** Sets who is trusted without a CA bundle. Null leaves the whole verification to the JVM's trust manager. */
        public Builder defaultAuthorities(@Nullable Authorities trusted) {
            defaultAuthorities = trusted;
            return this;
        }

        /** Sets whether the server's certificate is verified at all. */
        public Builder verifies(boolean enabled) {
            verifies = enabled;
            return this;
        }

        /** Sets the names of which the server's certificate must contain one, besides the dialled host. */
        public Builder allowedNames(AllowedNames names) {
            allowed = names;
            return this;
        }

        /** Sets the revoked certificates, which are asked for during each handshake. */
        public Builder revocations(Supplier<RevokedSerials> current) {
            revocations = current;
            return this;
        }

        /**
         * Rejects an own certificate with a common name. On a connection that forwards the calls of several clients,
         * members would treat them all as the user of that name.
         */
        public Builder withoutCommonName() {
            refusesCommonName = true;
            return this;
        }

        /** Restricts the versions and cipher suites of each engine of {@link DialTls#forHttp}. */
        public Builder httpLimits(Consumer<SSLEngine> limits) {
            httpLimits = limits;
            return this;
        }

        /**
         * Reads the files.
         *
         * @throws TlsException what is wrong, and with which file
         */
        public DialTls build() throws TlsException {
            if ((certificate == null) != (key == null)) {
                throw new TlsException(
                        "KeyFile and CertFile must both be present[key: " + (key == null ? "" : key.path()) + ", cert: "
                                + (certificate == null ? "" : certificate.path()) + "]");
            }
            return new DialTls(this);
        }
    }

    private record Loaded(
            SSLContext context,
            @Nullable TlsIdentity identity,
            @Nullable TrustManager trust) {}

    private record Adapted(SSLContext context, SslContext forHttp) {}

    private final @Nullable TlsPath certificate;
    private final @Nullable TlsPath key;
    private final @Nullable TlsPath bundle;
    private final @Nullable Authorities defaultAuthorities;
    private final boolean verifies;
    private final AllowedNames allowed;
    private final Supplier<RevokedSerials> revocations;
    private final boolean refusesCommonName;
    private final Consumer<SSLEngine> httpLimits;
    private final ReloadedFiles<Loaded> loaded;

    private volatile @Nullable String expectedName;
    private volatile @Nullable Adapted adapted;

    private DialTls(Builder settings) throws TlsException {
        certificate = settings.certificate;
        key = settings.key;
        bundle = settings.bundle;
        defaultAuthorities = settings.defaultAuthorities;
        verifies = settings.verifies;
        allowed = settings.allowed;
        revocations = settings.revocations;
        refusesCommonName = settings.refusesCommonName;
        httpLimits = settings.httpLimits;
        loaded = new ReloadedFiles<>(
                Stream.of(certificate, key, bundle).filter(Objects::nonNull).toList(), this::load);
    }

    public static Builder builder() {
        return new Builder();
    }

    /** Presents no certificate, and trusts the system's authorities. Reads nothing before the first connection. */
    public static DialTls ofSystem() {
        try {
            return builder().build();
        } catch (TlsException e) {
            throw new IllegalStateException("TLS without files has failed to read one", e);
        }
    }

    /** From this call on, all servers must present certificates for this name, regardless of the dialled host. */
    public void expectName(String name) {
        expectedName = name;
    }

    /**
     * Returns the same context until the files change. May read files. The dialled host is checked only on connections
     * that have an endpoint identification algorithm, as those of {@code HttpsURLConnection} do.
     */
    public SSLContext context() {
        ProcessTls.beforeHandshakes();
        return loaded.current().context();
    }

    /**
     * Returns a context for gRPC channels. May read files. A channel keeps its context, and with it the present
     * authorities. As in etcd, each handshake presents the current certificate; gRPC runs that off its event loops.
     */
    public SslContext forRpc() {
        ProcessTls.beforeHandshakes();
        Loaded now = loaded.current();
        if (now.identity() == null) {
            return NettyTls.forRpc(now.context());
        }
        KeyManager identity = new RenewedIdentity(
                () -> Objects.requireNonNull(loaded.current().identity()));
        try {
            return NettyTls.forRpc(contextOf(identity, now.trust()));
        } catch (TlsException e) {
            throw new IllegalStateException("cannot set up TLS again with the same files", e);
        }
    }

    /** Returns the context for the next HTTP/1.1 connection. May read files. */
    public SslContext forHttp() {
        SSLContext current = context();
        Adapted known = adapted;
        if (known == null || known.context() != current) {
            known = new Adapted(current, NettyTls.forHttp(current, httpLimits));
            adapted = known;
        }
        return known.forHttp();
    }

    /** Like {@link #context}, but always reads the files, and the JVM's trust store if that is in use. */
    SSLContext newContext() {
        return loaded.recreate().context();
    }

    /** The own certificate of the latest context. Reads no file. */
    Optional<X509Certificate> ownCertificate() {
        return Optional.ofNullable(loaded.latest().identity()).map(TlsIdentity::certificate);
    }

    private Loaded load(ReloadedFiles.Contents files) throws TlsException {
        TlsIdentity identity = null;
        if (certificate != null && key != null) {
            identity = TlsIdentity.of(files.get(certificate), files.get(key));
            if (refusesCommonName) {
                refuseCommonName(files.get(certificate));
            }
        }
        TrustManager trust = trust(files);
        return new Loaded(contextOf(identity, trust), identity, trust);
    }

    private static SSLContext contextOf(@Nullable KeyManager identity, @Nullable TrustManager trust)
            throws TlsException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    identity == null ? new KeyManager[0] : new KeyManager[] {identity},
                    trust == null ? null : new TrustManager[] {trust},
                    null);
            // A resumed session is not verified, so sessions end as early as the JDK allows. etcd resumes none.
            context.getClientSessionContext().setSessionTimeout(1);
            return context;
        } catch (GeneralSecurityException e) {
            throw new TlsException("failed to set up TLS: " + e.getMessage(), e);
        }
    }

    private static void refuseCommonName(TlsFile file) throws TlsException {
        String name = Certificates.in(file).getFirst().commonName();
        if (!name.isEmpty()) {
            throw new TlsException("cert has non empty Common Name (" + name + "): " + file.path());
        }
    }

    /** Returns null for the JVM's trust manager. */
    private @Nullable TrustManager trust(ReloadedFiles.Contents files) throws TlsException {
        if (!verifies) {
            return new TrustAllManager();
        }
        Authorities trusted = bundle == null ? defaultAuthorities : Certificates.authorities(files.get(bundle));
        return trusted == null
                ? null
                : CertificateVerifier.ofServers(trusted, allowed, () -> expectedName)
                        .following(revocations);
    }
}
