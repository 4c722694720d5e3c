package dev.cairn.crypto.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ApplicationTlsTest {
    private final Authority authority = new Authority();

    @TempDir
    Path directory;

    @Test
    void shouldNoticeARenewalThatKeepsTheSizeAndTimeOfTheFile() throws Exception {
        Path both = directory.resolve("both.pem");
        writeWithFixedStamp(both, authority.expired(Authority.Use.CLIENT, "anna"));
        ApplicationTls tls = new ApplicationTls(null, new ApplicationTls.Identity(both, both));
        assertThat(tls.invalidDates().orElseThrow()).contains(both + " is valid only from");

        writeWithFixedStamp(both, authority.client("anna"));
        SSLContext renewed = tls.get();
        assertThat(tls.invalidDates()).isEmpty();

        Files.delete(both);
        assertThat(tls.get()).isSameAs(renewed);
    }

    @Test
    void shouldSkipAnAuthorityThatOnlyTheJdkParses() throws Exception {
        Path bundle = Files.writeString(directory.resolve("ca.pem"), withNegativeSerial() + authority.pem());
        X509Certificate[] chain = {authority.server("EC", "localhost").certificate()};

        assertThat(Certificates.authorities(TlsFile.read(TlsPath.ofApplication(bundle)))
                        .checkServer(chain))
                .hasSize(2);
        assertThatThrownBy(DialTls.builder().authorities(TlsPath.of("cacert", bundle))::build)
                .hasMessageContainingAll("--cacert", "negative serial number");

        Files.writeString(bundle, withNegativeSerial());
        assertThatThrownBy(() -> new ApplicationTls(bundle, null))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("cannot use " + bundle
                        + ": the certificate on line 1 is malformed (x509: negative serial number)");
    }

    @Test
    void shouldNotTrustAnIndentedOrQuotedAuthority() throws Exception {
        Authority retired = new Authority("retired");
        for (String inset : List.of(retired.pem().indent(2), '"' + retired.pem().strip() + "\"\n")) {
            assertThatThrownBy(() -> check(inset + authority.pem(), retired)).isInstanceOf(CertificateException.class);
            check(inset + authority.pem(), authority);
            assertThatThrownBy(() -> check(inset, retired)).hasMessageContaining("line 1: the CERTIFICATE is indented");
        }
        check("\ufeff" + retired.pem() + authority.pem(), retired);
    }

    @Test
    void shouldRefuseMlDsaByNameUnlessABundleHasOtherAuthorities() throws Exception {
        KeyPair keys = KeyPairGenerator.getInstance("ML-DSA-65", new BouncyCastleProvider())
                .generateKeyPair();
        Authority.Issued issued = authority.issue(keys, "SHA256withECDSA", List.of());
        Path certificate = directory.resolve("ml-dsa.crt");
        Path key = directory.resolve("ml-dsa.key");
        Authority.write(issued, certificate, key);

        assertThatThrownBy(() -> TlsIdentity.of(
                        TlsFile.read(TlsPath.of("cert-file", certificate)), TlsFile.read(TlsPath.of("key-file", key))))
                .hasMessageContainingAll(certificate.toString(), "ML-DSA");
        String pem = issued.certificatePem();
        assertThatThrownBy(() -> check(pem, authority)).hasMessageContainingAll("ca.pem", "ML-DSA");
        check(pem + authority.pem(), authority);
    }

    private void check(String bundle, Authority issuer) throws Exception {
        Path file = Files.writeString(directory.resolve("ca.pem"), bundle);
        X509Certificate[] chain = {issuer.server("EC", "localhost").certificate()};
        Certificates.authorities(TlsFile.read(TlsPath.of("cacert", file))).checkServer(chain);
    }

    private static void writeWithFixedStamp(Path file, Authority.Issued issued) throws IOException {
        Files.writeString(file, "%-4096s".formatted(issued.certificatePem() + issued.keyPem()));
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
    }

    /** The signature becomes invalid, but nobody checks that of a trusted certificate. */
    private static String withNegativeSerial() throws Exception {
        ASN1Encodable[] parts = ASN1Sequence.getInstance(
                        new Authority("old").certificate().getEncoded())
                .toArray();
        ASN1Encodable[] fields = ASN1Sequence.getInstance(parts[0]).toArray();
        fields[1] = new ASN1Integer(-1);
        parts[0] = new DERSequence(fields);
        return Authority.pem("CERTIFICATE", new DERSequence(parts).getEncoded());
    }
}
