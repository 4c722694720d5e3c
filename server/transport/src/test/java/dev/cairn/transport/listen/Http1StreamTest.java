package dev.cairn.transport.listen;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.EtcdUrl;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.HttpStream;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests streamed responses to slow readers, with sockets and a listener that serves a test page. */
@Timeout(60)
class Http1StreamTest {
    private static final int PART_BYTES = 64 << 10;

    private final EventLoops loops = EventLoops.open();
    private final HttpListeners listeners = HttpListeners.on(loops, false);
    private final CountDownLatch paused = new CountDownLatch(1);
    private final CompletableFuture<Boolean> lost = new CompletableFuture<>();
    private volatile long written;

    @AfterEach
    void stop() {
        listeners.stop(Duration.ofSeconds(1));
        loops.close();
    }

    /** Writes this many parts as fast as they are accepted. */
    private final class Parts implements HttpStream {
        private final int parts;
        private @Nullable Sink sink;

        Parts(int parts) {
            this.parts = parts;
        }

        @Override
        public void begin(Sink opened) {
            sink = opened;
            onWritable();
        }

        @Override
        public void onWritable() {
            Sink to = Objects.requireNonNull(sink);
            while (to.isWritable()) {
                if (written == parts) {
                    to.end();
                    return;
                }
                to.write(new byte[PART_BYTES]);
                written = written + 1;
            }
            paused.countDown();
        }
    }

    private Socket connect(int parts, String request) throws Exception {
        HttpHandler page = received -> {
            Objects.requireNonNull(received.connection()).whenLost(() -> lost.complete(true));
            if (received.query().equals("endless")) {
                Objects.requireNonNull(received.connection()).endWithInput();
            }
            if (received.query().equals("long")) {
                Objects.requireNonNull(received.connection()).endSoonAfterInput();
            }
            if (received.path().equals("/never")) {
                return new CompletableFuture<>();
            }
            if (received.path().equals("/late")) {
                return new CompletableFuture<HttpResponse>()
                        .completeOnTimeout(HttpResponse.streamed(200, new Parts(parts)), 200, TimeUnit.MILLISECONDS);
            }
            return CompletableFuture.completedFuture(
                    received.path().equals("/parts")
                            ? HttpResponse.streamed(200, new Parts(parts))
                            : HttpResponse.text(200, "other"));
        };
        int port = ((InetSocketAddress) listeners.bind(url(), page, 1000)).getPort();
        listeners.serve();
        Socket socket = new Socket();
        socket.setReceiveBufferSize(PART_BYTES);
        socket.connect(new InetSocketAddress("127.0.0.1", port));
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private static EtcdUrl url() throws Exception {
        return EtcdUrl.parse("http://127.0.0.1:0");
    }

    private static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int c = in.read(); c != '\n'; c = in.read()) {
            assertThat(c).isNotNegative();
            line.append((char) c);
        }
        return line.toString().trim();
    }

    private static String head(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        for (String line = line(in); !line.isEmpty(); line = line(in)) {
            head.append(line).append('\n');
        }
        return head.toString();
    }

    private static long chunks(InputStream in) throws IOException {
        long bytes = 0;
        for (int length = Integer.parseInt(line(in), 16); length > 0; length = Integer.parseInt(line(in), 16)) {
            in.skipNBytes(length);
            line(in);
            bytes += length;
        }
        line(in);
        return bytes;
    }

    @Test
    void shouldPauseForASlowReader() throws Exception {
        int parts = 1024;
        String request = "GET /parts HTTP/1.1\r\nHost: x\r\n\r\n";
        try (Socket socket = connect(parts, request + "GET /next HTTP/1.1\r\nHost: x\r\n\r\n")) {
            paused.await();
            // The parts written so far are in the buffers of the two sockets and of the channel.
            assertThat(written).isPositive().isLessThan(parts / 2);
            InputStream in = new BufferedInputStream(socket.getInputStream());
            assertThat(head(in)).startsWith("HTTP/1.1 200 OK").contains("Transfer-Encoding: chunked");
            assertThat(chunks(in)).isEqualTo((long) parts * PART_BYTES);
            assertThat(head(in)).contains("Content-Length: 5");
            assertThat(lost).isNotDone();
        }
    }

    @Test
    void shouldSendMoreThanTheSocketHoldsAfterTheEndOfTheInput() throws Exception {
        int parts = 512;
        try (Socket socket = connect(parts, "GET /late HTTP/1.1\r\nHost: x\r\n\r\n")) {
            socket.setSoTimeout(20_000);
            socket.shutdownOutput();
            assertThat(paused.await(20, TimeUnit.SECONDS)).isTrue();
            InputStream in = new BufferedInputStream(socket.getInputStream());
            assertThat(head(in)).startsWith("HTTP/1.1 200 OK");
            assertThat(chunks(in)).isEqualTo((long) parts * PART_BYTES);
            assertThat(in.read()).isNegative();
        }
    }

    @Test
    void shouldEndALongRequestWhoseClientHasClosedItsSocket() throws Exception {
        connect(0, "GET /never?long HTTP/1.1\r\nHost: x\r\n\r\n").close();

        assertThat(lost.get(20, TimeUnit.SECONDS)).isTrue();
    }

    /** The second connection shows when the grace of the first is over. */
    @Test
    void shouldNotEndALongRequestWhoseResponseHasBegun() throws Exception {
        int parts = 512;
        try (Socket socket = connect(parts, "GET /parts?long HTTP/1.1\r\nHost: x\r\n\r\n");
                Socket later = new Socket(socket.getInetAddress(), socket.getPort())) {
            socket.shutdownOutput();
            paused.await();
            later.getOutputStream()
                    .write("GET /never?long HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            later.shutdownOutput();
            assertThat(later.getInputStream().read()).isNegative();

            InputStream in = new BufferedInputStream(socket.getInputStream());
            assertThat(head(in)).startsWith("HTTP/1.1 200 OK");
            assertThat(chunks(in)).isEqualTo((long) parts * PART_BYTES);
        }
    }

    @Test
    void shouldNotifyTheHandlerWhenTheClientIsGone() throws Exception {
        try (Socket socket = connect(Integer.MAX_VALUE, "GET /parts HTTP/1.1\r\nHost: x\r\n\r\n")) {
            paused.await();
            assertThat(socket.isConnected()).isTrue();
        }
        assertThat(lost.get()).isTrue();
    }

    @Test
    void shouldFinishAResponseInPartsWhenThePortStops() throws Exception {
        try (Socket socket = connect(1000, "GET /parts HTTP/1.0\r\n\r\n")) {
            paused.await();
            listeners.stop(Duration.ofMillis(100));
            InputStream in = new BufferedInputStream(socket.getInputStream());
            head(in);
            assertThat(in.readAllBytes()).hasSize(1000 * PART_BYTES);
        }
    }

    @Test
    void shouldCutEndlessStreamsWhenThePortStops() throws Exception {
        try (Socket socket = connect(Integer.MAX_VALUE, "GET /parts?endless HTTP/1.1\r\nHost: x\r\n\r\n")) {
            paused.await();
            listeners.stop(Duration.ofSeconds(30));
            assertThat(lost.get()).isTrue();
            assertThat(socket.isConnected()).isTrue();
        }
    }

    @Test
    void shouldSendPartsWithoutChunksToOldClients() throws Exception {
        try (Socket socket = connect(3, "GET /parts HTTP/1.0\r\n\r\n")) {
            InputStream in = new BufferedInputStream(socket.getInputStream());
            assertThat(head(in)).startsWith("HTTP/1.0 200 OK").doesNotContain("Transfer-Encoding");
            assertThat(in.readAllBytes()).hasSize(3 * PART_BYTES);
        }
    }
}
