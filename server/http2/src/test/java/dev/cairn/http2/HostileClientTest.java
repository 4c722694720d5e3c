package dev.cairn.http2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.testing.Seed;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends bytes that no client library would send. */
@Timeout(120)
class HostileClientTest {
    private static final long FLOOD_BYTES = 128 << 20;
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final EchoServer server = new EchoServer(true);

    @AfterEach
    void stop() {
        server.close();
    }

    private interface Action {
        void on(RawClient client) throws IOException;
    }

    private void endsConnection(int error, Action action) throws IOException {
        try (RawClient client = new RawClient(server.port()).greeted()) {
            action.on(client);
            assertThat(client.awaitGoAway()).isEqualTo(error);
            assertThat(client.await(-1)).isEqualTo("end");
        }
        await().atMost(LIMIT).until(() -> server.connections.awaitNone(0));
    }

    private void endsStream(int error, Action action) throws IOException {
        try (RawClient client = new RawClient(server.port()).greeted()) {
            action.on(client);
            assertThat(client.awaitReset()).isEqualTo(error);
            // The connection still works.
            client.call(101, "/test.Echo/Echo", false).frame(Http2.DATA, Http2.END_STREAM, 101, Frames.message(3));
            assertThat(client.await(Http2.DATA)).isEqualTo("101:0000000003000000");
        }
    }

    @Test
    void shouldEndConnectionsThatBreakTheRules() throws IOException {
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.DATA, 0, 0, 1));
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.DATA, 0, 1, 1));
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.RST_STREAM, 0, 1, 0, 0, 0, 8));
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.WINDOW_UPDATE, 0, 1, 0, 0, 0, 8));
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.WINDOW_UPDATE, 0, 0, 0, 0, 0, 0));
        endsConnection(
                Http2.FLOW_CONTROL_ERROR, client -> client.frame(Http2.WINDOW_UPDATE, 0, 0, 0x7f, 0xff, 0xff, 0xff));
        endsConnection(Http2.FRAME_SIZE_ERROR, client -> client.frame(Http2.PING, 0, 0, 1));
        endsConnection(Http2.FRAME_SIZE_ERROR, client -> client.frame(Http2.SETTINGS, 0, 0, 1));
        endsConnection(Http2.FRAME_SIZE_ERROR, client -> client.frame(Http2.SETTINGS, Http2.ACK, 0, 1));
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.SETTINGS, 0, 3));
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.SETTINGS, 0, 0, 0, 2, 0, 0, 0, 2));
        endsConnection(Http2.FLOW_CONTROL_ERROR, client -> client.frame(Http2.SETTINGS, 0, 0, 0, 4, 0x80, 0, 0, 0));
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.SETTINGS, 0, 0, 0, 5, 0, 0, 0, 1));
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.PUSH_PROMISE, 0, 1, 0, 0, 0, 2));
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.CONTINUATION, 0, 1, 1));
        endsConnection(Http2.FRAME_SIZE_ERROR, client -> client.frame(Http2.DATA, 0, 1, new byte[16_385]));
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.DATA, Http2.PADDED, 1, 9, 1));
        endsConnection(Http2.PROTOCOL_ERROR, client -> client.call(2, "/test.Echo/Echo", true));
        endsConnection(
                Http2.STREAM_CLOSED,
                client -> client.call(3, "/test.Echo/Nope", true).call(1, "/test.Echo/Echo", true));
        endsConnection(
                Http2.COMPRESSION_ERROR, client -> client.frame(Http2.HEADERS, Http2.END_HEADERS, 1, 0xff, 0xff));
        endsConnection(
                Http2.PROTOCOL_ERROR,
                client -> client.frame(Http2.HEADERS, 0, 1, Frames.block("/test.Echo/Echo"))
                        .frame(Http2.PING, 0, 0, new byte[8]));
        endsConnection(Http2.ENHANCE_YOUR_CALM, client -> {
            client.frame(Http2.HEADERS, 0, 1, Frames.block("/test.Echo/Echo"));
            for (int i = 0; i < 1000; i++) {
                client.frame(Http2.CONTINUATION, 0, 1);
            }
        });
        endsConnection(Http2.ENHANCE_YOUR_CALM, client -> {
            for (int i = 0; i < 5; i++) {
                client.frame(Http2.PING, 0, 0, new byte[8]);
            }
        });
    }

    @Test
    void shouldEndConnectionsWithoutPrefaceOrSettings() throws IOException {
        try (RawClient client = new RawClient(server.port())) {
            client.out.write("PRI * HTTP/1.0\r\n\r\n0123456789".getBytes(StandardCharsets.US_ASCII));
            assertThat(client.awaitGoAway()).isEqualTo(Http2.PROTOCOL_ERROR);
        }
        try (RawClient client = new RawClient(server.port())) {
            client.out.write(Http2.PREFACE);
            client.frame(Http2.PING, 0, 0, new byte[8]);
            assertThat(client.awaitGoAway()).isEqualTo(Http2.PROTOCOL_ERROR);
        }
    }

    /** A service that started after the end of its call would never be told to release what it holds. */
    @Test
    void shouldNotStartACallWhoseDeadlineHasPassedOnArrival() throws IOException {
        endsStream(
                Http2.CANCEL,
                client -> client.frame(
                        Http2.HEADERS, Http2.END_HEADERS, 1, Frames.block("/test.Echo/Talk", "grpc-timeout", "0n")));

        assertThat(server.ended).contains("test.Echo/Talk DEADLINE_EXCEEDED");
        assertThat(server.cancellable).hasValue(0);
    }

    @Test
    void shouldEndStreamsThatBreakTheRules() throws IOException {
        endsStream(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.HEADERS, Http2.END_HEADERS, 1, 0x83, 0x86));
        endsStream(
                Http2.PROTOCOL_ERROR,
                client -> client.frame(
                        Http2.HEADERS, Http2.END_HEADERS, 1, Frames.block("/test.Echo/Echo", "connection", "close")));
        endsStream(
                Http2.PROTOCOL_ERROR,
                client -> client.frame(
                        Http2.HEADERS, Http2.END_HEADERS, 1, Frames.block("/test.Echo/Echo", "Upper", "case")));
        endsStream(
                Http2.PROTOCOL_ERROR,
                client -> client.frame(
                        Http2.HEADERS, Http2.END_HEADERS, 1, Frames.block("/test.Echo/Echo", "te", "gzip")));
        endsStream(
                Http2.PROTOCOL_ERROR,
                client -> client.frame(
                                Http2.HEADERS,
                                Http2.END_HEADERS,
                                1,
                                Frames.block("/test.Echo/Echo", "content-length", "1"))
                        .frame(Http2.DATA, Http2.END_STREAM, 1, Frames.message(3)));
        endsStream(
                Http2.PROTOCOL_ERROR,
                client -> client.call(1, "/test.Echo/Talk", false).call(1, "/test.Echo/Talk", true));
        endsStream(
                Http2.STREAM_CLOSED,
                client -> client.call(1, "/test.Echo/Never", true)
                        .frame(Http2.RST_STREAM, 0, 1, 0, 0, 0, 8)
                        .frame(Http2.DATA, 0, 1, 1));
        endsStream(
                Http2.PROTOCOL_ERROR,
                client -> client.call(1, "/test.Echo/Talk", false).frame(Http2.WINDOW_UPDATE, 0, 1, 0, 0, 0, 0));
        endsStream(
                Http2.PROTOCOL_ERROR,
                client -> client.call(1, "/test.Echo/Nope", true).frame(Http2.WINDOW_UPDATE, 0, 1, 0, 0, 0, 0));
        endsStream(
                Http2.FLOW_CONTROL_ERROR,
                client -> client.call(1, "/test.Echo/Talk", false)
                        .frame(Http2.WINDOW_UPDATE, 0, 1, 0x7f, 0xff, 0xff, 0xff));
    }

    @Test
    void shouldRefuseStreamsBeyondTheLimit() throws IOException {
        try (RawClient client = new RawClient(server.port()).greeted()) {
            int streams = server.settings.concurrentStreamsMax();
            for (int i = 0; i <= streams; i++) {
                client.call(2 * i + 1, "/test.Echo/Talk", false);
            }
            assertThat(client.await(Http2.RST_STREAM)).isEqualTo(2 * streams + 1 + ":00000007");
            client.frame(Http2.RST_STREAM, 0, 1, 0, 0, 0, Http2.CANCEL)
                    .call(2 * streams + 3, "/test.Echo/Talk", false)
                    .frame(Http2.DATA, 0, 2 * streams + 3, Frames.message(1));
            assertThat(client.await(Http2.DATA)).startsWith(2 * streams + 3 + ":");
        }
    }

    @Test
    void shouldDiscardWhatWasOnItsWayToAResetStream() throws IOException {
        try (RawClient client = new RawClient(server.port()).greeted()) {
            client.call(1, "/test.Echo/Nope", false);
            assertThat(client.awaitReset()).isEqualTo(Http2.NO_ERROR);

            client.frame(Http2.DATA, 0, 1, new byte[100])
                    .frame(Http2.HEADERS, Http2.END_HEADERS | Http2.END_STREAM, 1)
                    .call(3, "/test.Echo/Nope", false);
            assertThat(client.await(Http2.RST_STREAM)).isEqualTo("3:00000000");
        }
    }

    @Test
    void shouldLimitUnrequestedDataToTheWindow() throws IOException {
        try (RawClient client = new RawClient(server.port()).greeted()) {
            client.call(1, "/test.Echo/Later", false);
            // A unary call has one request, so the service never requests the rest.
            byte[] rest = new byte[Http2.MIN_FRAME_BYTES_MAX];
            for (int i = 0; i <= ReceiveWindows.CONNECTION_BYTES / rest.length + 2; i++) {
                client.frame(Http2.DATA, 0, 1, rest);
            }
            assertThat(client.awaitReset()).isIn(Http2.FLOW_CONTROL_ERROR, Http2.NO_ERROR);
        }
    }

    /** Each of these frames has an answer that needs no window. The kernel's buffers hold a few megabytes. */
    @ParameterizedTest
    @ValueSource(strings = {"refused calls", "settings", "invalid streams"})
    void shouldStopReadingFromAClientThatDoesNotRead(String kind) throws Exception {
        try (RawClient client = new RawClient(server.port()).greeted()) {
            client.socket.setReceiveBufferSize(4096);
            AtomicLong sent = new AtomicLong();
            Thread writer = new Thread(() -> flood(client, kind, sent));
            writer.setDaemon(true);
            writer.start();
            AtomicLong before = new AtomicLong(-1);
            await().atMost(LIMIT)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> before.getAndSet(sent.get()) == sent.get());
            assertThat(sent.get()).isBetween(1L, FLOOD_BYTES / 2);
        }
    }

    private static void flood(RawClient client, String kind, AtomicLong sent) {
        byte[] block = switch (kind) {
            case "refused calls" -> Frames.block("/" + "x".repeat(120));
            case "settings" -> new byte[0];
            default -> new byte[] {(byte) 0x83, (byte) 0x86};
        };
        try {
            for (int stream = 1; sent.get() < FLOOD_BYTES; ) {
                ByteArrayOutputStream frames = new ByteArrayOutputStream();
                for (; frames.size() < 32 << 10; stream += 2) {
                    frames.writeBytes(
                            block.length == 0
                                    ? Frames.head(0, Http2.SETTINGS, 0, 0)
                                    : Frames.head(
                                            block.length, Http2.HEADERS, Http2.END_HEADERS | Http2.END_STREAM, stream));
                    frames.writeBytes(block);
                }
                frames.writeTo(client.out);
                sent.addAndGet(frames.size());
            }
        } catch (IOException e) {
            // The test is over.
        }
    }

    @Test
    void shouldRefuseControlCharactersInHeadersAndPathsWithoutASlash() throws IOException {
        try (RawClient client = new RawClient(server.port()).greeted()) {
            int stream = 1;
            for (String value : List.of("a\rb", "a\nb", "a\0b")) {
                client.frame(Http2.HEADERS, Http2.END_HEADERS, stream, Frames.block("/test.Echo/Talk", "x", value));
                assertThat(client.awaitReset()).isEqualTo(Http2.PROTOCOL_ERROR);
                stream += 2;
            }
            client.call(stream, "test.Echo/Echo", true);
            assertThat(client.await(Http2.HEADERS))
                    .contains(HexFormat.of().formatHex("malformed method".getBytes(StandardCharsets.US_ASCII)));
            assertThat(server.ended).isEmpty();
        }
    }

    @Test
    void shouldLetAClientThatStillSendsReadTheLastFrames() throws IOException {
        try (RawClient client = new RawClient(server.port()).greeted()) {
            client.frame(Http2.WINDOW_UPDATE, 0, 0, 0, 0, 0, 0);
            // After a close, the kernel would answer these with a reset.
            for (int i = 0; i < 1000; i++) {
                client.out.write(new byte[16 << 10]);
            }
            assertThat(client.awaitGoAway()).isEqualTo(Http2.PROTOCOL_ERROR);
            assertThat(client.await(Http2.GOAWAY)).isEqualTo("end");
        }
    }

    @Test
    void shouldSurviveAnyBytes() throws IOException {
        long seed = Seed.choose();
        System.out.println(Seed.replay(seed));
        Random random = new Random(seed);
        for (int round = 0; round < 300; round++) {
            try (RawClient client = new RawClient(server.port()).greeted()) {
                for (int i = 0; i < 20; i++) {
                    byte[] payload = new byte[random.nextInt(50)];
                    random.nextBytes(payload);
                    if (random.nextInt(3) == 0) {
                        client.call(2 * random.nextInt(10) + 1, "/test.Echo/Echo", random.nextBoolean());
                    } else {
                        client.frame(random.nextInt(11), random.nextInt(256), random.nextInt(20), payload);
                    }
                }
                client.socket.shutdownOutput();
                client.await(-1);
            }
        }
        await().atMost(LIMIT).until(() -> server.connections.awaitNone(0));
        endsStream(Http2.PROTOCOL_ERROR, client -> client.frame(Http2.HEADERS, Http2.END_HEADERS, 1, 0x83, 0x86));
    }

    /** Base64 for URLs is rejected too, as in etcd. */
    @Test
    void shouldRefuseTheCallWhoseBinaryHeaderIsNotBase64() throws IOException {
        try (RawClient client = new RawClient(server.port()).greeted()) {
            int stream = 1;
            for (String value : new String[] {"a_b-", "%", "abcde", "a b"}) {
                client.frame(
                        Http2.HEADERS,
                        Http2.END_HEADERS | Http2.END_STREAM,
                        stream,
                        Frames.block("/test.Echo/Echo", "trace-bin", value));
                String answer = client.await(Http2.HEADERS);
                assertThat(new String(
                                HexFormat.of().parseHex(answer.substring(answer.indexOf(':') + 1)),
                                StandardCharsets.US_ASCII))
                        .as(value)
                        .contains("400", "grpc-status", "13", "malformed binary metadata", "in header");
                stream += 2;
            }
            client.call(stream, "/test.Echo/Echo", false)
                    .frame(Http2.DATA, Http2.END_STREAM, stream, Frames.message(3));
            assertThat(client.await(Http2.DATA)).isEqualTo(stream + ":0000000003000000");
        }
    }
}
