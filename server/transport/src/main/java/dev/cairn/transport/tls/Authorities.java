package dev.cairn.transport.tls;

import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.PKIXReason;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The authorities of a CA bundle or of the runtime. Checks whether a certificate chain leads to one of them. Immutable.
 *
 * <p>The rules are those of Go's verifier. Only the extended key usage restricts what a certificate may be used for,
 * and it also applies to the certificates of its issuers; the key usage only matters for issuers. The runtime's own
 * trust manager would reject certificates without {@code digitalSignature}, which many tutorials create, and host
 * names with an underscore. It would also ignore the constraints of a trusted authority. One valid path is enough.
 * This class does not check host names or revocations; its callers do.
 */
final class Authorities {
    private static final String UNKNOWN_AUTHORITY = "x509: certificate signed by unknown authority";
    private static final String FOR_CLIENTS = "1.3.6.1.5.5.7.3.2";
    private static final String FOR_SERVERS = "1.3.6.1.5.5.7.3.1";
    private static final String FOR_ANYTHING = "2.5.29.37.0";

    /** The key usage bit that allows a key to sign certificates. */
    private static final int CERTIFICATE_SIGN = 5;

    /** The most signatures that are checked for one chain, as in Go. */
    private static final int LINKS_MAX = 100;

    private static final String POLICY_CONSTRAINTS = "2.5.29.36";

    /** The extensions that Go allows to be critical. */
    private static final Set<String> HANDLED_EXTENSIONS = Set.of(
            "2.5.29.15", // key usage
            "2.5.29.17", // subject alternative names
            "2.5.29.19", // basic constraints
            "2.5.29.30", // name constraints
            "2.5.29.31", // CRL distribution points
            "2.5.29.32", // policies
            "2.5.29.33", // policy mappings
            POLICY_CONSTRAINTS,
            "2.5.29.37", // extended key usage
            "2.5.29.54"); // inhibit any policy

    private final Set<X509Certificate> trusted;
    private final List<X509Certificate> issuers;

    private Authorities(Set<X509Certificate> trusted) {
        this.trusted = trusted;
        this.issuers = trusted.stream().filter(Authorities::mayIssue).toList();
    }

    /** @param bundle null for the authorities that the runtime trusts */
    static Authorities of(@Nullable TlsFile bundle) throws TlsException {
        return new Authorities(new LinkedHashSet<>(bundle == null ? ofRuntime() : Certificates.in(bundle)));
    }

    private static List<X509Certificate> ofRuntime() throws TlsException {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init((KeyStore) null);
            for (TrustManager manager : factory.getTrustManagers()) {
                if (manager instanceof X509TrustManager runtime) {
                    return List.of(runtime.getAcceptedIssuers());
                }
            }
        } catch (GeneralSecurityException e) {
            throw new TlsException("failed to load the CA certificates of the Java runtime: " + e.getMessage(), e);
        }
        throw new IllegalStateException("the Java runtime has no X.509 trust manager");
    }

    private static boolean mayIssue(X509Certificate authority) {
        boolean[] usage = authority.getKeyUsage();
        return (authority.getVersion() < 3 || authority.getBasicConstraints() >= 0)
                && (usage == null || usage[CERTIFICATE_SIGN]);
    }

    /** Returns the path from the client's certificate to its authority. */
    List<X509Certificate> checkClient(X509Certificate[] chain) throws CertificateException {
        return check(chain, FOR_CLIENTS);
    }

    void checkServer(X509Certificate[] chain) throws CertificateException {
        check(chain, FOR_SERVERS);
    }

    X509Certificate[] certificates() {
        return trusted.toArray(X509Certificate[]::new);
    }

    private List<X509Certificate> check(X509Certificate[] chain, String use) throws CertificateException {
        List<X509Certificate> path = List.of(chain[0]);
        if (trusted.contains(chain[0])) {
            checkPath(path, use);
            return path;
        }
        Search search = new Search(List.of(chain), use);
        List<X509Certificate> found = search.complete(path);
        if (found == null) {
            throw search.failure();
        }
        return found;
    }

    /** The search for a valid path, among sent certificates in any order. Confined to one call. */
    private final class Search {
        private final List<X509Certificate> candidates = new ArrayList<>(issuers);
        private final String use;
        private int links;
        private @Nullable CertificateException ofLink;
        private @Nullable CertificateException ofPath;

        Search(List<X509Certificate> sent, String use) {
            this.use = use;
            sent.stream()
                    .filter(one -> !trusted.contains(one) && one.getBasicConstraints() >= 0 && mayIssue(one))
                    .forEach(candidates::add);
        }

        /** Returns the first valid path that begins with these certificates; null if there is none. */
        @Nullable
        List<X509Certificate> complete(List<X509Certificate> start) {
            X509Certificate last = start.get(start.size() - 1);
            if (trusted.contains(last)) {
                try {
                    checkPath(start, use);
                    return start;
                } catch (CertificateException e) {
                    ofPath = ofPath == null ? e : ofPath;
                    return null;
                }
            }
            for (X509Certificate issuer : candidates) {
                if (!start.contains(issuer) && isLink(last, issuer)) {
                    List<X509Certificate> path = complete(
                            Stream.concat(start.stream(), Stream.of(issuer)).toList());
                    if (path != null) {
                        return path;
                    }
                }
            }
            return null;
        }

        /** The runtime sees one link at a time, so that it does not apply its own rules for name constraints. */
        private boolean isLink(X509Certificate certificate, X509Certificate issuer) {
            if (links == LINKS_MAX || !certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
                return false;
            }
            links++;
            try {
                validate(List.of(certificate), issuer);
                return true;
            } catch (CertificateException e) {
                ofLink = ofLink == null || UNKNOWN_AUTHORITY.equals(ofLink.getMessage()) ? e : ofLink;
                return false;
            }
        }

        /** The flaw of a complete path tells most. */
        CertificateException failure() {
            if (ofPath != null) {
                return ofPath;
            }
            return ofLink != null
                    ? ofLink
                    : refusal(new CertPathValidatorException(null, null, null, -1, PKIXReason.NO_TRUST_ANCHOR));
        }
    }

    /** Checks a path whose links are valid. The rules apply to the trusted certificate at its end too. */
    private static void checkPath(List<X509Certificate> path, String use) throws CertificateException {
        int last = path.size() - 1;
        for (int i = 0; i <= last; i++) {
            X509Certificate certificate = path.get(i);
            certificate.checkValidity();
            Set<String> critical = certificate.getCriticalExtensionOIDs();
            if (critical != null && !HANDLED_EXTENSIONS.containsAll(critical)) {
                throw new CertificateException("x509: unhandled critical extension");
            }
            List<String> uses = certificate.getExtendedKeyUsage();
            if (uses != null && !uses.contains(use) && !uses.contains(FOR_ANYTHING)) {
                throw new CertificateException("x509: certificate specifies an incompatible key usage");
            }
            String algorithm = certificate.getSigAlgName();
            if (i < last && algorithm.toUpperCase(Locale.ROOT).startsWith("SHA1")) {
                throw new CertificateException("x509: cannot verify signature: insecure algorithm " + algorithm);
            }
            int intermediatesMax = certificate.getBasicConstraints();
            if (intermediatesMax >= 0 && i - 1 > intermediatesMax) {
                throw new CertificateException("x509: too many intermediates for path length constraint");
            }
            PermittedNames.check(certificate, path.subList(0, i));
        }
        // Policies span several links. As in Go, those of the trusted certificate do not count.
        List<X509Certificate> sent = path.subList(0, last);
        if (sent.stream().anyMatch(one -> one.getExtensionValue(POLICY_CONSTRAINTS) != null)) {
            validate(sent, path.get(last));
        }
    }

    /** Lets the runtime check signatures, algorithms, validity and policies. It takes the issuer on trust. */
    private static void validate(List<X509Certificate> path, X509Certificate issuer) throws CertificateException {
        try {
            PKIXParameters rules = new PKIXParameters(Set.of(new TrustAnchor(issuer, null)));
            rules.setRevocationEnabled(false);
            CertPathValidator.getInstance("PKIX")
                    .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), rules);
        } catch (CertPathValidatorException e) {
            throw refusal(e);
        } catch (GeneralSecurityException e) {
            throw new CertificateException("x509: certificate cannot be verified: " + e.getMessage(), e);
        }
    }

    /**
     * Converts the failure to Go's text, which operators search for. The runtime derives the TLS alert from the reason
     * of the cause.
     */
    private static CertificateException refusal(CertPathValidatorException failure) {
        Throwable cause = failure.getCause();
        String text = failure.getReason() == PKIXReason.NO_TRUST_ANCHOR
                ? UNKNOWN_AUTHORITY
                : "x509: certificate cannot be verified: " + failure.getMessage()
                        + (cause == null ? "" : ": " + cause.getMessage());
        return new CertificateException(
                text, new CertPathValidatorException(text, null, null, -1, failure.getReason()));
    }
}
