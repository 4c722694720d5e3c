package dev.cairn.crypto;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.DEROctetString;
import org.jspecify.annotations.Nullable;

/**
 * A certificate that Go can parse, read by Go's rules (docs/internals/decisions/0038). The runtime's parser refuses
 * some of these, such as one without an issuer, and hides the names of others. This class is an {@link X509Certificate}
 * so that the runtime's TLS can send and receive them. Immutable.
 */
public final class ParsedCertificate extends X509Certificate {
    private static final long serialVersionUID = 1;

    private static final Pattern TIME = Pattern.compile("(\\d{12})(\\d\\d)?(Z|[+-](?!0000)\\d{4})");
    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("uuuuMMddHHmmssXX").withResolverStyle(ResolverStyle.STRICT);

    private final byte[] encoded;
    private final byte[] signed;
    private final int version;
    private final BigInteger serial;
    private final byte[] algorithm;
    private final String algorithmId;
    private final byte[] issuer;
    private final Instant notBefore;
    private final Instant notAfter;
    private final byte[] subject;
    private final String commonName;
    private final byte[] signature;

    // A certificate is serialized as its encoding.
    private final transient SubjectKey key;
    private final transient Extensions extensions;

    /** @param der anything after the certificate is ignored, such as the trust settings of openssl */
    public ParsedCertificate(byte[] der) throws CertificateParsingException {
        Der whole = new Der(der).next(Der.SEQUENCE);
        encoded = whole.encoded();
        Der fields = whole.next(Der.SEQUENCE);
        signed = fields.encoded();
        long number =
                fields.isNext(Der.CONSTRUCTED) ? fields.next().next(Der.INTEGER).number() : 0;
        if (number < 0 || number > 2) {
            throw Der.malformed("version");
        }
        version = (int) number + 1;
        serial = fields.next(Der.INTEGER).integer();
        if (serial.signum() < 0) {
            throw new CertificateParsingException("x509: negative serial number");
        }
        algorithm = fields.next(Der.SEQUENCE).content();
        algorithmId = new Der(algorithm).next(Der.OID).oid();
        if (!Arrays.equals(algorithm, whole.next(Der.SEQUENCE).content())) {
            throw new CertificateParsingException("x509: inner and outer signature algorithm identifiers don't match");
        }
        Der name = fields.next(Der.SEQUENCE);
        issuer = name.encoded();
        SubjectName.read(name);
        Der validity = fields.next(Der.SEQUENCE);
        notBefore = time(validity.next());
        notAfter = time(validity.next());
        name = fields.next(Der.SEQUENCE);
        subject = name.encoded();
        commonName = SubjectName.read(name);
        key = new SubjectKey(fields.next(Der.SEQUENCE));
        fields.optional(Der.PRIMITIVE + 1);
        fields.optional(Der.PRIMITIVE + 2);
        boolean extended = version == 3 && fields.isNext(Der.CONSTRUCTED + 3);
        extensions = Extensions.read(extended ? fields.next().next(Der.SEQUENCE) : new Der(new byte[0]));
        signature = whole.next(Der.BIT_STRING).bits();
    }

    /** The same certificate, read by Go's rules. */
    public static ParsedCertificate of(X509Certificate certificate) throws CertificateException {
        return certificate instanceof ParsedCertificate parsed
                ? parsed
                : new ParsedCertificate(certificate.getEncoded());
    }

    private static Instant time(Der value) throws CertificateParsingException {
        String text = value.ascii();
        boolean shortYear = value.tag() == Der.UTC_TIME;
        Matcher parts = TIME.matcher(shortYear ? (text.compareTo("5") < 0 ? "20" : "19") + text : text);
        if (!parts.matches() || (!shortYear && (value.tag() != Der.GENERALIZED_TIME || parts.group(2) == null))) {
            throw Der.malformed("time");
        }
        try {
            String seconds = Objects.requireNonNullElse(parts.group(2), "00");
            return OffsetDateTime.parse(parts.group(1) + seconds + parts.group(3), TIME_FORMAT)
                    .toInstant();
        } catch (DateTimeParseException e) {
            throw new CertificateParsingException("x509: malformed time", e);
        }
    }

    /** The last common name of the subject; empty if there is none. */
    public String commonName() {
        return commonName;
    }

    /** The host names among the subject alternative names. */
    public List<String> hosts() {
        return List.copyOf(extensions.names.hosts());
    }

    /** The IP addresses among the subject alternative names. */
    public List<String> addresses() {
        return extensions.names.addresses().stream().map(AlternativeNames::text).toList();
    }

    /** Whether the key is of a kind and size that Go uses in a handshake. */
    public boolean hasKeyForTls() {
        return key.suitsTls();
    }

    /** kubeadm can issue such keys. */
    public boolean hasMlDsaKey() {
        return key.isMlDsa();
    }

    SubjectKey key() {
        return key;
    }

    Extensions extensions() {
        return extensions;
    }

    /** Go compares names by their bytes, and uses key identifiers only to decide which issuer to try first. */
    boolean isIssuedBy(ParsedCertificate other) {
        return Arrays.equals(issuer, other.subject);
    }

    /** Whether both stand for one authority, as its cross-signed and renewed certificates do. */
    boolean hasSameHolder(ParsedCertificate other) {
        return Arrays.equals(subject, other.subject)
                && key.isSameAs(other.key)
                && Arrays.equals(
                        extensions.values.get(Extensions.ALTERNATIVE_NAMES),
                        other.extensions.values.get(Extensions.ALTERNATIVE_NAMES));
    }

    void checkSignature(ParsedCertificate authority) throws CertificateException {
        authority.key.verify(new Der(algorithm), signed, signature);
    }

    @Override
    public void checkValidity() throws CertificateExpiredException, CertificateNotYetValidException {
        checkValidity(Date.from(Instant.now()));
    }

    @Override
    public void checkValidity(Date date) throws CertificateExpiredException, CertificateNotYetValidException {
        Instant now = date.toInstant();
        String text = "x509: certificate has expired or is not yet valid: current time "
                + now.truncatedTo(ChronoUnit.SECONDS);
        if (now.isBefore(notBefore)) {
            throw new CertificateNotYetValidException(text + " is before " + notBefore);
        }
        if (now.isAfter(notAfter)) {
            throw new CertificateExpiredException(text + " is after " + notAfter);
        }
    }

    /** @throws IllegalStateException when the runtime does not know the algorithm; see {@link #hasKeyForTls} */
    @Override
    public PublicKey getPublicKey() {
        try {
            return key.publicKey();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the public key of " + this + " cannot be used", e);
        }
    }

    @Override
    public void verify(PublicKey with) throws CertificateException {
        new SubjectKey(new Der(with.getEncoded()).next(Der.SEQUENCE)).verify(new Der(algorithm), signed, signature);
    }

    @Override
    public void verify(PublicKey with, String provider) throws CertificateException {
        verify(with);
    }

    @Override
    public byte[] getEncoded() {
        return encoded.clone();
    }

    @Override
    public byte[] getTBSCertificate() {
        return signed.clone();
    }

    @Override
    public int getVersion() {
        return version;
    }

    @Override
    public BigInteger getSerialNumber() {
        return serial;
    }

    @Override
    public X500Principal getIssuerX500Principal() {
        return principal(issuer);
    }

    @Override
    public X500Principal getSubjectX500Principal() {
        return principal(subject);
    }

    /** A name that the runtime cannot read is given as the empty one. Only messages and hints use it. */
    private static X500Principal principal(byte[] name) {
        try {
            return new X500Principal(name);
        } catch (IllegalArgumentException e) {
            return new X500Principal("");
        }
    }

    @Deprecated
    @Override
    public Principal getIssuerDN() {
        return getIssuerX500Principal();
    }

    @Deprecated
    @Override
    public Principal getSubjectDN() {
        return getSubjectX500Principal();
    }

    @Override
    public Date getNotBefore() {
        return Date.from(notBefore);
    }

    @Override
    public Date getNotAfter() {
        return Date.from(notAfter);
    }

    @Override
    public byte[] getSignature() {
        return signature.clone();
    }

    @Override
    public String getSigAlgName() {
        return SubjectKey.signatureName(algorithmId);
    }

    @Override
    public String getSigAlgOID() {
        return algorithmId;
    }

    @Override
    public byte @Nullable [] getSigAlgParams() {
        // The identifier is shorter than 128 bytes, so its length takes one byte.
        int start = 2 + algorithm[1];
        return start < 2 || start >= algorithm.length ? null : Arrays.copyOfRange(algorithm, start, algorithm.length);
    }

    /** Unique identifiers are obsolete, and not kept. */
    @Override
    public boolean @Nullable [] getIssuerUniqueID() {
        return null;
    }

    @Override
    public boolean @Nullable [] getSubjectUniqueID() {
        return null;
    }

    @Override
    public boolean @Nullable [] getKeyUsage() {
        boolean[] usage = new boolean[9];
        for (int bit = 0; bit < usage.length; bit++) {
            usage[bit] = (extensions.keyUsage & 0x8000 >> bit) != 0;
        }
        return extensions.keyUsage == 0 ? null : usage;
    }

    @Override
    public int getBasicConstraints() {
        return extensions.authority ? (int) Math.min(extensions.pathLength, Integer.MAX_VALUE) : -1;
    }

    @Override
    public boolean hasUnsupportedCriticalExtension() {
        return extensions.hasUnhandledCritical;
    }

    @Override
    public Set<String> getCriticalExtensionOIDs() {
        return Set.copyOf(extensions.critical);
    }

    @Override
    public Set<String> getNonCriticalExtensionOIDs() {
        return extensions.values.keySet().stream()
                .filter(id -> !extensions.critical.contains(id))
                .collect(Collectors.toSet());
    }

    @Override
    public byte @Nullable [] getExtensionValue(String oid) {
        byte[] value = extensions.values.get(oid);
        try {
            return value == null ? null : new DEROctetString(value).getEncoded();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String toString() {
        return "certificate " + serial.toString(16) + " of \"" + getSubjectX500Principal() + "\"";
    }
}
