package dev.cairn.it.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.Seed;
import dev.cairn.testing.tls.Authority;
import dev.cairn.testing.tls.KeyFiles;
import java.nio.file.Path;
import java.security.KeyPair;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a handshake succeeds with Cairn if and only if it does with etcd, and with the same version. Method: openssl
 * offers both servers random versions, suites, groups, signatures and protocols, for each kind of key. It leaves out
 * the offers that {@code docs/reference/differences.md} lists.
 */
@Timeout(1800)
class HandshakeComparisonTest {
    private final long seed = Seed.choose();
    private final Random random = new Random(seed);

    @TempDir
    Path directory;

    @Test
    void shouldPermitTheSameHandshakes() throws Exception {
        compare(12);
    }

    @Test
    @Tag("long")
    @Tag("comparisons")
    void shouldPermitTheSameOfManyHandshakes() throws Exception {
        compare(Integer.getInteger("cairn.handshakes", 300));
    }

    private void compare(int offersPerKey) throws Exception {
        Authority authority = new Authority();
        Path certificate = directory.resolve("cert");
        Path key = directory.resolve("key");
        Authority.write(authority.issue("first"), certificate, key);
        int permitted = 0;
        try (TlsDuel duel = TlsDuel.secure(directory, "--cert-file=" + certificate, "--key-file=" + key)) {
            for (KeyPair keys :
                    List.of(KeyFiles.rsa(), KeyFiles.ec("secp256r1"), KeyFiles.ec("secp384r1"), KeyFiles.ed25519())) {
                Authority.write(authority.issue(keys, "SHA256withECDSA", List.of()), certificate, key);
                for (int i = 0; i < offersPerKey; i++) {
                    String[] offer = offer();
                    String what = Seed.replay(seed) + " " + keys.getPublic().getAlgorithm()
                            + keys.getPublic().getEncoded().length + " " + String.join(" ", offer);
                    String version = duel.same(
                            what, server -> TlsDuel.handshake(server, offer).replaceFirst(";.*", ""));
                    permitted += version.equals("failed") ? 0 : 1;
                }
            }
            duel.check();
        }
        assertThat(permitted).as(Seed.replay(seed)).isBetween(1, 4 * offersPerKey - 1);
    }

    private String[] offer() {
        List<String> offer = new ArrayList<>(List.of(
                // etcd reads its certificate anew only for a client that names a host.
                "-servername",
                "localhost",
                "-min_protocol",
                "TLSv1",
                "-max_protocol",
                List.of("TLSv1.1", "TLSv1.2", "TLSv1.2", "TLSv1.3", "TLSv1.3").get(random.nextInt(5))));
        String suites = some(
                ":",
                "ECDHE+AESGCM",
                "ECDHE+CHACHA20",
                "ECDHE+AES+SHA1",
                "ECDHE-RSA-AES128-SHA256",
                "ECDHE-ECDSA-AES256-SHA384",
                "DHE",
                "kRSA",
                "aNULL",
                "eNULL");
        offer.addAll(List.of("-cipher", (random.nextBoolean() ? "ALL" : suites) + ":@SECLEVEL=0"));
        sometimes(
                offer,
                "-ciphersuites",
                some(
                        ":",
                        "TLS_AES_128_GCM_SHA256",
                        "TLS_AES_256_GCM_SHA384",
                        "TLS_CHACHA20_POLY1305_SHA256",
                        "TLS_AES_128_CCM_SHA256"));
        sometimes(
                offer,
                "-groups",
                some(":", "X25519", "P-256", "P-384", "P-521", "P-224", "secp256k1", "brainpoolP256r1"));
        sometimes(
                offer,
                "-sigalgs",
                some(
                        ":",
                        "RSA+SHA1",
                        "RSA+SHA256",
                        "RSA+SHA512",
                        "rsa_pss_rsae_sha256",
                        "rsa_pss_pss_sha256",
                        "ECDSA+SHA1",
                        "ECDSA+SHA256:ECDSA+SHA384",
                        "ECDSA+SHA512:ECDSA+SHA384:ECDSA+SHA256",
                        "ed25519"));
        sometimes(offer, "-alpn", some(",", "h2", "http/1.1", "http/1.0", "grpc-exp", "spdy/3"));
        sometimes(offer, "-maxfraglen", "512");
        if (random.nextInt(4) == 0) {
            offer.add(List.of("-no_ticket", "-status", "-no_etm", "-fallback_scsv", "-no_middlebox", "-comp")
                    .get(random.nextInt(6)));
        }
        return offer.toArray(String[]::new);
    }

    private void sometimes(List<String> offer, String option, String value) {
        if (random.nextInt(3) == 0) {
            offer.addAll(List.of(option, value));
        }
    }

    private String some(String separator, String... choices) {
        List<String> all = new ArrayList<>(List.of(choices));
        Collections.shuffle(all, random);
        return String.join(separator, all.subList(0, 1 + random.nextInt(3)));
    }
}
