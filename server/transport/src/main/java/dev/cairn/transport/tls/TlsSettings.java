package dev.cairn.transport.tls;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings of a listener. Each file is stored with the option that names it. Immutable.
 *
 * @param trustedCa null for the authorities that the runtime trusts
 * @param crl null for no revocations
 * @param hostNames names of which a client certificate must contain one; empty for any
 * @param commonNames common names of which a client certificate must have one; empty for any
 * @param cipherSuites the suites of TLS 1.2; empty for etcd's default
 * @param protocols the enabled TLS versions, with their names in the JDK
 */
record TlsSettings(
        Named certificate,
        Named key,
        @Nullable Named trustedCa,
        @Nullable Named crl,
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

    /** A file and the option, without dashes, that names it. */
    record Named(String option, Path path) {
        static @Nullable Named of(String option, String path) {
            return path.isEmpty() ? null : new Named(option, Path.of(path));
        }
    }

    /** The configured files but the revocation list. */
    List<Named> files() {
        return java.util.stream.Stream.of(certificate, key, trustedCa)
                .filter(java.util.Objects::nonNull)
                .toList();
    }
}
