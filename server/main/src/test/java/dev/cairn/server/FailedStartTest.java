package dev.cairn.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.stop.StartException;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.tls.PeerTls;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a start that fails after the data directory was opened releases it. Method: a mocked peer reports another hash
 * than the restarted member has.
 */
@Timeout(60)
class FailedStartTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static final String OTHER_HASH =
            "{\"header\":{\"revision\":1},\"hash\":1,\"compact_revision\":%d,\"hash_revision\":1}";

    @TempDir
    private Path directory;

    private final EventLoops loops = EventLoops.open();

    private EtcdServer start(int peerPort, boolean checked) throws Exception {
        List<String> flags = List.of(
                "--data-dir=" + directory,
                "--initial-advertise-peer-urls=http://127.0.0.1:2",
                "--initial-cluster=default=http://127.0.0.1:2,other=http://127.0.0.1:" + peerPort,
                "--feature-gates=InitialCorruptCheck=" + checked);
        ServerConfig config = ((Outcome.Start) CommandLine.read(flags, Map.of())).config();
        return new EtcdServer(
                config,
                MemoryPlan.ofHeap(config.heapBytes()),
                new Metrics(),
                PeerTls.of(config),
                MemberHost.ofProcess(config, loops, (thread, cause) -> {}));
    }

    @Test
    void shouldReleaseTheDataDirectory() throws Exception {
        HttpServer peer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        int port = peer.getAddress().getPort();
        try (EtcdServer first = start(port, false)) {
            await().atMost(LIMIT).until(() -> first.status().appliedIndex() >= 2);
            byte[] answer = String.format(OTHER_HASH, first.store().hashKv(0).compactRevision())
                    .getBytes(StandardCharsets.UTF_8);
            peer.createContext("/members/hashkv", exchange -> {
                exchange.sendResponseHeaders(200, answer.length);
                exchange.getResponseBody().write(answer);
                exchange.close();
            });
        }
        peer.start();
        assertThatThrownBy(() -> start(port, true))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("found data inconsistency with peers");
        try (EtcdServer again = start(port, false)) {
            assertThat(again.cluster().view().members()).hasSize(2);
        }
        peer.stop(0);
        loops.close();
    }
}
