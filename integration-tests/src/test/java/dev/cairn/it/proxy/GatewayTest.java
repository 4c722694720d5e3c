package dev.cairn.it.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.SharedServer;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests connections through {@code etcd gateway}. */
@Timeout(180)
class GatewayTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @RegisterExtension
    static final SharedServer SHARED = new SharedServer();

    @TempDir
    Path directory;

    private ProxyProcess gateway(String... flags) {
        return ProxyProcess.start(Programs.ours(), "gateway", directory, flags);
    }

    @Test
    void shouldForwardCallsAndWatches() {
        try (ProxyProcess gateway =
                gateway("--endpoints=http://" + SHARED.process().target())) {
            Command watch = Command.start(List.of(
                    Programs.real("etcdctl").toString(), "--endpoints=" + gateway.target(), "watch", "w", "--rev=1"));

            assertThat(gateway.etcdctl("put", "w", "1").success()).isEqualTo("OK\n");
            assertThat(gateway.etcdctl("get", "w").success()).isEqualTo("w\n1\n");
            assertThat(watch.awaitLines(3, LIMIT)).isEqualTo("PUT\nw\n1\n");
            watch.kill();
        }
    }

    @Test
    void shouldLeaveOutABackendUntilItIsBack() {
        int later = Ports.next();
        try (ProxyProcess gateway = gateway(
                "--endpoints=127.0.0.1:" + later + "," + SHARED.process().target(), "--retry-delay=200ms")) {
            for (int i = 0; i < 4; i++) {
                assertThat(gateway.etcdctl("put", "a", "1").success()).isEqualTo("OK\n");
            }
            assertThat(gateway.log()).contains("deactivated endpoint").contains("127.0.0.1:" + later);

            try (ServerSocket back = new ServerSocket(later, 50, InetAddress.getLoopbackAddress())) {
                await().atMost(LIMIT).until(() -> gateway.log().contains("\"activated\""));
                // The first connection is the gateway's own attempt; then one of the two client connections arrives.
                back.setSoTimeout((int) LIMIT.toMillis());
                back.accept().close();
                Socket first = new Socket("127.0.0.1", gateway.port());
                Socket second = new Socket("127.0.0.1", gateway.port());
                back.accept().close();
                first.close();
                second.close();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }
    }

    @Test
    void shouldCloseConnectionsOnlyWhileNoBackendListens() throws IOException {
        int later = Ports.next();
        try (ProxyProcess gateway = gateway("--endpoints=127.0.0.1:" + later);
                Socket client = new Socket("127.0.0.1", gateway.port())) {
            client.setSoTimeout((int) LIMIT.toMillis());
            assertThat(client.getInputStream().read()).isEqualTo(-1);

            try (ServerSocket back = new ServerSocket(later, 50, InetAddress.getLoopbackAddress());
                    Socket next = new Socket("127.0.0.1", gateway.port())) {
                // The retry delay is a minute.
                back.setSoTimeout(20_000);
                next.getOutputStream().write(7);
                try (Socket forwarded = back.accept()) {
                    assertThat(forwarded.getInputStream().read()).isEqualTo(7);
                }
            }
        }
    }

    @Test
    void shouldForwardEveryByteToASlowReader() throws Exception {
        byte[] sent = new byte[16 << 20];
        new Random(7).nextBytes(sent);
        try (ServerSocket backend = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ProxyProcess gateway = gateway("--endpoints=127.0.0.1:" + backend.getLocalPort());
                Socket client = new Socket("127.0.0.1", gateway.port());
                Socket reader = backend.accept()) {
            CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> {
                try (OutputStream out = client.getOutputStream()) {
                    out.write(sent);
                } catch (IOException e) {
                    throw new AssertionError(e);
                }
            });
            // The data exceeds all buffers in between, so the writer has to wait for the reader.
            assertThat(writing).isNotDone();
            byte[] received = reader.getInputStream().readAllBytes();
            writing.join();

            assertThat(received).isEqualTo(sent);
        }
    }
}
