package dev.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.testing.Ports;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/** The real Consul as a process on loopback, with its data in memory. Confined to one thread. */
final class ConsulAgent implements AutoCloseable {
    final int port = Ports.next();
    private final HttpClient http = HttpClient.newHttpClient();
    private final Process process;

    /** Skips the test if Consul is not on the PATH. */
    ConsulAgent(Path directory) throws IOException {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(File.pathSeparator))
                        .anyMatch(place -> Files.isExecutable(Path.of(place, "consul"))),
                "Skipped: needs consul");
        String settings = "disable_update_check=true ports{http=%d server=%d serf_lan=%d serf_wan=-1 dns=-1 grpc=-1}"
                .formatted(port, Ports.next(), Ports.next());
        process = new ProcessBuilder("consul", "agent", "-dev", "-bind=127.0.0.1", "-hcl=" + settings)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("consul.log").toFile())
                .start();
        await().atMost(Duration.ofSeconds(60)).ignoreExceptions().untilAsserted(this::clear);
    }

    void put(String key, String value) {
        send("PUT", key, value);
    }

    void clear() {
        send("DELETE", "?recurse", "");
    }

    private void send(String method, String path, String body) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v1/kv/" + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        assertThat(http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                        .join()
                        .body())
                .startsWith("true");
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        http.close();
    }
}
