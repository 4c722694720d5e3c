package dev.cairn.transport.tls;

import dev.cairn.dns.Names;
import io.grpc.netty.shaded.io.netty.util.NetUtil;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.jspecify.annotations.Nullable;

/**
 * Checks the name constraints of an authority as Go does: against the subject alternative names only. The runtime's own
 * check also takes a common name for a host, and so refuses the certificates of users. Stateless.
 */
final class PermittedNames {
    /** The kinds of names that Go constrains, with its words for them. */
    private static final Map<Integer, String> KINDS = Map.of(
            GeneralName.dNSName, "DNS name",
            GeneralName.iPAddress, "IP address",
            GeneralName.rfc822Name, "email address",
            GeneralName.uniformResourceIdentifier, "URI");

    private static final Pattern MAILBOX = Pattern.compile("(?<user>\".*\"|[^@\"]+)@(?<host>.+)");
    private static final Pattern URI =
            Pattern.compile("([^:/?#]+:)?//([^/?#]*@)?(?<host>[^:/?#@\\[]+)(:[0-9]*)?([/?#].*)?");

    private PermittedNames() {}

    /** @param below the certificates between the other end and the authority, which is not among them */
    static void check(X509Certificate authority, List<X509Certificate> below) throws CertificateException {
        String id = Extension.nameConstraints.getId();
        byte[] constraints = authority.getExtensionValue(id);
        if (constraints == null) {
            return;
        }
        try {
            NameConstraints limits = NameConstraints.getInstance(octets(constraints));
            boolean critical = authority.getCriticalExtensionOIDs().contains(id);
            List<GeneralName> permitted = bases(limits.getPermittedSubtrees(), critical);
            List<GeneralName> excluded = bases(limits.getExcludedSubtrees(), critical);
            for (X509Certificate certificate : below) {
                byte[] names = certificate.getExtensionValue(Extension.subjectAlternativeName.getId());
                if (names != null) {
                    for (GeneralName name :
                            GeneralNames.getInstance(octets(names)).getNames()) {
                        check(name, permitted, excluded);
                    }
                }
            }
        } catch (RuntimeException e) {
            // The decoder reports malformed input with several kinds of unchecked exceptions.
            throw new CertificateException("x509: malformed names or name constraints: " + e.getMessage(), e);
        }
    }

    private static List<GeneralName> bases(GeneralSubtree @Nullable [] subtrees, boolean critical)
            throws CertificateException {
        List<GeneralName> bases = subtrees == null
                ? List.of()
                : Arrays.stream(subtrees).map(GeneralSubtree::getBase).toList();
        if (critical && !bases.stream().allMatch(base -> KINDS.containsKey(base.getTagNo()))) {
            throw new CertificateException("x509: unhandled critical extension");
        }
        return bases;
    }

    private static void check(GeneralName name, List<GeneralName> permitted, List<GeneralName> excluded)
            throws CertificateException {
        int kind = name.getTagNo();
        if (!KINDS.containsKey(kind)) {
            return;
        }
        String host = kind == GeneralName.iPAddress ? "" : host(name);
        List<GeneralName> ofKind =
                permitted.stream().filter(base -> base.getTagNo() == kind).toList();
        if (!ofKind.isEmpty() && ofKind.stream().noneMatch(base -> contains(base, name, host))) {
            throw refusal(name, "is not permitted by any constraint");
        }
        for (GeneralName base : excluded) {
            if (base.getTagNo() == kind && (contains(base, name, host) || isWildcardFor(host, text(base)))) {
                throw refusal(name, "is excluded by constraint \"" + text(base) + "\"");
            }
        }
    }

    /** Returns the host in a name that is not an address. */
    private static String host(GeneralName name) throws CertificateException {
        String host = text(name);
        if (name.getTagNo() != GeneralName.dNSName) {
            boolean mailbox = name.getTagNo() == GeneralName.rfc822Name;
            Matcher parts = (mailbox ? MAILBOX : URI).matcher(host);
            if (!parts.matches() || (!mailbox && Names.isAddress(parts.group("host")))) {
                throw refusal(name, "cannot be matched against constraints");
            }
            host = parts.group("host");
        }
        // Otherwise a dot at the end would evade an exclusion.
        if (host.startsWith(".") || host.endsWith(".") || host.contains("..") || !host.matches("[!-~]*")) {
            throw refusal(name, "cannot be matched against constraints");
        }
        return host.toLowerCase(Locale.ROOT);
    }

    private static boolean contains(GeneralName base, GeneralName name, String host) {
        if (name.getTagNo() == GeneralName.iPAddress) {
            return isInNetwork(octets(name.getName()), octets(base.getName()));
        }
        String domain = text(base).toLowerCase(Locale.ROOT);
        if (name.getTagNo() == GeneralName.rfc822Name && domain.contains("@")) {
            return domain.endsWith("@" + host) && user(base).equals(user(name));
        }
        return domain.isEmpty() || host.equals(domain) || host.endsWith(domain.startsWith(".") ? domain : "." + domain);
    }

    private static boolean isWildcardFor(String host, String domain) {
        return host.startsWith("*") && host.contains(".") && parent(host).equalsIgnoreCase(parent(domain));
    }

    private static String parent(String host) {
        return host.replaceFirst("^[^.]*", "");
    }

    /** @param network an address, followed by its mask */
    private static boolean isInNetwork(byte[] address, byte[] network) {
        boolean inside = network.length == 2 * address.length;
        for (int i = 0; inside && i < address.length; i++) {
            inside = ((address[i] ^ network[i]) & network[address.length + i]) == 0;
        }
        return inside;
    }

    /** Returns the part before the host, without quoting. */
    private static String user(GeneralName mailbox) {
        String text = text(mailbox);
        return text.substring(0, text.lastIndexOf('@')).replaceAll("\\\\(.)|\"", "$1");
    }

    private static byte[] octets(Object encoded) {
        return ASN1OctetString.getInstance(encoded).getOctets();
    }

    private static String text(GeneralName name) {
        if (name.getTagNo() != GeneralName.iPAddress) {
            return name.getName().toString();
        }
        byte[] bytes = octets(name.getName());
        // A network has its mask in the second half, which is left out.
        int length = bytes.length == 8 || bytes.length == 32 ? bytes.length / 2 : bytes.length;
        return NetUtil.bytesToIpAddress(bytes, 0, length);
    }

    private static CertificateException refusal(GeneralName name, String reason) {
        return new CertificateException("x509: a root or intermediate certificate is not authorized to sign for this"
                + " name: " + KINDS.get(name.getTagNo()) + " \"" + text(name) + "\" " + reason);
    }
}
