package dev.cairn.it.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: CA certificates, server certificate, key and revocation list can all be replaced under load without a failed
 * request. Method: a CA is repeatedly replaced in the way operators do it (first both CAs, then new certificates, then
 * only the new CA), with files that are renamed and files that are overwritten. Meanwhile, puts are sent over one
 * permanent connection, whose client has a CA that stays, and over a sequence of new connections.
 */
@Timeout(600)
class ReloadUnderLoadTest {
    private static final int ROUNDS = Integer.getInteger("cairn.reload.rounds", 4);
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String BODY = "{\"key\":\"bmV3\",\"value\":\"dg==\"}";

    @TempDir
    Path directory;

    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    /** With its long name, a bundle that is half written ends within a certificate. */
    private final Authority staying = new Authority("s".repeat(60));

    private final AtomicInteger steady = new AtomicInteger();
    private final AtomicInteger connections = new AtomicInteger();
    private volatile @Nullable SSLContext identity;
    private final AtomicReference<@Nullable Certificate> shown = new AtomicReference<>();
    private volatile boolean done;

    private Path file(String name) {
        return directory.resolve(name);
    }

    @Test
    void shouldReloadAllFilesWithoutAFailedCall() throws Exception {
        Authority current = new Authority("a0");
        Authority.Issued server = current.issue("EC", Authority.Use.SERVER, "server", "127.0.0.1");
        Authority.Issued client = current.issue("EC", Authority.Use.CLIENT, "client");
        Authority.write(server, file("cert"), file("key"));
        Replacement.ATOMIC.replace(file("ca"), current.pem() + staying.pem(), () -> {});
        current.writeRevocations(file("crl"));
        try (ServerProcess process = ServerProcess.prepare(Programs.ours(), directory.resolve("server"))
                .reserve()) {
            process.withFlags(TlsDuel.secured(
                                    process,
                                    "--cert-file=" + file("cert"),
                                    "--key-file=" + file("key"),
                                    "--client-cert-auth",
                                    "--trusted-ca-file=" + file("ca"),
                                    "--client-crl-file=" + file("crl"))
                            .toArray(String[]::new))
                    .start();
            Authority.write(staying.client("lasting"), file("client.crt"), file("client.key"));
            StubClient lasting =
                    StubClient.overTls(process.target(), file("ca"), file("client.crt"), file("client.key"));
            identity = Authority.context(client, List.of(current));
            List<Thread> threads = List.of(
                    new Thread(() -> puts(lasting), "lasting"), new Thread(() -> connects(process), "connecting"));
            try {
                threads.forEach(Thread::start);
                awaitConnections(3);
                for (int round = 1; round <= ROUNDS; round++) {
                    Replacement how = Replacement.values()[round % 2];
                    current = exchange(process, how, current, new Authority("a" + round));
                }
                int before = steady.get();
                await().atMost(LIMIT).until(() -> steady.get() > before || !failures.isEmpty());
            } finally {
                done = true;
                for (Thread thread : threads) {
                    thread.join(LIMIT.toMillis());
                }
                lasting.close();
            }
            assertThat(failures).isEmpty();
            assertThat(connections.get()).isGreaterThan(ROUNDS * 10);
            assertThat(process.log())
                    .contains("reloaded TLS files")
                    .contains("failed to reload TLS files; the previous ones stay in use");
        }
    }

    private Authority exchange(ServerProcess process, Replacement how, Authority old, Authority next)
            throws GeneralSecurityException, IOException {
        SSLContext former = Objects.requireNonNull(identity);
        Runnable between = () -> awaitConnections(2);
        how.replace(file("ca"), old.pem() + next.pem() + staying.pem(), between);
        Authority.Issued client = next.issue("EC", Authority.Use.CLIENT, "client");
        identity = Authority.context(client, List.of(old, next));
        awaitConnections(3);
        Authority.Issued server = next.issue("EC", Authority.Use.SERVER, "server", "127.0.0.1");
        how.replace(file("cert"), server.certificatePem(), between);
        // At this point, certificate and key do not match.
        awaitConnections(2);
        how.replace(file("key"), server.keyPem(), between);
        await("the new certificate")
                .atMost(LIMIT)
                .until(() -> server.certificate().equals(shown.get()) || !failures.isEmpty());
        how.replace(file("ca"), next.pem() + staying.pem(), between);
        Authority.Issued revoked = next.issue("EC", Authority.Use.CLIENT, "client");
        SSLContext asRevoked = Authority.context(revoked, List.of(next));
        awaitConnections(2);
        assertThat(failure(process, former)).as("the old authority").isNotNull();
        assertThat(failure(process, asRevoked)).as("not revoked yet").isNull();
        next.writeRevocations(file("crl.next"), revoked);
        how.replace(file("crl"), java.nio.file.Files.readAllBytes(file("crl.next")), between);
        awaitConnections(2);
        // The same context would resume its session, if this were possible.
        assertThat(failure(process, asRevoked)).as("revoked").isNotNull();
        return next;
    }

    private void awaitConnections(int more) {
        int wanted = connections.get() + more;
        await(more + " more connections")
                .atMost(LIMIT)
                .pollInterval(Duration.ofMillis(2))
                .until(() -> connections.get() >= wanted || !failures.isEmpty());
    }

    private void puts(StubClient client) {
        while (!done) {
            try {
                client.put("steady", "v");
                steady.incrementAndGet();
            } catch (RuntimeException e) {
                failures.add("lasting connection: " + e);
                return;
            }
        }
    }

    private void connects(ServerProcess process) {
        while (!done) {
            IOException failure = failure(process, Objects.requireNonNull(identity));
            if (failure != null) {
                failures.add("new connection " + connections.get() + ": " + failure);
                return;
            }
            connections.incrementAndGet();
        }
    }

    /** The reason why a put over a new connection fails; null if it succeeds. */
    private @Nullable IOException failure(ServerProcess process, SSLContext context) {
        String[] target = process.target().split(":", 2);
        try (SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket()) {
            socket.connect(new InetSocketAddress(target[0], Integer.parseInt(target[1])), (int) LIMIT.toMillis());
            socket.setSoTimeout((int) LIMIT.toMillis());
            socket.getOutputStream()
                    .write(("POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: "
                                    + BODY.length() + "\r\n\r\n" + BODY)
                            .getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            if (!response.startsWith("HTTP/1.1 200 ") || !response.contains("\"revision\"")) {
                return new IOException("answered " + response);
            }
            if (context == identity) {
                shown.set(socket.getSession().getPeerCertificates()[0]);
            }
            return null;
        } catch (IOException e) {
            return e;
        }
    }
}
