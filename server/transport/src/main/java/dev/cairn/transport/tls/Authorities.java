package dev.cairn.transport.tls;

import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.PKIXCertPathValidatorResult;
import java.security.cert.PKIXReason;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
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
 * names with an underscore. This class does not check names or revocations; its callers do.
 */
final class Authorities {
    private static final String UNKNOWN_AUTHORITY = "x509: certificate signed by unknown authority";
    private static final String FOR_CLIENTS = "1.3.6.1.5.5.7.3.2";
    private static final String FOR_SERVERS = "1.3.6.1.5.5.7.3.1";
    private static final String FOR_ANYTHING = "2.5.29.37.0";

    /** The key usage bit that allows a key to sign certificates. */
    private static final int CERTIFICATE_SIGN = 5;

    private final Set<X509Certificate> trusted;
    private final Set<TrustAnchor> issuers;

    private Authorities(Set<X509Certificate> trusted) {
        this.trusted = trusted;
        this.issuers = trusted.stream()
                .filter(Authorities::mayIssue)
                .map(authority -> new TrustAnchor(authority, null))
                .collect(Collectors.toUnmodifiableSet());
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
        List<X509Certificate> path;
        try {
            path = trusted.contains(chain[0]) ? List.of(chain[0]) : path(chain);
        } catch (CertPathValidatorException e) {
            throw refusal(e);
        } catch (GeneralSecurityException e) {
            throw new CertificateException("x509: certificate cannot be verified: " + e.getMessage(), e);
        }
        for (int i = 0; i < path.size(); i++) {
            X509Certificate certificate = path.get(i);
            certificate.checkValidity();
            List<String> uses = certificate.getExtendedKeyUsage();
            if (uses != null && !uses.contains(use) && !uses.contains(FOR_ANYTHING)) {
                throw new CertificateException("x509: certificate specifies an incompatible key usage");
            }
            String algorithm = certificate.getSigAlgName();
            if (i < path.size() - 1 && algorithm.toUpperCase(Locale.ROOT).startsWith("SHA1")) {
                throw new CertificateException("x509: cannot verify signature: insecure algorithm " + algorithm);
            }
        }
        return path;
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

    /** Returns the path from the received certificate to its authority. */
    private List<X509Certificate> path(X509Certificate[] chain) throws GeneralSecurityException {
        if (issuers.isEmpty()) {
            throw new CertificateException(UNKNOWN_AUTHORITY);
        }
        PKIXBuilderParameters rules = new PKIXBuilderParameters(issuers, null);
        rules.setRevocationEnabled(false);
        List<X509Certificate> sent = Arrays.stream(chain)
                .takeWhile(certificate -> !trusted.contains(certificate))
                .toList();
        try {
            var valid = (PKIXCertPathValidatorResult) CertPathValidator.getInstance("PKIX")
                    .validate(CertificateFactory.getInstance("X.509").generateCertPath(sent), rules);
            return joined(sent, valid.getTrustAnchor());
        } catch (CertPathValidatorException asSent) {
            // Some peers send their chain in a different order, or with additional certificates.
            X509CertSelector target = new X509CertSelector();
            target.setCertificate(chain[0]);
            rules.setTargetCertConstraints(target);
            rules.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(sent)));
            try {
                var built = (PKIXCertPathBuilderResult)
                        CertPathBuilder.getInstance("PKIX").build(rules);
                return joined(built.getCertPath().getCertificates(), built.getTrustAnchor());
            } catch (CertPathBuilderException e) {
                throw asSent;
            }
        }
    }

    private static List<X509Certificate> joined(List<? extends Certificate> path, TrustAnchor authority) {
        List<X509Certificate> joined = new ArrayList<>(path.size() + 1);
        path.forEach(certificate -> joined.add((X509Certificate) certificate));
        joined.add(authority.getTrustedCert());
        return joined;
    }
}
