package dev.cairn.transport.tls;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.tls.TlsException;
import dev.cairn.crypto.tls.TlsFile;
import dev.cairn.crypto.tls.TlsIdentity;
import dev.cairn.crypto.tls.TlsPath;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Evaluates the TLS options of the client listeners, with etcd's checks in etcd's order. Stateless. */
public final class ClientTls {
    private static final Logger LOG = LoggerFactory.getLogger(ClientTls.class);

    private ClientTls() {}

    /**
     * Returns the TLS of all client listeners. Creates the certificate for {@code --auto-tls} if it does not exist.
     *
     * @return null if no certificate is configured and automatic TLS is off, or if no listener uses TLS
     * @throws TlsException when the options contradict each other or a file cannot be used
     */
    public static @Nullable ServerTls of(ServerConfig config) throws TlsException {
        CipherSuites.check(config.cipherSuites());
        TlsPath certificate = TlsPath.of("cert-file", config.certFile());
        TlsPath key = TlsPath.of("key-file", config.keyFile());
        boolean given = certificate != null || key != null;
        boolean automatic = config.autoTls() && !given;
        if (config.autoTls() && given) {
            LOG.warn("ignoring client auto TLS since certs given");
        }
        checkUrls(config, given || automatic);
        if (automatic) {
            // As in etcd, the options for authorities and names of client certificates do not apply here.
            SelfSignedCertificate generated = selfSigned(config);
            generated.makeIfMissing(hosts(config), config.selfSignedCertValidityYears());
            if (!anyTls(config)) {
                return null;
            }
            return open(
                    new TlsSettings(
                            TlsPath.of("auto-tls", generated.certificateFile()),
                            TlsPath.of("auto-tls", generated.keyFile()),
                            null,
                            null,
                            false,
                            List.of(),
                            List.of(),
                            config.cipherSuites(),
                            protocols(config)),
                    List.of());
        }
        if (!given || !anyTls(config)) {
            return null;
        }
        if (certificate == null || key == null) {
            throw new TlsException("KeyFile and CertFile must both be present[key: " + config.keyFile() + ", cert: "
                    + config.certFile() + "]");
        }
        checkOwnClientCertificate(config);
        PeerTls.checkExclusive(config.clientCertAllowedCns(), config.clientCertAllowedHostnames());
        TlsPath trusted = TlsPath.of("trusted-ca-file", config.trustedCaFile());
        return open(
                new TlsSettings(
                        certificate,
                        key,
                        trusted,
                        TlsPath.of("client-crl-file", config.clientCrlFile()),
                        config.clientCertAuth() || trusted != null,
                        config.clientCertAllowedHostnames(),
                        config.clientCertAllowedCns(),
                        config.cipherSuites(),
                        protocols(config)),
                servesClientsWithTls(config) ? config.advertiseClientUrls() : List.of());
    }

    /** The certificate of {@code --auto-tls}. */
    public static SelfSignedCertificate selfSigned(ServerConfig config) {
        return new SelfSignedCertificate(config.dataDir().resolve("fixtures/client"));
    }

    /**
     * Creates the certificate of {@code --auto-tls}, if one is needed, with a P-256 key. grpc-java's BoringSSL refuses
     * the P-521 keys that etcd and {@link #of} create.
     */
    public static void prepareForJavaClients(ServerConfig config) throws TlsException {
        if (config.autoTls() && config.certFile().isEmpty()) {
            selfSigned(config).makeIfMissing(hosts(config), config.selfSignedCertValidityYears(), "secp256r1");
        }
    }

    private static ServerTls open(TlsSettings settings, List<EtcdUrl> advertised) throws TlsException {
        ServerTls tls = new ServerTls(settings, advertised);
        LOG.atInfo()
                .setMessage("starting with client TLS")
                .addKeyValue("cert-file", settings.certificate().path())
                .addKeyValue("trusted-ca-file", path(settings.trustedCa()))
                .addKeyValue("crl-file", path(settings.crl()))
                .addKeyValue("client-cert-auth", settings.clientCertificates())
                .log();
        return tls;
    }

    private static String path(@Nullable TlsPath named) {
        return named == null ? "" : named.path().toString();
    }

    private static void checkUrls(ServerConfig config, boolean present) throws TlsException {
        List<EtcdUrl> urls = new ArrayList<>(config.listenClientUrls());
        urls.addAll(config.listenClientHttpUrls());
        for (EtcdUrl url : urls) {
            if (url.tls() && !present) {
                throw new TlsException("TLS key/cert (--cert-file, --key-file) must be provided for client url "
                        + url.text() + " with HTTPS scheme");
            }
            if (!url.tls() && present) {
                LOG.atWarn()
                        .setMessage(
                                "scheme is http or unix while key and cert files are present; ignoring key and cert files")
                        .addKeyValue("client-url", url.text())
                        .log();
            }
            if (!url.tls() && config.clientCertAuth()) {
                LOG.atWarn()
                        .setMessage(
                                "scheme is http or unix while --client-cert-auth is enabled; ignoring client cert auth for this URL")
                        .addKeyValue("client-url", url.text())
                        .log();
            }
        }
        if (!present && config.listenMetricsUrls().stream().anyMatch(EtcdUrl::tls)) {
            throw new TlsException(
                    "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url");
        }
    }

    /** This server makes no connections to itself, but reports the same configuration errors as etcd. */
    private static void checkOwnClientCertificate(ServerConfig config) throws TlsException {
        TlsPath certificate = TlsPath.of("client-cert-file", config.clientCertFile());
        TlsPath key = TlsPath.of("client-key-file", config.clientKeyFile());
        if (certificate == null && key == null) {
            return;
        }
        if (certificate == null || key == null) {
            throw new TlsException("ClientKeyFile and ClientCertFile must both be present or both absent: key: "
                    + config.clientKeyFile() + ", cert: " + config.clientCertFile() + "]");
        }
        TlsIdentity.of(TlsFile.read(certificate), TlsFile.read(key));
    }

    static boolean anyTls(ServerConfig config) {
        return servesClientsWithTls(config)
                || config.listenMetricsUrls().stream().anyMatch(EtcdUrl::tls);
    }

    private static boolean servesClientsWithTls(ServerConfig config) {
        return config.listenClientUrls().stream().anyMatch(EtcdUrl::tls)
                || config.listenClientHttpUrls().stream().anyMatch(EtcdUrl::tls);
    }

    private static List<String> hosts(ServerConfig config) {
        List<EtcdUrl> urls = new ArrayList<>(config.listenClientUrls());
        urls.addAll(config.listenClientHttpUrls());
        return urls.stream()
                .filter(url -> !url.unixSocket() && !url.host().isEmpty())
                .map(EtcdUrl::host)
                .distinct()
                .toList();
    }

    /** Returns the enabled TLS versions with their names in the JDK. */
    static List<String> protocols(ServerConfig config) {
        List<String> protocols = new ArrayList<>();
        if (!config.tlsMaxVersion().equals("TLS1.2")) {
            protocols.add("TLSv1.3");
        }
        if (!config.tlsMinVersion().equals("TLS1.3")) {
            protocols.add("TLSv1.2");
        }
        return protocols;
    }
}
