package dev.cairn.training;

import dev.cairn.transport.tls.SelfSignedCertificate;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Instant;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;

/**
 * Files for mutual TLS on 127.0.0.1 with RSA, as most clusters have them. Only for the run that records the class
 * cache: the authority and the member have the same key, because a key takes long to generate. Immutable.
 */
record TrainingCertificates(Path authority, Path certificate, Path key) {
    private static final String ISSUER = "CN=training-ca";
    private static final int KEY_BITS = 2048;

    /** The clock of a machine that builds an image may be wrong. */
    private static final Instant END = Instant.parse("9999-01-01T00:00:00Z");

    /** Writes new files to an existing directory. */
    static TrainingCertificates create(Path directory) throws IOException, GeneralSecurityException {
        TrainingCertificates files = new TrainingCertificates(
                directory.resolve("ca.pem"), directory.resolve("cert.pem"), directory.resolve("key.pem"));
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(KEY_BITS);
        KeyPair pair = generator.generateKeyPair();
        SelfSignedCertificate.write(files.key, "PRIVATE KEY", pair.getPrivate().getEncoded());

        ExtensionsGenerator authority = new ExtensionsGenerator();
        authority.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
        issue(files.authority, pair, ISSUER, authority);

        ExtensionsGenerator member = new ExtensionsGenerator();
        member.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
        KeyPurposeId[] purposes = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
        member.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
        member.addExtension(
                Extension.subjectAlternativeName,
                false,
                new GeneralNames(new GeneralName(GeneralName.iPAddress, "127.0.0.1")));
        issue(files.certificate, pair, "CN=training", member);
        return files;
    }

    private static void issue(Path file, KeyPair pair, String subject, ExtensionsGenerator extensions)
            throws IOException, GeneralSecurityException {
        SelfSignedCertificate.write(
                file, "CERTIFICATE", SelfSignedCertificate.sign(pair, ISSUER, subject, Instant.EPOCH, END, extensions));
    }
}
