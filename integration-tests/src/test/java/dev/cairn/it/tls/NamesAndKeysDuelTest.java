package dev.cairn.it.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.tls.Authority;
import dev.cairn.testing.tls.KeyFiles;
import dev.cairn.testing.tls.TlsClient;
import java.net.URI;
import java.nio.file.Path;
import java.security.KeyPair;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: client and peer ports serve each combination of host name, key type, key usage and TLS version, as etcd does.
 * Method: one pair of servers whose certificate is replaced; client and server present the same one.
 */
@Tag("long")
@Tag("comparisons")
@Timeout(300)
class NamesAndKeysDuelTest {
    private static final String SERVED = "[FULL_HANDSHAKE, FULL_HANDSHAKE]";

    private final Authority authority = new Authority();

    @TempDir
    Path directory;

    @Test
    void shouldServeEachCombination() throws Exception {
        Map<String, KeyPair> keys = new TreeMap<>(Map.of(
                "RSA", KeyFiles.rsa(),
                "P-256", KeyFiles.ec("secp256r1"),
                "P-384", KeyFiles.ec("secp384r1"),
                "P-521", KeyFiles.ec("secp521r1"),
                "Ed25519", KeyFiles.ed25519()));
        authority.write(directory.resolve("ca"));
        Authority.Issued shown = authority.issue("first");
        Authority.write(shown, directory.resolve("cert"), directory.resolve("key"));
        try (TlsDuel duel = TlsDuel.start(directory, this::flags)) {
            for (Map.Entry<String, KeyPair> key : keys.entrySet()) {
                for (int usage : new int[] {KeyUsage.digitalSignature, KeyUsage.keyEncipherment}) {
                    shown = authority.issue(
                            key.getValue(),
                            "SHA256withECDSA",
                            List.of(Extension.create(Extension.keyUsage, true, new KeyUsage(usage))));
                    Authority.write(shown, directory.resolve("cert"), directory.resolve("key"));
                    compare(duel, key.getKey() + ", usage " + usage, shown);
                }
            }
            // The servers do not have the first group, so the client sends its hello twice.
            String[] retried = {
                "-servername",
                "etcd_1",
                "-groups",
                "X448:P-256",
                "-tls1_3",
                "-cert",
                directory.resolve("cert").toString(),
                "-key",
                directory.resolve("key").toString()
            };
            assertThat(duel.same("second hello", server -> TlsDuel.handshake(server, retried)))
                    .contains("TLSv1.3");
            duel.check();
        }
    }

    private static void compare(TlsDuel duel, String what, Authority.Issued shown) {
        for (String version : List.of("TLSv1.2", "TLSv1.3")) {
            for (String host : List.of("etcd-1.test", "etcd_1")) {
                String label = what + ", " + version + ", " + host;
                assertThat(duel.same(label, server -> request(server, shown, version, host)))
                        .as(label)
                        .isEqualTo(SERVED);
            }
            // etcd refuses this name. Go's clients remove the dot before they send it; others do not.
            assertThat(request(duel.ours, shown, version, "etcd.test."))
                    .as("%s, %s, trailing dot", what, version)
                    .isEqualTo(SERVED);
        }
    }

    private static String request(ServerProcess server, Authority.Issued shown, String version, String host) {
        List<TlsClient.Outcome> outcomes = new ArrayList<>();
        for (int port :
                List.of(server.clientPort(), URI.create(server.peerUrl()).getPort())) {
            TlsClient client = new TlsClient(shown, version, host);
            outcomes.add(client.request(port));
            assertThat(client.received()).isIn(null, shown.certificate());
        }
        return outcomes.toString();
    }

    private List<String> flags(ServerProcess server) {
        // The groups that etcd has too.
        server.withJavaOptions("-Djdk.tls.namedGroups=x25519,secp256r1,secp384r1,secp521r1");
        String peer = server.peerUrl().replace("http:", "https:");
        List<String> flags = TlsDuel.secured(
                server,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=default=" + peer);
        for (String side : List.of("--", "--peer-")) {
            flags.add(side + "cert-file=" + directory.resolve("cert"));
            flags.add(side + "key-file=" + directory.resolve("key"));
            flags.add(side + "trusted-ca-file=" + directory.resolve("ca"));
        }
        return flags;
    }
}
