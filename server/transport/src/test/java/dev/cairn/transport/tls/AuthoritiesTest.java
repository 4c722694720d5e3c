package dev.cairn.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.crypto.Authorities;
import dev.cairn.crypto.tls.Certificates;
import dev.cairn.crypto.tls.TlsFile;
import dev.cairn.crypto.tls.TlsPath;
import dev.cairn.testing.tls.Authority;
import dev.cairn.testing.tls.KeyFiles;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PolicyConstraints;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which chains are accepted, of clients and of servers. The expected outcomes are those of Go 1.26. */
@Timeout(60)
class AuthoritiesTest {
    private static final Instant TOMORROW = Instant.now().plus(Duration.ofDays(1));

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # permitted          | excluded          | names                       | accepted
            DNS:good.test        |                   | DNS:good.test               | true
            DNS:good.test        |                   | DNS:a.b.GOOD.test           | true
            DNS:good.test        |                   | DNS:*.good.test             | true
            DNS:good.test        |                   | DNS:etcd_1.good.test        | true
            DNS:good.test        |                   |                             | true
            DNS:good.test        |                   | IP:127.0.0.1                | true
            DNS:good.test        |                   | DNS:bad.test                | false
            DNS:good.test        |                   | DNS:notgood.test            | false
            DNS:good.test        |                   | DNS:good.test DNS:bad.test  | false
            DNS:good.test        |                   | DNS:*.test                  | false
            DNS:a.test DNS:b.test|                   | DNS:b.test                  | true
            DNS:.good.test       |                   | DNS:a.good.test             | true
            DNS:.good.test       |                   | DNS:good.test               | false
            DNS:test             | DNS:bad.test      | DNS:good.test               | true
            DNS:test             | DNS:bad.test      | DNS:a.bad.test              | false
                                 | DNS:bad.test      | DNS:*.test                  | false
                                 | DNS:a.bad.test    | DNS:*.test                  | true
                                 | DNS:bad.test      | DNS:bad.test.               | false
                                 | DNS:              | DNS:good.test               | false
            IP:127.0.0.0/8       |                   | IP:127.1.2.3 DNS:any.test   | true
            IP:127.0.0.0/25      |                   | IP:127.0.0.128              | false
            IP:127.0.0.0/8       |                   | IP:::1                      | false
            IP:::1/128           |                   | IP:::1                      | true
                                 | IP:0.0.0.0/0      | IP:127.0.0.1                | false
                                 | IP:0.0.0.0/0      | IP:::1                      | true
            email:good.test      |                   | email:a@sub.good.test       | true
            email:good.test      |                   | email:a@bad.test            | false
            email:a@good.test    |                   | email:a@GOOD.test           | true
            email:a@good.test    |                   | email:A@good.test           | false
                                 | email:a@bad.test  | email:"a"@bad.test          | false
            URI:good.test        |                   | URI:spiffe://a.good.test/x  | true
            URI:good.test        |                   | URI:https://u@e_1.good.test:1 | true
            URI:good.test        |                   | URI:spiffe://bad.test/x     | false
                                 | URI:bad.test      | URI:https://127.0.0.1/      | false
            DNS:good.test        |                   | URI:urn:a:b                 | false
            """)
    void shouldApplyNameConstraintsWhereverTheAuthorityStands(
            @Nullable String permitted, @Nullable String excluded, @Nullable String names, boolean accepted)
            throws Exception {
        Extension limits = constraints(false, permitted, excluded);
        Extension[] named = names == null ? new Extension[0] : new Extension[] {alternatives(names)};
        Issuer limited = root("limited", authority(), limits);
        assertThat(accepts(List.of(limited), limited.issue("alice", named))).isEqualTo(accepted);
        Issuer below = limited.issue("below", authority());
        assertThat(accepts(List.of(limited), below.issue("alice", named), below))
                .isEqualTo(accepted);

        Issuer root = root("root", authority());
        Issuer middle = root.issue("middle", authority(), limits);
        Issuer leaf = middle.issue("alice", named);
        assertThat(accepts(List.of(root, middle), leaf)).isEqualTo(accepted);
        assertThat(accepts(List.of(root, middle), leaf, middle)).isEqualTo(accepted);
        assertThat(accepts(List.of(root), leaf, middle)).isEqualTo(accepted);
    }

    @Test
    void shouldApplyNameConstraintsToIntermediatesButNotToTheAuthorityItself() throws Exception {
        Extension bad = alternatives("DNS:bad.test");
        Issuer root = root("root", authority(), constraints(true, "DNS:good.test", null), bad);
        assertThat(accepts(List.of(root), root)).isTrue();
        assertThat(accepts(List.of(root), root.issue("alice"))).isTrue();
        Issuer middle = root.issue("middle", authority(), bad);
        assertThat(refusal(List.of(root), middle.issue("alice"), middle))
                .isEqualTo("x509: a root or intermediate certificate is not authorized to sign for this name:"
                        + " DNS name \"bad.test\" is not permitted by any constraint");
    }

    @Test
    void shouldLimitTheLengthOfThePath() throws Exception {
        for (int limit = 0; limit < 3; limit++) {
            Issuer root = root("root", authority());
            Issuer limited = root.issue(
                    "limited", Extension.create(Extension.basicConstraints, true, new BasicConstraints(limit)));
            Issuer first = limited.issue("first", authority());
            Issuer second = first.issue("second", authority());
            for (Issuer trusted : List.of(root, limited)) {
                assertThat(accepts(List.of(trusted), limited.issue("alice"), limited))
                        .isTrue();
                assertThat(accepts(List.of(trusted), first.issue("alice"), first, limited))
                        .isEqualTo(limit >= 1);
                assertThat(accepts(List.of(trusted), second.issue("alice"), limited, first, second))
                        .isEqualTo(limit >= 2);
            }
        }
    }

    @Test
    void shouldRefuseAnUnfitAuthorityUnlessAnotherPathIsValid() throws Exception {
        Issuer fit = root("root", authority());
        Issuer middle = fit.issue("middle", authority());
        Issuer leaf = middle.issue("alice", alternatives("DNS:bad.test"));
        for (Issuer unfit : unfitCopies(fit, fit)) {
            assertThat(accepts(List.of(unfit), leaf, middle)).isFalse();
            assertThat(accepts(List.of(unfit, fit), leaf, middle)).isTrue();
            assertThat(accepts(List.of(fit, unfit), leaf, middle)).isTrue();
        }
        Issuer top = root("top", authority());
        Issuer crossSigned = top.sign(fit.name(), fit.keys(), TOMORROW, authority());
        for (Issuer unfit : unfitCopies(fit, top)) {
            assertThat(accepts(List.of(top), leaf, middle, unfit)).isFalse();
            assertThat(accepts(List.of(top), leaf, middle, unfit, crossSigned)).isTrue();
            assertThat(accepts(List.of(unfit, top), leaf, middle, unfit, crossSigned))
                    .isTrue();
        }
    }

    /** Certificates with the name and key of the authority, each with one flaw. */
    private static List<Issuer> unfitCopies(Issuer of, Issuer signer) throws Exception {
        List<Issuer> copies = new ArrayList<>();
        copies.add(signer.sign(of.name(), of.keys(), Instant.now().minusSeconds(60), authority()));
        copies.add(signer.sign(of.name(), of.keys(), TOMORROW, alternatives("DNS:no.authority.test")));
        for (BasicConstraints flaw : List.of(new BasicConstraints(0), new BasicConstraints(false))) {
            copies.add(signer.sign(
                    of.name(), of.keys(), TOMORROW, Extension.create(Extension.basicConstraints, true, flaw)));
        }
        for (Extension flaw : List.of(
                constraints(true, "DNS:good.test", null),
                constraints(true, "dirName:CN=alice", null),
                Extension.create(new ASN1ObjectIdentifier("1.2.3.4"), true, DERNull.INSTANCE),
                Extension.create(
                        Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_codeSigning)))) {
            copies.add(signer.sign(of.name(), of.keys(), TOMORROW, authority(), flaw));
        }
        return copies;
    }

    @Test
    void shouldIgnoreOtherKindsOfConstraintsThatAreNotCritical() throws Exception {
        Issuer root = root("root", authority(), constraints(false, "dirName:O=other", null));
        assertThat(accepts(List.of(root), root.issue("alice"))).isTrue();
    }

    @Test
    void shouldApplyThePolicyConstraintsOfIntermediates() throws Exception {
        Extension explicit =
                Extension.create(Extension.policyConstraints, true, new PolicyConstraints(BigInteger.ONE, null));
        Issuer root = root("root", authority());
        Issuer middle = root.issue("middle", authority(), explicit);
        assertThat(accepts(List.of(root), middle.issue("alice"), middle)).isFalse();
        assertThat(accepts(List.of(middle), middle.issue("alice"))).isTrue();
    }

    @Test
    void shouldRefuseForgedLinks() throws Exception {
        Issuer root = root("root", authority());
        Issuer middle = root.issue("middle", authority());
        Issuer forged = root("root", authority()).issue("middle", authority());
        assertThat(accepts(List.of(root), forged.issue("alice"), forged)).isFalse();
        assertThat(accepts(List.of(root), forged.issue("alice"), middle)).isFalse();
        assertThat(refusal(List.of(root), middle.issue("alice")))
                .isEqualTo("x509: certificate signed by unknown authority");
    }

    @Test
    void shouldEndTheSearchAmongCertificatesThatAllSignEachOther() throws Exception {
        Issuer loop = root("loop", authority());
        Issuer[] sent = new Issuer[20];
        sent[0] = loop.issue("alice");
        for (int i = 1; i < sent.length; i++) {
            sent[i] = loop.sign(loop.name(), loop.keys(), TOMORROW, authority(), alternatives("DNS:n" + i));
        }
        assertThat(accepts(List.of(root("root", authority())), sent)).isFalse();
    }

    /** An intermediate with the name of another one must not profit from a signature that was checked before. */
    @Test
    void shouldRememberASignatureOnlyForItsCertificateAndIssuer() throws Exception {
        Issuer root = root("root", authority());
        Issuer real = root.issue("between", authority());
        Issuer namesake = root.issue("between", authority());
        X509Certificate alice = real.issue("alice").certificate();
        Authorities authorities = Certificates.authorities(
                new TlsFile(TlsPath.of("ca", Path.of("ca")), pem(List.of(root)).getBytes(StandardCharsets.US_ASCII)));
        for (int round = 0; round < 2; round++) {
            assertThat(authorities.trustsAtAnyTime(new X509Certificate[] {alice, real.certificate()}, false))
                    .isTrue();
            assertThat(authorities.trustsAtAnyTime(new X509Certificate[] {alice, namesake.certificate()}, false))
                    .isFalse();
            X509Certificate other = namesake.issue("alice").certificate();
            assertThat(authorities.trustsAtAnyTime(new X509Certificate[] {other, real.certificate()}, false))
                    .isFalse();
        }
    }

    private static boolean accepts(List<Issuer> trusted, Issuer... sent) throws Exception {
        return refusal(trusted, sent) == null;
    }

    /** Returns the reason, which must be the same for a client and a server; null if the chain is accepted. */
    private static @Nullable String refusal(List<Issuer> trusted, Issuer... sent) throws Exception {
        Authorities authorities = Certificates.authorities(
                new TlsFile(TlsPath.of("ca", Path.of("ca")), pem(trusted).getBytes(StandardCharsets.US_ASCII)));
        X509Certificate[] chain = Arrays.stream(sent).map(Issuer::certificate).toArray(X509Certificate[]::new);
        String ofClient = null;
        String ofServer = null;
        try {
            authorities.checkClient(chain);
        } catch (CertificateException e) {
            ofClient = withoutCurrentTime(e);
        }
        try {
            authorities.checkServer(chain);
        } catch (CertificateException e) {
            ofServer = withoutCurrentTime(e);
        }
        assertThat(ofServer).isEqualTo(ofClient);
        return ofClient;
    }

    /** The refusal of an expired certificate names the current second, which may differ between two checks. */
    private static String withoutCurrentTime(CertificateException refusal) {
        return String.valueOf(refusal.getMessage()).replaceFirst("current time \\S+", "current time");
    }

    private static String pem(List<Issuer> all) throws Exception {
        StringBuilder text = new StringBuilder();
        for (Issuer one : all) {
            text.append(Authority.pem("CERTIFICATE", one.certificate().getEncoded()));
        }
        return text.toString();
    }

    private record Issuer(String name, KeyPair keys, X509Certificate certificate) {
        Issuer issue(String subject, Extension... extensions) throws Exception {
            return sign(subject, KeyFiles.ec("secp256r1"), TOMORROW, extensions);
        }

        Issuer sign(String subject, KeyPair subjectKeys, Instant end, Extension... extensions) throws Exception {
            return signed(name, keys, subject, subjectKeys, end, extensions);
        }
    }

    private static Issuer root(String name, Extension... extensions) throws Exception {
        KeyPair keys = KeyFiles.ec("secp256r1");
        return signed(name, keys, name, keys, TOMORROW, extensions);
    }

    private static Issuer signed(
            String issuer, KeyPair issuerKeys, String subject, KeyPair keys, Instant end, Extension... extensions)
            throws Exception {
        var builder = new JcaX509v3CertificateBuilder(
                new X500Name("CN=" + issuer),
                BigInteger.ONE,
                Date.from(Instant.EPOCH),
                Date.from(end),
                new X500Name("CN=" + subject),
                keys.getPublic());
        for (Extension extension : extensions) {
            builder.addExtension(extension);
        }
        var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(issuerKeys.getPrivate());
        return new Issuer(subject, keys, new JcaX509CertificateConverter().getCertificate(builder.build(signer)));
    }

    private static Extension authority() throws IOException {
        return Extension.create(Extension.basicConstraints, true, new BasicConstraints(true));
    }

    private static Extension alternatives(String names) throws IOException {
        return Extension.create(Extension.subjectAlternativeName, false, new GeneralNames(names(names)));
    }

    private static Extension constraints(boolean critical, @Nullable String permitted, @Nullable String excluded)
            throws IOException {
        return Extension.create(
                Extension.nameConstraints, critical, new NameConstraints(subtrees(permitted), subtrees(excluded)));
    }

    private static GeneralSubtree @Nullable [] subtrees(@Nullable String names) {
        return names == null
                ? null
                : Arrays.stream(names(names)).map(GeneralSubtree::new).toArray(GeneralSubtree[]::new);
    }

    /** @param names as openssl writes them, separated by spaces */
    private static GeneralName[] names(String names) {
        return Arrays.stream(names.split(" "))
                .map(name -> name.split(":", 2))
                .map(parts -> new GeneralName(
                        switch (parts[0]) {
                            case "DNS" -> GeneralName.dNSName;
                            case "IP" -> GeneralName.iPAddress;
                            case "email" -> GeneralName.rfc822Name;
                            case "URI" -> GeneralName.uniformResourceIdentifier;
                            default -> GeneralName.directoryName;
                        },
                        parts[1]))
                .toArray(GeneralName[]::new);
    }
}
