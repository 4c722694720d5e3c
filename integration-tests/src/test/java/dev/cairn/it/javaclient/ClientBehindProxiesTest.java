package dev.cairn.it.javaclient;

import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Lock;
import dev.cairn.client.Query;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The remote client behind the real HAProxy and nginx, which limit the streams and the requests of a connection. */
@Timeout(180)
class ClientBehindProxiesTest {
    private static final Duration LIMIT = ClientSuite.LIMIT;
    private static final int BEYOND_STREAM_LIMIT = 150;

    private static final String HAPROXY = """
            global
              maxconn 100
            listen etcd
              mode http
              timeout connect 1m
              timeout client 5m
              timeout server 5m
              bind %s proto h2
              server member %s proto h2
            """;

    private static final String NGINX = """
            daemon off;
            master_process off;
            pid nginx.pid;
            events {}
            http {
              access_log off;
              client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
              keepalive_requests 200;
              server {
                listen %s http2;
                location / { grpc_pass %s; }
              }
            }
            """;

    @TempDir
    Path directory;

    private Command startProxy(Path program, String address, String target) throws IOException {
        boolean nginx = program.endsWith("nginx");
        String file = Files.writeString(
                        directory.resolve("proxy.conf"), (nginx ? NGINX : HAPROXY).formatted(address, target))
                .toString();
        return Command.start(
                nginx
                        ? List.of(
                                program.toString(),
                                "-e",
                                "stderr",
                                "-p",
                                Files.createDirectory(directory.resolve("nginx"))
                                        .toString(),
                                "-c",
                                file)
                        : List.of(program.toString(), "-db", "-f", file));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/usr/sbin/haproxy", "/usr/sbin/nginx"})
    void shouldWatchLockAndWriteBeyondTheLimitsOfAConnection(Path program) throws Exception {
        assumeTrue(Files.isExecutable(program), program + " is not installed");
        String address = "127.0.0.1:" + Ports.next();
        try (ServerProcess server = ServerProcess.start(real(), directory)) {
            Command proxy = startProxy(program, address, server.target());
            try (EtcdClient client = EtcdClient.builder()
                    .endpoints(address)
                    .timeout(LIMIT)
                    .sessionTtl(LIMIT)
                    .connect()) {
                watchAndLock(client, server);
                writeThroughGoAways(client);
            } finally {
                proxy.kill();
            }
        }
    }

    private static void watchAndLock(EtcdClient client, ServerProcess server) throws Exception {
        long start = client.get(Query.key("/key")).revision();
        AtomicInteger events = new AtomicInteger();
        for (int i = 0; i < BEYOND_STREAM_LIMIT; i++) {
            client.watch(KeyRange.key("/key"), start).forEach(changed -> events.incrementAndGet());
        }
        await().atMost(LIMIT)
                .until(() -> server.page("/metrics")
                        .lines()
                        .toList()
                        .containsAll(List.of(
                                "etcd_debugging_mvcc_watcher_total " + BEYOND_STREAM_LIMIT,
                                "etcd_debugging_mvcc_watch_stream_total 32")));
        Lock held = client.lock("/lock");
        CompletableFuture<Long> waiter =
                client.async().withLock("/lock", LIMIT, lock -> client.async().put("/key", ""));
        await().atMost(LIMIT).until(() -> client.get(Query.prefix("/lock/")).count() == 2);
        held.close();
        waiter.get();
        await().atMost(LIMIT).until(() -> events.get() == BEYOND_STREAM_LIMIT);
    }

    private static void writeThroughGoAways(EtcdClient client) {
        for (int round = 0; round < 20; round++) {
            Stream.generate(() -> client.async().put("/counted", ""))
                    .limit(40)
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        assertThat(client.get("/counted").orElseThrow().version()).isEqualTo(800);
    }
}
