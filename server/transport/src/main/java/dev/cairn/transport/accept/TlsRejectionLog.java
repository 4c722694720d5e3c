package dev.cairn.transport.accept;

import dev.cairn.incident.Incident;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.transport.tls.CertificateAddress;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs connections that were rejected during the TLS handshake, with etcd's messages. Immutable.
 *
 * @param endpoint {@code client} or {@code peer}
 * @param incident what a rejection is to the diagnosis
 */
public record TlsRejectionLog(String endpoint, Incident incident) {
    private static final Logger LOG = LoggerFactory.getLogger(TlsRejectionLog.class);

    /** @param shown the certificate of the remote side; null if there is none */
    void log(Channel channel, @Nullable X509Certificate shown, String reason) {
        String subject =
                shown == null ? "" : " with " + shown.getSubjectX500Principal().getName();
        ThreadOwner.report(incident, "from " + remote(channel) + subject + ": " + reason);
        log(LOG.atWarn(), channel, shown, reason);
    }

    /** Logs at debug level, because the connection was only closed. */
    void logEnd(Channel channel, @Nullable X509Certificate shown, String reason) {
        log(LOG.atDebug(), channel, shown, reason);
    }

    private void log(LoggingEventBuilder begun, Channel channel, @Nullable X509Certificate shown, String reason) {
        LoggingEventBuilder line = begun.setMessage("rejected connection on " + endpoint + " endpoint")
                .addKeyValue("remote-addr", remote(channel));
        if (shown != null) {
            line = line.addKeyValue("ip-addresses", CertificateAddress.addresses(shown))
                    .addKeyValue("dns-names", CertificateAddress.hosts(shown))
                    .addKeyValue("subject", shown.getSubjectX500Principal().getName());
        }
        line.addKeyValue("error", reason).log();
    }

    private static String remote(Channel channel) {
        return String.valueOf(channel.remoteAddress()).replaceFirst("^/", "");
    }
}
