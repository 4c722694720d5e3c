package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.testing.ChildJvm;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: embedded members find each other at their current addresses, and leave the application's cache of names alone.
 * Method: a JVM that has a hosts file of its own and caches for ever.
 */
@Tag("slow")
class MovedMembersTest {
    @Test
    void shouldBypassTheCacheOfTheApplication(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        Process application = ChildJvm.of(
                        List.of("-Djdk.net.hosts.file=" + directory.resolve("hosts")), Application.class)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(application.waitFor(180, TimeUnit.SECONDS)).isTrue();
            assertThat(application.exitValue()).as(Files.readString(log)).isZero();
        } finally {
            application.destroyForcibly();
        }
    }

    static final class Application {
        public static void main(String[] arguments) throws IOException {
            Security.setProperty("networkaddress.cache.ttl", "-1");
            Security.setProperty("networkaddress.cache.negative.ttl", "-1");
            Path hosts = Path.of(System.getProperty("jdk.net.hosts.file"));
            Files.writeString(hosts, "127.0.0.9 moved.test\n");
            assertOldNames();
            Files.writeString(hosts, "127.0.0.1 moved.test new.test\n");

            try (ReservedPorts ports = new ReservedPorts()) {
                List<Integer> numbers = List.of(ports.reserve(), ports.reserve());
                List<String> urls = List.of("http://moved.test:" + numbers.get(0), "http://new.test:" + numbers.get(1));
                ports.beforeListening();
                IntFunction<EmbeddedEtcd> start = index -> EmbeddedEtcd.builder()
                        .timeout(Duration.ofSeconds(90))
                        .option("name", "m" + index)
                        .option("listen-peer-urls", "http://127.0.0.1:" + numbers.get(index))
                        .option("initial-advertise-peer-urls", urls.get(index))
                        .option("initial-cluster", "m0=" + urls.get(0) + ",m1=" + urls.get(1))
                        .start();
                CompletableFuture<EmbeddedEtcd> starting = CompletableFuture.supplyAsync(() -> start.apply(0));
                try (var one = start.apply(1);
                        var other = starting.join()) {
                    TestClient.put(one.member(0), "key", "shared");
                    assertThat(other.compact()).isEqualTo(2);
                    other.member(0).kill();
                    one.member(0).kill();
                }
            }
            assertOldNames();
            assertThat(Security.getProperty("networkaddress.cache.ttl")).isEqualTo("-1");
        }

        private static void assertOldNames() throws UnknownHostException {
            assertThat(InetAddress.getByName("moved.test").getHostAddress()).isEqualTo("127.0.0.9");
            assertThatThrownBy(() -> InetAddress.getByName("new.test")).isInstanceOf(UnknownHostException.class);
        }
    }
}
