package dev.cairn.transport.tls;

import dev.cairn.config.DiscoverySettings;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.crypto.tls.TlsException;
import dev.cairn.crypto.tls.TlsPath;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/** Evaluates the TLS options for the discovery service. Stateless. */
public final class DiscoveryTls {
    private DiscoveryTls() {}

    /**
     * Returns the TLS of connections to the service. If the first endpoint has a scheme, the scheme decides; otherwise
     * TLS is used if any TLS option is set.
     *
     * @return null for connections without TLS
     * @throws TlsException when the options contradict each other or a file cannot be used
     */
    public static @Nullable SslContext of(DiscoverySettings settings) throws TlsException {
        // Always created, so that unusable files are reported.
        DialTls upstream = DialTls.builder()
                .identity(
                        TlsPath.of("discovery-cert", settings.certFile()),
                        TlsPath.of("discovery-key", settings.keyFile()))
                .authorities(TlsPath.of("discovery-cacert", settings.caFile()))
                .verifies(!settings.insecureSkipVerify())
                .build();
        boolean configured = !settings.certFile().isEmpty()
                || !settings.caFile().isEmpty()
                || !settings.insecureTransport()
                || settings.insecureSkipVerify();
        String first = settings.endpoints().getFirst();
        boolean secured = first.startsWith("https://") || first.startsWith("unixs:");
        boolean plain = first.startsWith("http://") || first.startsWith("unix:");
        if (plain && !(settings.certFile() + settings.caFile()).isEmpty()) {
            throw new TlsException("--discovery-cacert and --discovery-cert would have no effect, because the first of"
                    + " --discovery-endpoints has no TLS; use endpoints with https://, or remove these settings");
        }
        if (plain || (!secured && !configured)) {
            return null;
        }
        return upstream.forRpc();
    }
}
