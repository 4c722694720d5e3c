package dev.cairn.http2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that pages and calls share a connection, and that the memory for each is bounded. Uses hand-made frames. */
@Timeout(120)
class HttpRequestHandlerTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final int BODY_BYTES_MAX = 3_000_000;
    private static final int LONG_ANSWER_BYTES = 5_000_000;
    private static final int PART_BYTES = 10_000;
    private static final int FRAME_BYTES = 10_000;

    private final AtomicInteger lost = new AtomicInteger();
    private final AtomicInteger written = new AtomicInteger();
    private final EchoServer server = new EchoServer(new Site());

    @AfterEach
    void stop() {
        server.close();
    }

    /** Echoes the request. "/long" returns a long response, "/never" none. */
    private final class Site implements HttpRequestHandler {
        @Override
        public int bodyBytesMax() {
            return BODY_BYTES_MAX;
        }

        @Override
        public boolean respondsEarly(Request head) {
            return head.target().equals("/talk");
        }

        @Override
        public void respond(Request request, Response response) {
            response.whenLost(lost::incrementAndGet);
            if (response.isBodyToCome()) {
                response.begin(200, Map.of());
                response.readBody(new Echo(response));
                return;
            }
            if (request.target().equals("/never")) {
                return;
            }
            response.begin(200, Map.of("content-type", "text/plain"));
            if (request.target().equals("/long")) {
                response.whenWritable(() -> writeMore(response));
                writeMore(response);
                return;
            }
            String summary = request.method() + " " + request.target() + " "
                    + request.headers().get("host") + " " + request.body().length;
            response.write(summary.getBytes(StandardCharsets.US_ASCII));
            response.complete();
        }

        /** Answers each part of the body with its length. */
        private record Echo(Response response) implements Body {
            @Override
            public void part(byte[] part) {
                response.write(("" + part.length).getBytes(StandardCharsets.US_ASCII));
            }

            @Override
            public void end() {
                response.complete();
            }
        }

        private void writeMore(Response response) {
            while (response.isWritable() && written.get() < LONG_ANSWER_BYTES) {
                response.write(new byte[PART_BYTES]);
                written.addAndGet(PART_BYTES);
            }
            if (written.get() == LONG_ANSWER_BYTES) {
                response.complete();
            }
        }
    }

    private RawClient client() throws IOException {
        return new RawClient(server.port()).greeted();
    }

    private static RawClient ask(RawClient client, int stream, boolean ends, byte[] head) throws IOException {
        return client.frame(Http2.HEADERS, Http2.END_HEADERS | (ends ? Http2.END_STREAM : 0), stream, head);
    }

    private static String text(String frame) {
        int colon = frame.indexOf(':');
        return frame.substring(0, colon) + " "
                + new String(HexFormat.of().parseHex(frame.substring(colon + 1)), StandardCharsets.US_ASCII);
    }

    @Test
    void shouldServePagesAndCallsOnOneConnection() throws IOException {
        try (RawClient client = client()) {
            ask(client, 1, true, Frames.page("GET", "/a?b=c"));
            assertThat(text(client.await(Http2.DATA))).isEqualTo("1 GET /a?b=c [pages.example] 0");
            assertThat(client.await(Http2.DATA)).as("the end").isEqualTo("1:");
            client.call(3, "/test.Echo/Echo", false).frame(Http2.DATA, Http2.END_STREAM, 3, Frames.message(3));
            assertThat(client.await(Http2.DATA)).isEqualTo("3:0000000003000000");
            ask(client, 5, false, Frames.page("POST", "/x", "content-length", "4"))
                    .frame(Http2.DATA, 0, 5, 1, 2, 3)
                    .frame(Http2.DATA, Http2.END_STREAM, 5, 4);
            assertThat(text(client.await(Http2.DATA))).isEqualTo("5 POST /x [pages.example] 4");
        }
        assertThat(lost).hasValue(0);
    }

    @Test
    void shouldAcceptBodiesUpToTheLimit() throws IOException {
        try (RawClient client = client()) {
            for (int stream = 1; stream <= 3; stream += 2) {
                ask(client, stream, false, Frames.page("POST", "/x"));
                int frames = BODY_BYTES_MAX / FRAME_BYTES + (stream == 1 ? 0 : 1);
                for (int i = 1; i <= frames; i++) {
                    // The server extends the stream's window each time half of it is used.
                    client.frame(Http2.DATA, i == frames ? Http2.END_STREAM : 0, stream, new byte[FRAME_BYTES]);
                    if (i % 50 == 0 && i < frames) {
                        client.await(Http2.WINDOW_UPDATE);
                    }
                }
                if (stream == 1) {
                    assertThat(text(client.await(Http2.DATA))).endsWith(" " + BODY_BYTES_MAX);
                } else {
                    assertThat(text(client.await(Http2.HEADERS))).contains("413");
                }
            }
        }
    }

    @Test
    void shouldPauseResponsesThatTheClientDoesNotRead() throws IOException {
        try (RawClient client = client()) {
            ask(client, 1, true, Frames.page("GET", "/long"));
            client.await(Http2.DATA);
            // Another request is answered meanwhile, as each stream has its own window.
            client.frame(Http2.WINDOW_UPDATE, 0, 0, 0x7f, 0, 0, 0);
            ask(client, 3, true, Frames.page("GET", "/short"));
            String frame = client.await(Http2.DATA);
            while (frame.startsWith("1:")) {
                frame = client.await(Http2.DATA);
            }
            assertThat(text(frame)).startsWith("3 GET /short");
            assertThat(written).hasValueLessThan(LONG_ANSWER_BYTES / 10);
            client.frame(Http2.WINDOW_UPDATE, 0, 1, 0x7f, 0, 0, 0);
            int received = 0;
            for (frame = client.await(Http2.DATA); !frame.equals("1:"); frame = client.await(Http2.DATA)) {
                received += frame.startsWith("1:") ? frame.length() / 2 - 1 : 0;
            }
            assertThat(received).isGreaterThan(LONG_ANSWER_BYTES - 2 * Http2.INITIAL_WINDOW);
        }
        assertThat(lost).hasValue(0);
    }

    @Test
    void shouldAnswerWhileTheBodyArrives() throws IOException {
        try (RawClient client = client()) {
            ask(client, 1, false, Frames.page("POST", "/talk"));
            for (int length = 1; length <= 3; length++) {
                client.frame(Http2.DATA, 0, 1, new byte[length]);
                assertThat(text(client.await(Http2.DATA))).isEqualTo("1 " + length);
            }
            // Send more than one window holds: the window must be extended as the parts are read.
            for (int i = 0; i < 2 * ReceiveWindows.CONNECTION_BYTES / FRAME_BYTES; i++) {
                client.frame(Http2.DATA, 0, 1, new byte[FRAME_BYTES]);
                assertThat(text(client.await(Http2.DATA))).isEqualTo("1 " + FRAME_BYTES);
            }
            client.frame(Http2.DATA, Http2.END_STREAM, 1);
            assertThat(client.await(Http2.DATA)).as("the end").isEqualTo("1:");
        }
        assertThat(lost).hasValue(0);
    }

    @Test
    void shouldNotifyTheHandlerWhenTheClientIsGone() throws IOException {
        try (RawClient client = client()) {
            ask(client, 1, true, Frames.page("GET", "/never")).frame(Http2.RST_STREAM, 0, 1, 0, 0, 0, 8);
            await().atMost(LIMIT).untilAtomic(lost, org.hamcrest.Matchers.is(1));
            ask(client, 3, true, Frames.page("GET", "/long"));
            client.await(Http2.DATA);
            ask(client, 5, true, Frames.page("GET", "/never"));
        }
        await().atMost(LIMIT).untilAtomic(lost, org.hamcrest.Matchers.is(3));
    }

    @Test
    void shouldRefuseHeadersOfHttp1() throws IOException {
        try (RawClient client = client()) {
            ask(client, 1, true, Frames.page("GET", "/a", "connection", "close"));
            assertThat(client.awaitReset()).isEqualTo(Http2.PROTOCOL_ERROR);
        }
    }

    /** etcd does not limit pings on ports that also serve pages. */
    @Test
    void shouldAcceptAllPings() throws IOException {
        try (RawClient client = client()) {
            for (int i = 0; i < 20; i++) {
                client.frame(Http2.PING, 0, 0, new byte[Http2.PING_BYTES]);
                assertThat(client.await(Http2.PING)).startsWith("0:");
            }
        }
    }

    @Test
    void shouldAcknowledgeABandwidthProbeOnAnIdleConnection() throws IOException {
        try (RawClient client = client()) {
            client.frame(Http2.PING, 0, 0, 2, 4, 16, 16, 9, 14, 7, 7);
            assertThat(client.await(Http2.PING)).isEqualTo("0:%016x".formatted(BandwidthProbes.PAYLOAD));
        }
    }
}
