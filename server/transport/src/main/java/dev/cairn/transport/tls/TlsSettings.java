package dev.cairn.transport.tls;

import dev.cairn.crypto.tls.TlsPath;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings of a listener. Each file is stored with the option that names it. Immutable.
 *
 * @param trustedCa null only if clients need no certificates
 * @param crl null for no revocations
 * @param hostNames names of which a client certificate must contain one; empty for any
 * @param commonNames common names of which a client certificate must have one; empty for any
 * @param cipherSuites the suites of TLS 1.2; empty for etcd's default
 * @param protocols the enabled TLS versions, with their names in the JDK
 */
record TlsSettings(
        TlsPath certificate,
        TlsPath key,
        @Nullable TlsPath trustedCa,
        @Nullable TlsPath crl,
        boolean clientCertificates,
        List<String> hostNames,
        List<String> commonNames,
        List<String> cipherSuites,
        List<String> protocols) {
    TlsSettings {
        hostNames = List.copyOf(hostNames);
        commonNames = List.copyOf(commonNames);
        cipherSuites = List.copyOf(cipherSuites);
        protocols = List.copyOf(protocols);
    }

    /** The CA bundle of a listener that requires certificates. A configuration without one has been refused. */
    TlsPath bundle() {
        return Objects.requireNonNull(trustedCa, "trustedCa");
    }

    /** The configured files but the revocation list. */
    List<TlsPath> files() {
        return Stream.of(certificate, key, trustedCa).filter(Objects::nonNull).toList();
    }
}
