package dev.cairn.it.cluster;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.it.tls.Replacement;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the CA certificate for peer connections can be replaced without a restart and without a failed request. Method:
 * three members receive puts while first both CA certificates are installed everywhere, then new member certificates,
 * then only the new CA certificate. Afterwards only the new certificates are accepted for new connections, and
 * restarted members connect with them.
 */
@Tag("long")
@Tag("faults")
@Timeout(600)
class PeerRotationTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int MEMBERS = 3;

    @TempDir
    Path directory;

    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final List<AtomicInteger> puts = new ArrayList<>();
    private volatile boolean done;

    private Path file(int member, String name) {
        return directory.resolve("m" + member + "." + name);
    }

    @Test
    void shouldReplaceTheAuthorityWithoutOneFailure() throws Exception {
        Authority old = new Authority("old");
        Authority next = new Authority("next");
        try (ProcessCluster cluster = ProcessCluster.empty(directory)) {
            for (int i = 0; i < MEMBERS; i++) {
                old.write(file(i, "ca"));
                Authority.write(old.issue("member", "127.0.0.1"), file(i, "crt"), file(i, "key"));
                cluster.member(cluster.prepare(ours()))
                        .withPeerTls(List.of(
                                "--peer-trusted-ca-file=" + file(i, "ca"),
                                "--peer-client-cert-auth",
                                "--peer-cert-file=" + file(i, "crt"),
                                "--peer-key-file=" + file(i, "key")));
            }
            for (int i = 0; i < MEMBERS; i++) {
                cluster.member(i).withFlags(cluster.flags(i, "new"));
            }
            cluster.start(0, 1, 2);
            cluster.awaitLeader();
            List<Thread> load = new ArrayList<>();
            for (int i = 0; i < MEMBERS; i++) {
                puts.add(new AtomicInteger());
                int member = i;
                load.add(new Thread(() -> put(cluster.member(member), puts.get(member)), "load"));
            }
            load.forEach(Thread::start);
            try {
                awaitPuts();
                // Each member uses a different way of replacing files, including changes in place.
                for (int i = 0; i < MEMBERS; i++) {
                    way(i).replace(file(i, "ca"), old.pem() + next.pem(), this::awaitPuts);
                    awaitPuts();
                }
                for (int i = 0; i < MEMBERS; i++) {
                    Authority.Issued issued = next.issue("member", "127.0.0.1");
                    way(i).replace(file(i, "crt"), issued.certificatePem(), this::awaitPuts);
                    awaitPuts();
                    way(i).replace(file(i, "key"), issued.keyPem(), this::awaitPuts);
                    awaitPuts();
                    assertThat(shown(
                                    cluster.member(i),
                                    Authority.context(next.issue("probe", "127.0.0.1"), List.of(next))))
                            .as("the new certificate")
                            .isEqualTo(issued.certificate());
                }
                for (int i = 0; i < MEMBERS; i++) {
                    way(i).replace(file(i, "ca"), next.pem(), this::awaitPuts);
                    awaitPuts();
                    assertThat(shown(
                                    cluster.member(i),
                                    Authority.context(old.issue("probe", "127.0.0.1"), List.of(next))))
                            .as("the old authority is not believed any more")
                            .isNull();
                }
                awaitPuts();
            } finally {
                done = true;
                for (Thread thread : load) {
                    thread.join(LIMIT.toMillis());
                }
            }
            assertThat(failures).isEmpty();
            for (int i = 0; i < MEMBERS; i++) {
                cluster.member(i).terminate(LIMIT);
                cluster.start(i);
                cluster.ctlUntilDone(i, "put", "after", "restart");
            }
            cluster.awaitEqualStores();
        }
    }

    private static Replacement way(int member) {
        return Replacement.values()[member % Replacement.values().length];
    }

    /** Waits until every member has answered more puts. */
    private void awaitPuts() {
        int[] wanted = puts.stream().mapToInt(count -> count.get() + 5).toArray();
        await("answers of every member")
                .atMost(LIMIT)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> {
                    for (int i = 0; i < wanted.length; i++) {
                        if (puts.get(i).get() < wanted[i]) {
                            return !failures.isEmpty();
                        }
                    }
                    return true;
                });
    }

    private void put(ServerProcess member, AtomicInteger count) {
        try (StubClient client = StubClient.of(member)) {
            while (!done) {
                client.put("k", "v");
                count.incrementAndGet();
            }
        } catch (RuntimeException e) {
            failures.add(member.target() + ": " + e);
        }
    }

    /** The certificate that the peer port presents; null if it does not answer. */
    private static @Nullable X509Certificate shown(ServerProcess member, SSLContext context) {
        String[] at = member.peerUrl().replaceFirst("^[a-z]+://", "").split(":", 2);
        try (SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket()) {
            socket.connect(new InetSocketAddress(at[0], Integer.parseInt(at[1])), (int) LIMIT.toMillis());
            socket.setSoTimeout((int) LIMIT.toMillis());
            socket.getOutputStream()
                    .write("GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            return response.startsWith("HTTP/1.1 200 ")
                    ? (X509Certificate) socket.getSession().getPeerCertificates()[0]
                    : null;
        } catch (IOException e) {
            return null;
        }
    }
}
