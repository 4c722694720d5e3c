package dev.cairn.it.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a member and a proxy work on the transport of grpc-java, which the manual names as a fallback. */
@Timeout(180)
class StockTransportTest {
    private static final Map<String, String> STOCK = Map.of("CAIRN_JAVA_OPTS", "-Dcairn.net.grpc=stock");

    @TempDir
    Path directory;

    @Test
    void shouldServeShortAndLongValues() {
        try (ServerProcess member =
                ServerProcess.prepare(Programs.ours(), directory).withVariables(STOCK)) {
            member.start();
            try (ProxyProcess proxy = ProxyProcess.start(
                    Programs.ours(), "grpc-proxy", directory, Ports.next(), STOCK, "--endpoints=" + member.target())) {
                for (String value : List.of("short", "v".repeat(100_000))) {
                    etcdctl(proxy, "put", value.substring(0, 1), value);
                    assertThat(etcdctl(proxy, "get", value.substring(0, 1))).contains(value);
                }
            }
        }
    }

    private static String etcdctl(ProxyProcess proxy, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                Programs.real("etcdctl").toString(), "--endpoints=127.0.0.1:" + proxy.port(), "--command-timeout=60s"));
        command.addAll(List.of(arguments));
        return Command.run(command, Duration.ofSeconds(90)).success();
    }
}
