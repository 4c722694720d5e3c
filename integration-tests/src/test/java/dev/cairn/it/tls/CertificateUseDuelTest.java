package dev.cairn.it.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.NetscapeCertType;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the same client certificates are accepted as by etcd, for all key usages that they and their CA certificate may
 * declare. Method: certificates as common guides create them, and random ones, presented to both servers.
 */
@Timeout(300)
class CertificateUseDuelTest {
    private static final int RANDOM = 40;
    private static final String TAKEN = "200";
    private static final String REFUSED = "refused";

    @TempDir
    Path directory;

    private final Authority authority;
    private final Authority.Issued client;
    private final Map<String, Authority> issuers = new LinkedHashMap<>();

    CertificateUseDuelTest() throws GeneralSecurityException, IOException {
        authority = new Authority();
        client = authority.issue("client");
        Instant end = Instant.now().plus(Duration.ofDays(1));
        Extension signs = extension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign));
        Extension isAuthority = extension(Extension.basicConstraints, true, new BasicConstraints(true));
        issuers.put("plain", new Authority("plain", end, List.of(isAuthority)));
        issuers.put("signing", new Authority("signing", end, List.of(isAuthority, signs)));
        issuers.put("expired", new Authority("expired", Instant.now().minusSeconds(60), List.of(isAuthority)));
        issuers.put("bare", new Authority("bare", end, List.of()));
        issuers.put(
                "no authority",
                new Authority(
                        "no authority",
                        end,
                        List.of(extension(Extension.basicConstraints, true, new BasicConstraints(false)))));
        issuers.put(
                "not signing",
                new Authority(
                        "not signing",
                        end,
                        List.of(
                                isAuthority,
                                extension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature)))));
        issuers.put(
                "for servers",
                new Authority("for servers", end, List.of(isAuthority, uses(false, KeyPurposeId.id_kp_serverAuth))));
    }

    private static Extension extension(ASN1ObjectIdentifier id, boolean critical, ASN1Encodable value)
            throws IOException {
        return Extension.create(id, critical, value);
    }

    private static Extension uses(boolean critical, KeyPurposeId... purposes) throws IOException {
        return extension(Extension.extendedKeyUsage, critical, new ExtendedKeyUsage(purposes));
    }

    @Test
    void shouldAcceptTheCertificatesThatEtcdAccepts() throws Exception {
        Files.writeString(directory.resolve("ca"), authority.pem());
        for (Authority issuer : issuers.values()) {
            Files.writeString(directory.resolve("ca"), issuer.pem(), java.nio.file.StandardOpenOption.APPEND);
        }
        Authority.write(authority.issue("server", "127.0.0.1"), directory.resolve("cert"), directory.resolve("key"));
        long seed = Seed.choose();
        try (TlsDuel duel = TlsDuel.secure(
                directory,
                "--cert-file=" + directory.resolve("cert"),
                "--key-file=" + directory.resolve("key"),
                "--trusted-ca-file=" + directory.resolve("ca"),
                "--client-cert-auth")) {
            Authority signing = issuer("signing");
            for (int usage : new int[] {
                KeyUsage.keyEncipherment | KeyUsage.dataEncipherment,
                KeyUsage.keyAgreement,
                KeyUsage.nonRepudiation,
                KeyUsage.digitalSignature
            }) {
                assertThat(outcome(duel, "key usage " + usage, signing, keyUsage(usage)))
                        .isEqualTo(TAKEN);
            }
            assertThat(outcome(duel, "for servers", signing, uses(false, KeyPurposeId.id_kp_serverAuth)))
                    .isEqualTo(REFUSED);
            assertThat(outcome(duel, "Netscape server", signing, netscape(NetscapeCertType.sslServer)))
                    .isEqualTo(TAKEN);
            for (String issuer : issuers.keySet()) {
                outcome(duel, "issued by " + issuer, issuer(issuer));
                duel.same("itself " + issuer, server -> get(server, itself(issuer)));
            }
            SSLContext weak = context(issuer("plain").issue(client.keys(), "SHA1withECDSA", List.of()));
            duel.same("SHA-1", server -> get(server, weak));
            Random random = new Random(seed);
            for (int i = 0; i < RANDOM; i++) {
                outcome(duel, Seed.replay(seed) + ", certificate " + i, signing, extensions(random));
            }
            duel.check();
        }
    }

    private Authority issuer(String name) {
        return java.util.Objects.requireNonNull(issuers.get(name));
    }

    private SSLContext itself(String name) {
        return context(issuer(name).root());
    }

    private SSLContext context(Authority.Issued shown) {
        try {
            return authority.context(shown);
        } catch (GeneralSecurityException | IOException e) {
            throw new AssertionError(e);
        }
    }

    private static Extension keyUsage(int usage) throws IOException {
        return extension(Extension.keyUsage, true, new KeyUsage(usage));
    }

    private static Extension netscape(int type) throws IOException {
        return extension(MiscObjectIdentifiers.netscapeCertType, false, new NetscapeCertType(type));
    }

    private static Extension[] extensions(Random random) throws IOException {
        List<Extension> extensions = new ArrayList<>();
        if (random.nextInt(4) > 0) {
            extensions.add(extension(Extension.keyUsage, random.nextBoolean(), new KeyUsage(1 + random.nextInt(0xff))));
        }
        if (random.nextBoolean()) {
            KeyPurposeId[] purposes = Stream.of(
                            KeyPurposeId.id_kp_clientAuth,
                            KeyPurposeId.id_kp_serverAuth,
                            KeyPurposeId.id_kp_codeSigning,
                            KeyPurposeId.id_kp_emailProtection,
                            KeyPurposeId.anyExtendedKeyUsage)
                    .filter(purpose -> random.nextInt(3) == 0)
                    .toArray(KeyPurposeId[]::new);
            if (purposes.length > 0) {
                extensions.add(uses(random.nextBoolean(), purposes));
            }
        }
        if (random.nextInt(3) == 0) {
            extensions.add(netscape(1 + random.nextInt(0xff)));
        }
        if (random.nextInt(3) == 0) {
            extensions.add(extension(
                    Extension.basicConstraints, random.nextBoolean(), new BasicConstraints(random.nextBoolean())));
        }
        if (random.nextInt(6) == 0) {
            extensions.add(extension(new ASN1ObjectIdentifier("1.2.3.4"), random.nextBoolean(), DERNull.INSTANCE));
        }
        return extensions.toArray(Extension[]::new);
    }

    private String outcome(TlsDuel duel, String what, Authority issuer, Extension... extensions)
            throws GeneralSecurityException {
        Authority.Issued shown = issuer.issue(client.keys(), "SHA256withECDSA", List.of(extensions));
        SSLContext context = context(shown);
        return duel.same(what + "\n" + shown.certificate(), server -> get(server, context));
    }

    private static String get(ServerProcess server, SSLContext context) {
        HttpClient http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(context)
                .build();
        try {
            return String.valueOf(http.send(
                            HttpRequest.newBuilder(URI.create(TlsDuel.url(server) + "/version"))
                                    .timeout(TlsDuel.LIMIT)
                                    .build(),
                            HttpResponse.BodyHandlers.discarding())
                    .statusCode());
        } catch (HttpTimeoutException e) {
            throw new AssertionError("neither taken nor refused", e);
        } catch (IOException e) {
            return REFUSED;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }
}
