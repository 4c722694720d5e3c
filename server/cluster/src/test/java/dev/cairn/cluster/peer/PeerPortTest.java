package dev.cairn.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpResponse;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: initial members that start together do not wait for each other, but in all other cases requests wait until the
 * member serves. Method: sockets that connect before and after the port serves.
 */
@Timeout(60)
class PeerPortTest {
    private static final String END = " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";

    @TempDir
    Path directory;

    private final EventLoops loops = EventLoops.open();

    @AfterEach
    void stop() {
        loops.close();
    }

    private PeerPort bind(String state) throws IOException {
        return bind(0, "--initial-cluster-state=" + state);
    }

    private PeerPort bind(int port, String flag) throws IOException {
        List<String> flags = List.of("--data-dir=" + directory, "--listen-peer-urls=http://127.0.0.1:" + port, flag);
        ServerConfig config = ((Outcome.Start) CommandLine.read(flags, Map.of())).config();
        return PeerPort.bind(
                config,
                loops,
                null,
                () -> request -> CompletableFuture.completedFuture(HttpResponse.text(200, "served " + request.path())),
                ChannelInboundHandlerAdapter::new);
    }

    private static Socket ask(PeerPort port, String... parts) throws IOException {
        InetSocketAddress address = (InetSocketAddress) port.addresses().get(0);
        Socket socket = new Socket(address.getAddress(), address.getPort());
        socket.setTcpNoDelay(true);
        for (String part : parts) {
            socket.getOutputStream().write(part.getBytes(StandardCharsets.US_ASCII));
        }
        return socket;
    }

    private static String answer(Socket socket) throws IOException {
        try (socket) {
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    @Test
    void shouldRespondThatThereIsNoClusterYet() throws IOException {
        PeerPort port = bind("new");
        try {
            Socket waiting = ask(port, "GET /member", "x" + END);
            for (String question : List.of("GET /members HTTP/1.1\r\nHost: a\r\n\r\n", "GET /members" + END)) {
                assertThat(answer(ask(port, question.substring(0, 7), question.substring(7))))
                        .startsWith("HTTP/1.1 503 ")
                        .containsOnlyOnce("Connection: close")
                        .contains("no cluster yet");
            }
            port.serve();
            assertThat(answer(waiting)).startsWith("HTTP/1.1 200 ").endsWith("served /memberx");
            assertThat(answer(ask(port, "GET /members" + END))).endsWith("served /members");
        } finally {
            port.stop(Duration.ZERO);
        }
    }

    @Test
    void shouldDelayResponsesWhenThereMayBeACluster() throws IOException {
        for (String state : List.of("existing", "new")) {
            if (state.equals("new")) {
                Files.createDirectories(directory.resolve("member"));
            }
            PeerPort port = bind(state);
            try {
                Socket waiting = ask(port, "GET /members" + END);
                port.serve();
                assertThat(answer(waiting)).as(state).endsWith("served /members");
            } finally {
                port.stop(Duration.ZERO);
            }
        }
    }

    @Test
    void shouldShareItsPortOnlyWithSocketReusePort() throws IOException {
        PeerPort first = bind(0, "--socket-reuse-port");
        try {
            int port = ((InetSocketAddress) first.addresses().get(0)).getPort();
            assertThatThrownBy(() -> bind(port, "--socket-reuse-address")).hasMessageContaining("already in use");
            PeerPort second = bind(port, "--socket-reuse-port");
            second.stop(Duration.ZERO);
            assertThat(second.addresses()).isEqualTo(first.addresses());
        } finally {
            first.stop(Duration.ZERO);
        }
    }
}
