package dev.cairn.it.operations;

import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.it.proxy.ProxyProcess;
import dev.cairn.testing.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: etcdutl reaches a member at each kind of address on which a member listens. */
@Timeout(120)
class ToolAddressesTest {
    @TempDir
    Path directory;

    @Test
    void shouldReachEachListener() {
        List<String> urls = List.of(
                "unix://" + directory.resolve("a"),
                "unix:" + directory.resolve("b"),
                "unixs://" + directory.resolve("c"),
                "http://localhost:" + Ports.next(),
                "https://127.0.0.1:" + Ports.next());
        try (ServerProcess member =
                ServerProcess.prepare(ours(), directory.resolve("member")).reserve()) {
            member.withFlags("--auto-tls", "--listen-client-urls=" + member.clientUrl() + "," + String.join(",", urls))
                    .start();
            for (String url : urls) {
                String endpoints = "--endpoints=" + url;
                Etcdutl.ours("quota", "list", endpoints, "--insecure-skip-tls-verify")
                        .success();
                assertThat(Etcdutl.ours("doctor", endpoints, "--insecure-skip-tls-verify")
                                .out())
                        .as(url)
                        .contains("leader");
            }
            Etcdutl.ours("quota", "list", "--endpoints=:" + member.clientPort()).success();
        }
    }

    @Test
    void shouldNotTakeAProxyForTheMembers() {
        try (ServerProcess member = ServerProcess.start(ours(), directory.resolve("member"));
                ProxyProcess proxy = ProxyProcess.start(
                        real(), "grpc-proxy", directory, Ports.next(), Map.of(), "--endpoints=" + member.target())) {
            Command.Result result = Etcdutl.ours("member", "wait", "--wait=1s", "--endpoints=" + proxy.target());
            assertThat(result.exit()).isOne();
            assertThat(result.err()).contains("this is a gRPC proxy");

            Etcdutl.ours("member", "wait", "--endpoints=" + proxy.target() + "," + member.target())
                    .success();
        }
    }
}
