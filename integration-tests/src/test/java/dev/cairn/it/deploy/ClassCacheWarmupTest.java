package dev.cairn.it.deploy;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.server.ClassCacheWarmup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: the class cache contains the classes needed for the first calls, with and without TLS. Method: sends the calls
 * that {@code bin/etcd} uses to create the cache. In {@code bin/etcd} their failure would go unnoticed.
 */
@Timeout(120)
class ClassCacheWarmupTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    void shouldCompleteTheWarmupCalls(String scheme) {
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory).reserve()) {
            String url = scheme + "://" + server.target();
            server.withFlags("--auto-tls", "--listen-client-urls=" + url, "--advertise-client-urls=" + url)
                    .start();
            Command.run(
                            List.of(
                                    Path.of(System.getProperty("java.home"), "bin", "java")
                                            .toString(),
                                    "-cp",
                                    System.getProperty("java.class.path"),
                                    ClassCacheWarmup.class.getName(),
                                    url),
                            Duration.ofSeconds(60))
                    .success();
        }
    }
}
