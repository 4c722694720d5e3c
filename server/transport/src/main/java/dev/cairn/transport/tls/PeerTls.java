package dev.cairn.transport.tls;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.AllowedNames;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.crypto.tls.TlsException;
import dev.cairn.crypto.tls.TlsPath;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates the TLS options for connections between members, on both sides: the peer listeners, and connections to
 * other members. Thread-safe.
 */
public final class PeerTls {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTls.class);

    private final @Nullable ServerTls listeners;
    private final DialTls dialling;

    private PeerTls(@Nullable ServerTls listeners, DialTls dialling) {
        this.listeners = listeners;
        this.dialling = dialling;
    }

    /**
     * Returns the TLS for connections between members. Creates the certificate for {@code --peer-auto-tls} if it does
     * not exist.
     *
     * @throws TlsException when the options contradict each other or a file cannot be used
     */
    public static PeerTls of(ServerConfig config) throws TlsException {
        CipherSuites.check(config.cipherSuites());
        TlsPath certificate = TlsPath.of("peer-cert-file", config.peerCertFile());
        TlsPath key = TlsPath.of("peer-key-file", config.peerKeyFile());
        boolean given = certificate != null || key != null;
        boolean automatic = config.peerAutoTls() && !given;
        if (config.peerAutoTls() && given) {
            LOG.warn("ignoring peer auto TLS since certs given");
        }
        checkUrls(config, given || automatic);
        TlsPath trusted = TlsPath.of("peer-trusted-ca-file", config.peerTrustedCaFile());
        if (automatic) {
            // As in etcd, the options for authorities and names of certificates do not apply here, and no certificate
            // is verified.
            SelfSignedCertificate generated =
                    new SelfSignedCertificate(config.dataDir().resolve("fixtures/peer"));
            generated.makeIfMissing(hosts(config), config.selfSignedCertValidityYears());
            TlsSettings settings = settings(
                    config,
                    TlsPath.of("peer-auto-tls", generated.certificateFile()),
                    TlsPath.of("peer-auto-tls-key", generated.keyFile()),
                    null,
                    null,
                    false,
                    List.of(),
                    List.of());
            return new PeerTls(
                    open(settings, List.of()),
                    DialTls.builder()
                            .identity(settings.certificate(), settings.key())
                            .verifies(false)
                            .httpLimits(DialLimits.of(config)::applyTo)
                            .build());
        }
        if (!given) {
            // As in etcd, the options for versions and suites only apply if there is a certificate.
            return new PeerTls(null, DialTls.builder().authorities(trusted).build());
        }
        if (certificate == null || key == null) {
            throw new TlsException("KeyFile and CertFile must both be present[key: " + config.peerKeyFile() + ", cert: "
                    + config.peerCertFile() + "]");
        }
        checkExclusive(config.peerCertAllowedCns(), config.peerCertAllowedHostnames());
        TlsPath clientCertificate = TlsPath.of("peer-client-cert-file", config.peerClientCertFile());
        TlsPath clientKey = TlsPath.of("peer-client-key-file", config.peerClientKeyFile());
        if ((clientCertificate == null) != (clientKey == null)) {
            throw new TlsException("ClientKeyFile and ClientCertFile must both be present or both absent: key: "
                    + config.peerClientKeyFile() + ", cert: " + config.peerClientCertFile() + "]");
        }
        TlsSettings settings = settings(
                config,
                certificate,
                key,
                trusted,
                TlsPath.of("peer-crl-file", config.peerCrlFile()),
                config.peerClientCertAuth() || trusted != null,
                config.peerCertAllowedHostnames(),
                config.peerCertAllowedCns());
        // After a discovery by DNS without a CA file, the peers expect the domain instead of the host.
        boolean byHost = config.listenPeerUrls().stream().anyMatch(EtcdUrl::tls)
                && (config.discoverySrv().isEmpty() || trusted != null);
        ServerTls listeners = open(settings, byHost ? config.initialAdvertisePeerUrls() : List.of());
        return new PeerTls(
                listeners,
                DialTls.builder()
                        .revocations(listeners::revocations)
                        .identity(
                                clientCertificate == null ? certificate : clientCertificate,
                                clientKey == null ? key : clientKey)
                        .authorities(trusted)
                        .allowedNames(new AllowedNames(config.peerCertAllowedHostnames(), config.peerCertAllowedCns()))
                        .httpLimits(DialLimits.of(config)::applyTo)
                        .build());
    }

    static void checkExclusive(List<String> commonNames, List<String> hostNames) throws TlsException {
        if (!commonNames.isEmpty() && !hostNames.isEmpty()) {
            throw new TlsException("AllowedCNs and AllowedHostnames are mutually exclusive (cns=" + quoted(commonNames)
                    + ", hostnames=" + quoted(hostNames) + ")");
        }
    }

    /**
     * From this call on, all other members must present certificates for this name when they are dialled, regardless of
     * their hosts.
     */
    public void expectName(String name) {
        dialling.expectName(name);
    }

    /** The TLS of the listeners; null if they have none. */
    public @Nullable ServerTls listeners() {
        return listeners;
    }

    /** Returns the context for connections to other members. May read files. */
    public SslContext nettyContext() {
        return listeners == null ? dialling.forHttp() : listeners.closingWhenRevoked(dialling.forHttp());
    }

    private static TlsSettings settings(
            ServerConfig config,
            TlsPath certificate,
            TlsPath key,
            @Nullable TlsPath trusted,
            @Nullable TlsPath crl,
            boolean clientCertificates,
            List<String> hostNames,
            List<String> commonNames) {
        return new TlsSettings(
                certificate,
                key,
                trusted,
                crl,
                clientCertificates,
                hostNames,
                commonNames,
                config.cipherSuites(),
                ClientTls.protocols(config));
    }

    private static ServerTls open(TlsSettings settings, List<EtcdUrl> advertised) throws TlsException {
        ServerTls tls = new ServerTls(settings, advertised);
        LOG.atInfo()
                .setMessage("starting with peer TLS")
                .addKeyValue("cert-file", settings.certificate().path())
                .addKeyValue("client-cert-auth", settings.clientCertificates())
                .log();
        return tls;
    }

    private static void checkUrls(ServerConfig config, boolean present) throws TlsException {
        for (EtcdUrl url : config.listenPeerUrls()) {
            if (url.tls() && !present) {
                throw new TlsException("KeyFile and CertFile must both be present[key: , cert: ]");
            }
            if (!url.tls() && !url.unixSocket() && present) {
                LOG.atWarn()
                        .setMessage("scheme is HTTP while key and cert files are present; ignoring key and cert files")
                        .addKeyValue("peer-url", url.text())
                        .log();
            }
            if (!url.tls() && !url.unixSocket() && config.peerClientCertAuth()) {
                LOG.atWarn()
                        .setMessage(
                                "scheme is HTTP while --peer-client-cert-auth is enabled; ignoring client cert auth for this URL")
                        .addKeyValue("peer-url", url.text())
                        .log();
            }
        }
    }

    private static String quoted(List<String> names) {
        return "[\"" + String.join("\" \"", names) + "\"]";
    }

    private static List<String> hosts(ServerConfig config) {
        return config.listenPeerUrls().stream()
                .filter(url -> !url.unixSocket() && !url.host().isEmpty())
                .map(EtcdUrl::host)
                .distinct()
                .toList();
    }
}
