package dev.cairn.crypto;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a certificate was issued for a host. Only the subject alternative names count, not the common name. A
 * wildcard matches exactly the first label. Stateless.
 */
public final class HostNames {
    private static final Pattern LABEL = Pattern.compile("[a-z0-9_][a-z0-9_-]*");
    private static final Pattern IPV4 = Pattern.compile("((25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)(\\.(?!$)|$)){4}");
    private static final Pattern IPV6 = Pattern.compile("[0-9a-fA-F.]*:[0-9a-fA-F:.]*");

    /** A certificate was not issued for the host. */
    public static final class WrongHostException extends CertificateException {
        private static final long serialVersionUID = 1L;

        WrongHostException(String message) {
            super(message);
        }
    }

    private HostNames() {}

    /** @throws CertificateException when the certificate was not issued for the host */
    static void check(ParsedCertificate certificate, String host) throws CertificateException {
        if (match(certificate, host)) {
            return;
        }
        boolean named = certificate.extensions().values.containsKey(Extensions.ALTERNATIVE_NAMES);
        throw new WrongHostException(
                named || !certificate.commonName().equals(host)
                        ? "x509: certificate is not valid for " + host
                        : "x509: certificate relies on legacy Common Name field, use SANs instead");
    }

    /** @param host a name or an address. The zone of an IPv6 address is ignored. */
    public static boolean match(ParsedCertificate certificate, String host) {
        String bare = host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
        InetAddress address = address(bare.contains(":") ? bare.replaceFirst("%.*", "") : bare);
        if (address != null) {
            return certificate.addresses().contains(address.getHostAddress());
        }
        String lower = host.toLowerCase(Locale.ROOT);
        return certificate.hosts().stream().anyMatch(name -> isNameOf(name.toLowerCase(Locale.ROOT), lower));
    }

    /** The address that the text is, without any lookup; null for a name, and for short forms such as 127.1. */
    public static @Nullable InetAddress address(String text) {
        try {
            if (IPV4.matcher(text).matches()) {
                return InetAddress.getByName(text);
            }
            return IPV6.matcher(text).matches() ? InetAddress.getByName("[" + text + "]") : null;
        } catch (UnknownHostException e) {
            return null;
        }
    }

    /** Names that are not well-formed match only themselves. */
    private static boolean isNameOf(String pattern, String host) {
        List<String> wanted = List.of(pattern.split("\\.", -1));
        List<String> given = List.of(host.replaceFirst("\\.$", "").split("\\.", -1));
        int first = wanted.size() > 1 && wanted.getFirst().equals("*") ? 1 : 0;
        List<String> fixed = wanted.subList(first, wanted.size());
        if (!Stream.concat(fixed.stream(), given.stream()).allMatch(LABEL.asMatchPredicate())) {
            return pattern.equals(host) && !host.isEmpty() && !host.equals(".");
        }
        return fixed.equals(given.subList(first, given.size()));
    }
}
