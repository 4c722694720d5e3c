package dev.cairn.testing.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Object;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DLSequence;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLNumber;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;
import org.jspecify.annotations.Nullable;

/**
 * A certificate authority for tests. Its certificates are valid for both sides of a connection unless requested
 * otherwise. Files are replaced atomically, so a running server reads either the old or the new content. Immutable.
 */
public final class Authority {
    private static final Duration VALID = Duration.ofDays(1);
    private static final AtomicLong SERIALS = new AtomicLong(1);
    private static final String SIGNATURE = "SHA256withECDSA";
    private static final char[] PASSWORD = "x".toCharArray();

    /** The index of the subject in the signed part of a certificate. */
    private static final int SUBJECT = 5;

    /** The intended use of a certificate. */
    public enum Use {
        ANY,
        SERVER,
        CLIENT
    }

    /** A certificate and its key. */
    public record Issued(X509Certificate certificate, KeyPair keys) {
        public String certificatePem() throws IOException {
            try {
                return pem("CERTIFICATE", certificate.getEncoded());
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException(e);
            }
        }

        /** The key in PKCS #8. */
        public String keyPem() throws IOException {
            return pem("PRIVATE KEY", keys.getPrivate().getEncoded());
        }

        /** The key in PKCS #1 (RSA) or SEC1 (EC). */
        public String traditionalKeyPem() throws IOException {
            PrivateKeyInfo key = PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded());
            if (keys.getPrivate().getAlgorithm().equals("RSA")) {
                return pem(
                        "RSA PRIVATE KEY",
                        key.parsePrivateKey().toASN1Primitive().getEncoded());
            }
            BigInteger secret = ECPrivateKey.getInstance(key.parsePrivateKey()).getKey();
            ASN1Encodable curve = key.getPrivateKeyAlgorithm().getParameters();
            return pem("EC PRIVATE KEY", new ECPrivateKey(256, secret, curve).getEncoded());
        }

        public void writeCertificate(Path file) throws IOException {
            replace(file, certificatePem());
        }

        public void writeKey(Path file) throws IOException {
            replace(file, keyPem());
        }
    }

    private final X500Name name;
    private final KeyPair keys = keys("EC");
    private final X509Certificate certificate;

    public Authority() {
        this("authority");
    }

    public Authority(String commonName) {
        this(commonName, tomorrow(), List.of(extension(Extension.basicConstraints, true, new BasicConstraints(true))));
    }

    /** Creates an authority whose own certificate has exactly these extensions. */
    public Authority(String commonName, Instant end, List<Extension> extensions) {
        name = new X500Name("CN=" + commonName);
        certificate = sign(name, keys, SIGNATURE, end, extensions);
    }

    /** @param alternatives the hosts and addresses for which the certificate is valid */
    public Issued issue(String commonName, String... alternatives) {
        return issue("EC", Use.ANY, commonName, alternatives);
    }

    /** @param algorithm of the key: {@code EC}, {@code RSA} or {@code Ed25519} */
    public Issued issue(String algorithm, Use use, String commonName, String... alternatives) {
        return issue(algorithm, use, tomorrow(), new X500Name("CN=" + commonName), alternatives);
    }

    /** Issues a certificate for the given keys with exactly these extensions and the common name {@code client}. */
    public Issued issue(KeyPair subjectKeys, String signature, List<Extension> extensions) {
        return new Issued(sign(new X500Name("CN=client"), subjectKeys, signature, tomorrow(), extensions), subjectKeys);
    }

    /** @param algorithm of the key: {@code EC}, {@code RSA} or {@code Ed25519} */
    public Issued server(String algorithm, String... alternatives) {
        return issue(algorithm, Use.SERVER, "server", alternatives);
    }

    public Issued client(String commonName, String... alternatives) {
        return issue("EC", Use.CLIENT, commonName, alternatives);
    }

    public Issued client(X500Name subject) {
        return issue("EC", Use.CLIENT, tomorrow(), subject);
    }

    public Issued client(String commonName, Instant end) {
        return issue("EC", Use.CLIENT, end, new X500Name("CN=" + commonName));
    }

    public Issued expired(Use use, String commonName, String... alternatives) {
        return issue(
                "EC", use, Instant.now().minus(Duration.ofHours(1)), new X500Name("CN=" + commonName), alternatives);
    }

    /** Issues a certificate whose subject has no common name. */
    public Issued nameless() {
        return issue("EC", Use.ANY, tomorrow(), new X500Name("O=proxy"));
    }

    /**
     * Issues a certificate for the keys of another one, with a subject that is inserted byte by byte, even if it is
     * invalid.
     */
    public Issued reissue(Issued other, ASN1Sequence subject) throws GeneralSecurityException, IOException {
        ASN1EncodableVector content = new ASN1EncodableVector();
        for (ASN1Encodable element :
                ASN1Sequence.getInstance(other.certificate().getTBSCertificate())) {
            content.add(content.size() == SUBJECT ? subject : element);
        }
        byte[] encoded = new DLSequence(content).getEncoded(ASN1Encoding.DL);
        Signature signer = Signature.getInstance(SIGNATURE);
        signer.initSign(keys.getPrivate());
        signer.update(encoded);
        ASN1EncodableVector signed = new ASN1EncodableVector();
        signed.add(ASN1Sequence.getInstance(encoded));
        signed.add(new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256));
        signed.add(new DERBitString(signer.sign()));
        return new Issued(
                (X509Certificate) CertificateFactory.getInstance("X.509")
                        .generateCertificate(
                                new ByteArrayInputStream(new DLSequence(signed).getEncoded(ASN1Encoding.DL))),
                other.keys());
    }

    public X509Certificate certificate() {
        return certificate;
    }

    /** The certificate and key of the authority itself. */
    public Issued root() {
        return new Issued(certificate, keys);
    }

    /** The certificate of the authority in PEM format. */
    public String pem() throws IOException {
        return root().certificatePem();
    }

    public void write(Path file) throws IOException {
        root().writeCertificate(file);
    }

    public static void write(Issued issued, Path certificate, Path key) throws IOException {
        issued.writeCertificate(certificate);
        issued.writeKey(key);
    }

    /** Writes a revocation list in DER format. */
    public void writeRevocations(Path file, Issued... revoked) throws IOException {
        JcaX509v2CRLBuilder list = new JcaX509v2CRLBuilder(certificate.getSubjectX500Principal(), new Date());
        for (Issued one : revoked) {
            list.addCRLEntry(one.certificate().getSerialNumber(), new Date(), 0);
        }
        // etcd's decoder requires the time of the next update and a CRL number.
        list.setNextUpdate(Date.from(tomorrow()));
        list.addExtension(Extension.cRLNumber, false, new CRLNumber(BigInteger.ONE));
        replace(file, list.build(signer(SIGNATURE)).getEncoded());
    }

    /** Writes a trust store for the JVM, with the password {@code x}. */
    public void writeStore(Path file) throws GeneralSecurityException, IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            anchors(List.of(this)).store(out, PASSWORD);
        }
    }

    /** For clients that trust this authority and present the certificate, if there is one. */
    public SSLContext context(@Nullable Issued presented) throws GeneralSecurityException, IOException {
        return context(presented, List.of(this));
    }

    /** For clients that trust these authorities and present the certificate, if there is one. */
    public static SSLContext context(@Nullable Issued presented, List<Authority> trusted)
            throws GeneralSecurityException, IOException {
        // Faster than PKCS #12, which derives a key from the password each time.
        KeyStore identity = KeyStore.getInstance("JKS");
        identity.load(null, null);
        if (presented != null) {
            identity.setKeyEntry(
                    "own", presented.keys().getPrivate(), PASSWORD, new Certificate[] {presented.certificate()});
        }
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(identity, PASSWORD);
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(anchors(trusted));
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    public static String pem(String type, byte[] encoded) throws IOException {
        StringWriter text = new StringWriter();
        try (PemWriter writer = new PemWriter(text)) {
            writer.writeObject(new PemObject(type, encoded));
        }
        return text.toString();
    }

    private Issued issue(String algorithm, Use use, Instant end, X500Name subject, String... alternatives) {
        List<Extension> extensions = new ArrayList<>();
        extensions.add(extension(Extension.basicConstraints, true, new BasicConstraints(false)));
        if (use != Use.ANY) {
            KeyPurposeId purpose = use == Use.SERVER ? KeyPurposeId.id_kp_serverAuth : KeyPurposeId.id_kp_clientAuth;
            extensions.add(extension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purpose)));
        }
        if (alternatives.length > 0) {
            GeneralName[] names =
                    Arrays.stream(alternatives).map(Authority::alternative).toArray(GeneralName[]::new);
            extensions.add(extension(Extension.subjectAlternativeName, false, new GeneralNames(names)));
        }
        KeyPair subjectKeys = keys(algorithm);
        return new Issued(sign(subject, subjectKeys, SIGNATURE, end, extensions), subjectKeys);
    }

    private X509Certificate sign(
            X500Name subject, KeyPair subjectKeys, String signature, Instant end, List<Extension> extensions) {
        var builder = new JcaX509v3CertificateBuilder(
                name,
                BigInteger.valueOf(SERIALS.getAndIncrement()),
                Date.from(Instant.now().minus(VALID)),
                Date.from(end),
                subject,
                subjectKeys.getPublic());
        try {
            for (Extension extension : extensions) {
                builder.addExtension(extension);
            }
            return new JcaX509CertificateConverter().getCertificate(builder.build(signer(signature)));
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private ContentSigner signer(String signature) {
        try {
            return new JcaContentSignerBuilder(signature).build(keys.getPrivate());
        } catch (OperatorCreationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static GeneralName alternative(String host) {
        boolean isAddress = host.matches("[0-9.]+|[0-9a-f:]*:[0-9a-f:]*");
        return new GeneralName(isAddress ? GeneralName.iPAddress : GeneralName.dNSName, host);
    }

    private static Extension extension(ASN1ObjectIdentifier id, boolean critical, ASN1Object value) {
        try {
            return Extension.create(id, critical, value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static KeyStore anchors(List<Authority> trusted) throws GeneralSecurityException, IOException {
        KeyStore anchors = KeyStore.getInstance("PKCS12");
        anchors.load(null, null);
        for (Authority authority : trusted) {
            anchors.setCertificateEntry("authority-" + anchors.size(), authority.certificate());
        }
        return anchors;
    }

    private static KeyPair keys(String algorithm) {
        try {
            return switch (algorithm) {
                case "EC" -> KeyFiles.ec("secp256r1");
                case "RSA" -> KeyFiles.rsa();
                case "Ed25519" -> KeyFiles.ed25519();
                default -> throw new IllegalArgumentException("unknown key algorithm " + algorithm);
            };
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Instant tomorrow() {
        return Instant.now().plus(VALID);
    }

    private static void replace(Path file, String text) throws IOException {
        replace(file, text.getBytes(StandardCharsets.US_ASCII));
    }

    private static void replace(Path file, byte[] content) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".new");
        Files.write(next, content);
        Files.move(next, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
    }
}
