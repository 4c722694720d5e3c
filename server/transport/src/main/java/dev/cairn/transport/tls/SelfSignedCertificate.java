package dev.cairn.transport.tls;

import dev.cairn.crypto.tls.TlsException;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Set;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.TBSCertificate;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A self-signed certificate and key of the server. Paths and properties are the same as etcd's, so that each server can
 * use the files that the other has created. Existing files are kept.
 */
public final class SelfSignedCertificate {
    /** A year in a certificate has four digits. */
    private static final int YEARS_MAX = 7000;

    private static final Logger LOG = LoggerFactory.getLogger(SelfSignedCertificate.class);
    private static final Set<PosixFilePermission> PRIVATE_DIRECTORY = PosixFilePermissions.fromString("rwx------");
    private static final Set<PosixFilePermission> PRIVATE_FILE = PosixFilePermissions.fromString("rw-------");
    private static final int DAYS_PER_YEAR = 365;
    private static final int SERIAL_BITS = 128;

    private final Path directory;

    public SelfSignedCertificate(Path directory) {
        this.directory = directory;
    }

    public Path certificateFile() {
        return directory.resolve("cert.pem").toAbsolutePath();
    }

    public Path keyFile() {
        return directory.resolve("key.pem").toAbsolutePath();
    }

    /** Creates both files unless both exist. */
    public void makeIfMissing(List<String> hosts, long validityYears) throws TlsException {
        makeIfMissing(hosts, validityYears, "secp521r1");
    }

    void makeIfMissing(List<String> hosts, long validityYears, String curve) throws TlsException {
        if (validityYears == 0) {
            throw new TlsException("selfSignedCertValidity is invalid,it should be greater than 0");
        }
        if (Files.exists(certificateFile()) && Files.exists(keyFile())) {
            return;
        }
        Instant start = Instant.now();
        Instant end = start.plus(Math.min(validityYears, YEARS_MAX) * DAYS_PER_YEAR, ChronoUnit.DAYS);
        LOG.atWarn()
                .setMessage("automatically generate certificates")
                .addKeyValue("certificate-validity-bound-not-after", end)
                .log();
        try {
            createDirectory();
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec(curve));
            KeyPair pair = generator.generateKeyPair();
            write(keyFile(), "PRIVATE KEY", pair.getPrivate().getEncoded());
            write(certificateFile(), "CERTIFICATE", certificate(pair, hosts, start, end));
        } catch (IOException | GeneralSecurityException e) {
            throw new TlsException("cannot generate the certificate in " + directory + ": " + e.getMessage(), e);
        }
        LOG.atInfo()
                .setMessage("created cert file")
                .addKeyValue("path", certificateFile())
                .log();
        LOG.atInfo()
                .setMessage("created key file")
                .addKeyValue("path", keyFile())
                .log();
    }

    private void createDirectory() throws IOException {
        Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(PRIVATE_DIRECTORY));
    }

    private static byte[] certificate(KeyPair pair, List<String> hosts, Instant start, Instant end)
            throws IOException, GeneralSecurityException {
        ExtensionsGenerator extensions = new ExtensionsGenerator();
        extensions.addExtension(
                Extension.keyUsage,
                true,
                new KeyUsage(KeyUsage.digitalSignature | KeyUsage.keyEncipherment | KeyUsage.cRLSign));
        extensions.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));
        extensions.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
        GeneralName[] names = names(hosts);
        if (names.length > 0) {
            extensions.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
        }
        return sign(pair, "O=etcd", "O=etcd", start, end, extensions);
    }

    /** Returns a certificate for the public key of an EC or RSA pair, signed with its private key. */
    public static byte[] sign(
            KeyPair pair, String issuer, String subject, Instant start, Instant end, ExtensionsGenerator extensions)
            throws IOException, GeneralSecurityException {
        boolean rsa = pair.getPublic().getAlgorithm().equals("RSA");
        AlgorithmIdentifier algorithm = rsa
                ? new AlgorithmIdentifier(PKCSObjectIdentifiers.sha256WithRSAEncryption, DERNull.INSTANCE)
                : new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA512);
        V3TBSCertificateGenerator generator = new V3TBSCertificateGenerator();
        generator.setSerialNumber(new ASN1Integer(new BigInteger(SERIAL_BITS, new SecureRandom())));
        generator.setSignature(algorithm);
        generator.setIssuer(new X500Name(issuer));
        generator.setSubject(new X500Name(subject));
        generator.setStartDate(new Time(Date.from(start)));
        generator.setEndDate(new Time(Date.from(end)));
        generator.setSubjectPublicKeyInfo(
                SubjectPublicKeyInfo.getInstance(pair.getPublic().getEncoded()));
        generator.setExtensions(extensions.generate());
        TBSCertificate content = generator.generateTBSCertificate();
        Signature signer = Signature.getInstance(rsa ? "SHA256withRSA" : "SHA512withECDSA");
        signer.initSign(pair.getPrivate());
        signer.update(content.getEncoded());
        ASN1EncodableVector parts = new ASN1EncodableVector();
        for (ASN1Encodable part : List.of(content, algorithm, new DERBitString(signer.sign()))) {
            parts.add(part);
        }
        return new DERSequence(parts).getEncoded();
    }

    private static GeneralName[] names(List<String> hosts) {
        List<GeneralName> names = new ArrayList<>();
        for (String host : hosts) {
            boolean address = host.indexOf(':') >= 0 || host.matches("[0-9.]+");
            names.add(new GeneralName(address ? GeneralName.iPAddress : GeneralName.dNSName, host));
        }
        return names.toArray(GeneralName[]::new);
    }

    /** Replaces a file by one PEM block, which only its owner may read. */
    public static void write(Path file, String type, byte[] encoded) throws IOException {
        StringWriter text = new StringWriter();
        try (PemWriter writer = new PemWriter(text)) {
            writer.writeObject(new PemObject(type, encoded));
        }
        Files.deleteIfExists(file);
        Files.createFile(file, PosixFilePermissions.asFileAttribute(PRIVATE_FILE));
        Files.writeString(file, text.toString(), StandardCharsets.US_ASCII);
    }
}
