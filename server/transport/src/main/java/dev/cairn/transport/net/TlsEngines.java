package dev.cairn.transport.net;

import dev.cairn.transport.tls.ServerTls;
import java.util.List;
import javax.net.ssl.SSLEngine;

/**
 * Creates the TLS engines for the connections of one listener. Thread-safe; may read files.
 *
 * @param protocols the ALPN names of the listener's protocols, the preferred one first
 */
record TlsEngines(ServerTls tls, List<String> protocols) {
    SSLEngine usual() {
        return tls.engine(protocols);
    }

    /** For a client that sends a host name that Java's TLS implementation rejects. */
    SSLEngine forOddName() {
        return tls.engineForRejectedName(protocols);
    }
}
