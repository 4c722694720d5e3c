package dev.cairn.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.cairn.testing.Ports;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: each request gets a response or a failure in time, and few connections are used. Method: requests to the JDK's
 * HTTP server, and to sockets that misbehave.
 */
@Timeout(60)
class PeerClientTest {
    private static final Duration LONG = Duration.ofSeconds(50);

    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(2, NioIoHandler.newFactory());
    private final ExecutorService blocking = Executors.newSingleThreadExecutor();
    private final PeerClient client = new PeerClient(
            TestNetworks.direct(loops, NioSocketChannel.class, NioDomainSocketChannel.class, blocking, null));
    private final Set<InetSocketAddress> askers = ConcurrentHashMap.newKeySet();
    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        client.close();
        for (AutoCloseable one : opened) {
            one.close();
        }
        blocking.shutdownNow();
        loops.shutdownGracefully(0, 1, java.util.concurrent.TimeUnit.SECONDS).sync();
    }

    private String serve() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/echo", this::echo);
        server.start();
        opened.add(() -> server.stop(0));
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void echo(HttpExchange exchange) throws IOException {
        askers.add(exchange.getRemoteAddress());
        byte[] body = exchange.getRequestBody().readAllBytes();
        String text = exchange.getRequestMethod() + " "
                + exchange.getRequestHeaders().getFirst("X-Asked") + " " + new String(body, StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("X-Told", "yes");
        exchange.sendResponseHeaders(202, text.length());
        exchange.getResponseBody().write(text.getBytes(StandardCharsets.UTF_8));
        exchange.close();
    }

    private ServerSocket listen() throws IOException {
        ServerSocket socket = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        opened.add(socket);
        return socket;
    }

    private static String url(ServerSocket socket) {
        return "http://127.0.0.1:" + socket.getLocalPort();
    }

    @Test
    void shouldSendConsecutiveRequestsOnOneConnection() throws Exception {
        String url = serve();
        for (int i = 0; i < 20; i++) {
            PeerClient.Reply reply = client.exchange(
                            "POST",
                            url,
                            "/echo",
                            Map.of("X-Asked", "so"),
                            ("" + i).getBytes(StandardCharsets.UTF_8),
                            LONG)
                    .get();
            assertThat(reply.status()).isEqualTo(202);
            assertThat(reply.header("x-told")).isEqualTo("yes");
            assertThat(reply.header("x-other")).isNull();
            assertThat(new String(reply.body(), StandardCharsets.UTF_8)).isEqualTo("POST so " + i);
        }
        assertThat(askers).hasSize(1);
    }

    /** The server listens only on the last address of the name. */
    @Test
    void shouldTryAllAddressesOfAName() throws Exception {
        InetAddress[] addresses = InetAddress.getAllByName("localhost");
        assumeTrue(addresses.length > 1, "localhost has one address here");
        HttpServer server = HttpServer.create(new InetSocketAddress(addresses[addresses.length - 1], 0), 0);
        server.createContext("/echo", this::echo);
        server.start();
        opened.add(() -> server.stop(0));
        String url = "http://localhost:" + server.getAddress().getPort();
        assertThat(client.exchange("POST", url, "/echo", Map.of("X-Asked", "so"), new byte[0], LONG)
                        .get()
                        .status())
                .isEqualTo(202);
    }

    @Test
    void shouldRetryOnANewConnectionWhenTheOldOneWasClosed() throws Exception {
        ServerSocket socket = listen();
        Thread server = new Thread(() -> {
            try {
                // Each connection gets one response that keeps it open, and is closed at the next request.
                while (true) {
                    try (Socket connection = socket.accept()) {
                        readRequest(connection);
                        connection
                                .getOutputStream()
                                .write("HTTP/1.1 204 No Content\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                        readRequest(connection);
                    }
                }
            } catch (IOException e) {
                // The test has ended.
            }
        });
        server.start();
        for (int i = 0; i < 5; i++) {
            assertThat(client.get(url(socket), "/x", LONG).get().status()).isEqualTo(204);
        }
    }

    /** Reads up to the empty line, or to the end of the stream. */
    private static void readRequest(Socket connection) throws IOException {
        InputStream in = connection.getInputStream();
        StringBuilder text = new StringBuilder();
        for (int next = in.read(); next >= 0 && text.indexOf("\r\n\r") < 0; next = in.read()) {
            text.append((char) next);
        }
    }

    @Test
    void shouldFailWhenThereIsNoAnswerInTime() throws Exception {
        // The operating system accepts the connection, but nothing reads from it.
        ServerSocket silent = listen();
        assertThatThrownBy(() ->
                        client.get(url(silent), "/x", Duration.ofMillis(50)).get())
                .isInstanceOf(ExecutionException.class)
                .hasMessageContaining("no response within 50 ms");
    }

    @Test
    void shouldFailWhenNothingListensOrTheUrlIsInvalid() {
        assertThat(client.get("http://127.0.0.1:" + Ports.next(), "/x", LONG)).failsWithin(LONG);
        assertThat(client.get("nonsense", "/x", LONG)).isCompletedExceptionally();
    }

    @Test
    void shouldReportARefusedConnectionAsEtcdDoes() throws Exception {
        ServerSocket closed = listen();
        closed.close();

        assertThat(client.get(url(closed), "/x", LONG))
                .failsWithin(LONG)
                .withThrowableThat()
                .withMessageEndingWith("dial tcp 127.0.0.1:" + closed.getLocalPort() + ": connect: connection refused");
    }

    @Test
    void shouldRefuseTooManyRequestsAndFailAllWhenClosed() throws Exception {
        ServerSocket silent = listen();
        List<CompletableFuture<PeerClient.Reply>> replies = new ArrayList<>();
        for (int i = 0; i < PeerClient.IN_FLIGHT_MAX; i++) {
            replies.add(client.get(url(silent), "/x", LONG));
        }
        assertThat(client.get(url(silent), "/x", LONG)).isCompletedExceptionally();
        client.close();
        assertThat(replies).allSatisfy(reply -> assertThat(reply).failsWithin(LONG));
        assertThat(client.get(url(silent), "/x", LONG)).isCompletedExceptionally();
    }
}
