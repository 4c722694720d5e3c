package dev.cairn.crypto;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The authorities of a CA bundle or of the system. Checks whether a certificate chain leads to one of them, by the
 * rules of Go's verifier (docs/internals/decisions/0038). Thread-safe.
 *
 * <p>Only the extended key usage restricts what a certificate may be used for, and it also applies to the certificates
 * of its issuers; the key usage only matters for issuers. The constraints of a trusted authority apply too. One valid
 * path is enough. This class does not check host names or revocations; its callers do.
 */
public final class Authorities {
    static final String UNKNOWN_AUTHORITY = "x509: certificate signed by unknown authority";
    private static final String FOR_CLIENTS = "1.3.6.1.5.5.7.3.2";
    private static final String FOR_SERVERS = "1.3.6.1.5.5.7.3.1";
    private static final String FOR_ANYTHING = "2.5.29.37.0";

    /** The bit of {@link Extensions#keyUsage} that allows a key to sign certificates. */
    private static final int CERTIFICATE_SIGN = 0x8000 >> 5;

    /** The most signatures that are checked for one chain, as in Go. */
    private static final int LINKS_MAX = 100;

    private static final int VERIFIED_MAX = 1024;

    private final Supplier<Set<ParsedCertificate>> trusted;

    /**
     * The SHA-256 of each certificate and issuer whose signature was found valid lately. A connection is checked more
     * than once, and clients reconnect. All other rules are applied each time.
     */
    private final Cache<HashCode, Boolean> verified =
            CacheBuilder.newBuilder().maximumSize(VERIFIED_MAX).build();

    private Authorities(Supplier<Set<ParsedCertificate>> trusted) {
        this.trusted = trusted;
    }

    public static Authorities of(List<ParsedCertificate> bundle) {
        Set<ParsedCertificate> all = new LinkedHashSet<>(bundle);
        return new Authorities(() -> all);
    }

    /** The {@link SystemAuthorities}, which are read when they are first needed. */
    public static Authorities ofSystem() {
        return new Authorities(SystemAuthorities::all);
    }

    /** Returns the path from the client's certificate to its authority. */
    public List<ParsedCertificate> checkClient(X509Certificate[] chain) throws CertificateException {
        return check(chain, FOR_CLIENTS, true);
    }

    /** Returns the path from the server's certificate to its authority. */
    public List<ParsedCertificate> checkServer(X509Certificate[] chain) throws CertificateException {
        return check(chain, FOR_SERVERS, true);
    }

    /** Whether a chain would be accepted if neither its certificates nor the authorities had a period of validity. */
    public boolean trustsAtAnyTime(X509Certificate[] chain, boolean ofServer) {
        try {
            check(chain, ofServer ? FOR_SERVERS : FOR_CLIENTS, false);
            return true;
        } catch (CertificateException e) {
            return false;
        }
    }

    X509Certificate[] certificates() {
        return trusted.get().toArray(X509Certificate[]::new);
    }

    private List<ParsedCertificate> check(X509Certificate[] chain, String use, boolean checksTime)
            throws CertificateException {
        Set<ParsedCertificate> sent = new LinkedHashSet<>();
        for (X509Certificate each : chain) {
            ParsedCertificate parsed = ParsedCertificate.of(each);
            if (parsed.key().isTooLarge()) {
                throw new CertificateException("tls: a certificate has an RSA key that is larger than 8192 bits");
            }
            sent.add(parsed);
        }
        ParsedCertificate own = sent.iterator().next();
        if (!own.hasKeyForTls()) {
            throw new CertificateException("tls: certificate contains an unsupported public key");
        }
        checkAlone(own, checksTime);
        Search search = new Search(trusted.get(), sent, use, checksTime);
        List<ParsedCertificate> found = search.complete(List.of(own));
        if (found == null) {
            throw search.failure();
        }
        return found;
    }

    private void checkSignature(ParsedCertificate certificate, ParsedCertificate issuer) throws CertificateException {
        // An encoding begins with its length, so no other pair gives the same bytes.
        HashCode link = Hashing.sha256()
                .newHasher()
                .putBytes(certificate.getEncoded())
                .putBytes(issuer.getEncoded())
                .hash();
        if (verified.getIfPresent(link) == null) {
            certificate.checkSignature(issuer);
            verified.put(link, true);
        }
    }

    private static void checkAlone(ParsedCertificate certificate, boolean checksTime) throws CertificateException {
        if (certificate.hasUnsupportedCriticalExtension()) {
            throw new CertificateException("x509: unhandled critical extension");
        }
        if (checksTime) {
            certificate.checkValidity();
        }
    }

    /** The search for a valid path, among sent certificates in any order. Confined to one call. */
    private final class Search {
        private final Set<ParsedCertificate> roots;
        private final List<ParsedCertificate> candidates;
        private final String use;
        private final boolean checksTime;
        private int links;
        private @Nullable CertificateException ofLink;
        private @Nullable CertificateException ofPath;

        Search(Set<ParsedCertificate> roots, Set<ParsedCertificate> sent, String use, boolean checksTime) {
            this.checksTime = checksTime;
            this.roots = roots;
            this.use = use;
            candidates = new ArrayList<>(roots);
            sent.stream()
                    .filter(one -> one.extensions().authority && !roots.contains(one))
                    .forEach(candidates::add);
        }

        /** Returns the first valid path that begins with these certificates; null if there is none. */
        @Nullable
        List<ParsedCertificate> complete(List<ParsedCertificate> start) {
            if (roots.contains(start.getLast())) {
                try {
                    checkPath(start, use);
                    return start;
                } catch (CertificateException e) {
                    ofPath = ofPath == null ? e : ofPath;
                    return null;
                }
            }
            for (ParsedCertificate issuer : candidates) {
                if (isLink(start, issuer)) {
                    List<ParsedCertificate> path = complete(
                            Stream.concat(start.stream(), Stream.of(issuer)).toList());
                    if (path != null) {
                        return path;
                    }
                }
            }
            return null;
        }

        private boolean isLink(List<ParsedCertificate> start, ParsedCertificate issuer) {
            ParsedCertificate last = start.getLast();
            if (links == LINKS_MAX
                    || !last.isIssuedBy(issuer)
                    || !mayIssue(issuer)
                    || start.stream().anyMatch(issuer::hasSameHolder)) {
                return false;
            }
            links++;
            try {
                checkSignature(last, issuer);
                checkAlone(issuer, checksTime);
                if (start.size() - 1 > issuer.extensions().pathLength) {
                    throw new CertificateException("x509: too many intermediates for path length constraint");
                }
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
            // Without its cause, because the log shows the innermost message.
            return new CertificateException(ofLink == null ? UNKNOWN_AUTHORITY : ofLink.getMessage());
        }
    }

    private static boolean mayIssue(ParsedCertificate certificate) {
        Extensions own = certificate.extensions();
        return (certificate.getVersion() < 3 || own.authority)
                && (own.keyUsage == 0 || (own.keyUsage & CERTIFICATE_SIGN) != 0);
    }

    /** Checks a path whose links are valid. */
    private static void checkPath(List<ParsedCertificate> path, String use) throws CertificateException {
        for (int i = 0; i < path.size(); i++) {
            Extensions own = path.get(i).extensions();
            Set<String> uses = own.extendedKeyUsage;
            if (!uses.isEmpty() && !uses.contains(use) && !uses.contains(FOR_ANYTHING)) {
                throw new CertificateException("x509: certificate specifies an incompatible key usage");
            }
            PermittedNames constraints = own.permittedNames;
            for (int below = 0; constraints != null && below < i; below++) {
                constraints.check(path.get(below).extensions().names);
            }
        }
        if (!Policies.areValid(path)) {
            throw new CertificateException("x509: no valid chains built: invalid policies");
        }
    }
}
