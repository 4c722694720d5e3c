package dev.cairn.transport.tls;

import dev.cairn.crypto.SubjectName;
import dev.cairn.dns.Names;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/**
 * Checks whether a certificate was issued for a host. Only the subject alternative names count, not the common name. A
 * wildcard matches exactly the first label. Stateless.
 */
final class HostNames {
    private static final int DNS = 2;
    private static final int IP = 7;

    private HostNames() {}

    /** @throws CertificateException when the certificate was not issued for the host */
    static void check(X509Certificate certificate, String host) throws CertificateException {
        if (match(certificate, host)) {
            return;
        }
        boolean named = certificate.getSubjectAlternativeNames() != null;
        throw new CertificateException(
                named || !SubjectName.commonName(certificate).equals(host)
                        ? "x509: certificate is not valid for " + host
                        : "x509: certificate relies on legacy Common Name field, use SANs instead");
    }

    static boolean match(X509Certificate certificate, String host) {
        String bare = host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
        boolean address = Names.isAddress(bare);
        Collection<List<?>> names;
        try {
            names = certificate.getSubjectAlternativeNames();
        } catch (CertificateParsingException e) {
            return false;
        }
        if (names == null) {
            return false;
        }
        for (List<?> name : names) {
            String value = String.valueOf(name.get(1));
            boolean same = switch ((Integer) name.get(0)) {
                case DNS -> !address && sameName(value, bare);
                case IP -> address && sameAddress(value, bare);
                default -> false;
            };
            if (same) {
                return true;
            }
        }
        return false;
    }

    /** Both arguments are literal addresses, so there is no name lookup. */
    private static boolean sameAddress(String one, String other) {
        try {
            return java.net.InetAddress.getByName(one).equals(java.net.InetAddress.getByName(other));
        } catch (java.net.UnknownHostException e) {
            return false;
        }
    }

    private static boolean sameName(String pattern, String host) {
        String[] wanted = labels(pattern);
        String[] given = labels(host);
        if (wanted.length != given.length || host.isEmpty()) {
            return false;
        }
        for (int i = 0; i < wanted.length; i++) {
            boolean wildcard = i == 0 && wanted.length > 1 && wanted[0].equals("*") && !given[0].isEmpty();
            if (!wildcard && !wanted[i].equals(given[i])) {
                return false;
            }
        }
        return true;
    }

    private static String[] labels(String name) {
        String lower = name.toLowerCase(Locale.ROOT);
        return (lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower).split("\\.", -1);
    }
}
