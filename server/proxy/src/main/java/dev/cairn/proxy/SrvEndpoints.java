package dev.cairn.proxy;

import dev.cairn.crypto.tls.DialTls;
import dev.cairn.crypto.tls.TlsException;
import dev.cairn.crypto.tls.TlsPath;
import dev.cairn.dns.Names;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.gotext.GoText;
import dev.cairn.proxy.flags.FlagValues;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Finds the members that a proxy connects to, from the SRV records of a domain: services under
 * {@code _etcd-client-ssl._tcp} use TLS, those under {@code _etcd-client._tcp} do not. Stateless; blocks.
 */
final class SrvEndpoints {
    private static final Logger LOG = LoggerFactory.getLogger(SrvEndpoints.class);
    private static final Duration DIAL_LIMIT = Duration.ofSeconds(5);

    private SrvEndpoints() {}

    /** One discovered member. */
    record Found(String url, Names.Service service) {}

    /**
     * The discovered members that pass verification; none without {@code --discovery-srv}.
     *
     * @param caFile the CA certificates to verify with; empty for those that the runtime trusts
     * @throws UnknownNameException if neither service has SRV records
     */
    static List<Found> discover(Names names, FlagValues flags, String caFile) throws UnknownNameException {
        String domain = flags.text("discovery-srv");
        String serviceName = flags.text("discovery-srv-name");
        if (domain.isEmpty()) {
            return List.of();
        }
        List<Found> found = new ArrayList<>();
        List<String> errors = new ArrayList<>();
        for (String scheme : List.of("https", "http")) {
            String service = (scheme.equals("https") ? "etcd-client-ssl" : "etcd-client")
                    + (serviceName.isEmpty() ? "" : "-" + serviceName);
            try {
                for (Names.Service offered : names.services("_" + service + "._tcp." + domain)) {
                    found.add(
                            new Found(scheme + "://" + GoText.joinHostPort(offered.target(), offered.port()), offered));
                }
            } catch (UnknownNameException e) {
                errors.add("error querying DNS SRV records for _" + service + " " + e.getMessage());
            }
        }
        if (errors.size() > 1) {
            throw new UnknownNameException(domain, String.join(" and ", errors));
        }
        log(LOG.atInfo(), "discovered cluster from SRV", domain, found).log();
        if (flags.bool("insecure-discovery")) {
            return found;
        }
        log(LOG.atInfo(), "validating discovered SRV endpoints", domain, found).log();
        return secure(names, domain, caFile, found);
    }

    private static LoggingEventBuilder log(LoggingEventBuilder line, String message, String domain, List<Found> found) {
        return line.setMessage(message)
                .addKeyValue("srv-server", domain)
                .addKeyValue("endpoints", found.stream().map(Found::url).toList());
    }

    /** The members that present a valid certificate for the domain. */
    private static List<Found> secure(Names names, String domain, String caFile, List<Found> found) {
        List<Found> passed = new ArrayList<>();
        List<String> errors = new ArrayList<>();
        try {
            DialTls tls = DialTls.builder()
                    .authorities(TlsPath.of("trusted-ca-file", caFile))
                    .build();
            for (Found candidate : found) {
                if (!candidate.url().startsWith("https://")) {
                    errors.add('"' + candidate.url() + "\" is insecure");
                    continue;
                }
                try {
                    handshake(names, tls, domain, candidate.service());
                    passed.add(candidate);
                } catch (IOException | UnknownNameException e) {
                    errors.add('"' + candidate.url() + "\" failed to dial (" + e.getMessage() + ")");
                }
            }
        } catch (TlsException e) {
            errors.add(String.valueOf(e.getMessage()));
        }
        if (errors.isEmpty()) {
            log(LOG.atInfo(), "using validated discovered SRV endpoints", domain, passed)
                    .log();
        } else {
            log(LOG.atWarn(), "failed to validate discovered endpoints", domain, passed)
                    .addKeyValue("error", String.join(",", errors))
                    .log();
        }
        return passed;
    }

    private static void handshake(Names names, DialTls tls, String domain, Names.Service service)
            throws IOException, UnknownNameException {
        try (Socket plain = names.connect(service.target(), service.port(), DIAL_LIMIT)) {
            plain.setSoTimeout((int) DIAL_LIMIT.toMillis());
            try (SSLSocket secured =
                    (SSLSocket) tls.context().getSocketFactory().createSocket(plain, domain, service.port(), true)) {
                SSLParameters parameters = secured.getSSLParameters();
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                secured.setSSLParameters(parameters);
                secured.startHandshake();
            }
        }
    }
}
