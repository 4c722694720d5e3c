package dev.cairn.transport.listen;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.EtcdUrl;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: requests made with echo and nc are answered, and no connection outlives its client. */
@Timeout(60)
class Http1ProbeTest {
    private final EventLoops loops = EventLoops.open();
    private final HttpListeners listeners = HttpListeners.on(loops, false);
    private final CompletableFuture<Boolean> lost = new CompletableFuture<>();
    private int port;

    @AfterEach
    void stop() {
        listeners.stop(Duration.ofSeconds(1));
        loops.close();
    }

    /** Responds later than the end of the input arrives. */
    private CompletionStage<HttpResponse> respond(HttpRequest request) {
        HttpConnection connection = Objects.requireNonNull(request.connection());
        connection.whenLost(() -> lost.complete(true));
        CompletableFuture<HttpResponse> response = new CompletableFuture<>();
        if (request.path().equals("/wait")) {
            connection.endWithInput();
            return response;
        }
        String text = "<" + request.path() + new String(request.body(), US_ASCII) + ">";
        return response.completeOnTimeout(HttpResponse.text(200, text), 50, TimeUnit.MILLISECONDS);
    }

    /** Returns all that the server sends until it closes the connection. */
    private String ask(String request, boolean halfClose) throws Exception {
        if (port == 0) {
            EtcdUrl url = EtcdUrl.parse("http://127.0.0.1:0");
            port = ((InetSocketAddress) listeners.bind(url, this::respond, 1000)).getPort();
            listeners.serve();
        }
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write(request.getBytes(US_ASCII));
            if (halfClose) {
                socket.shutdownOutput();
            }
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }

    @Test
    void shouldAcceptBareLineFeedsInTheHead() throws Exception {
        assertThat(ask("GET /a HTTP/1.0\n\n", false)).startsWith("HTTP/1.0 200").endsWith("</a>");
        assertThat(ask("POST /a HTTP/1.1\r\nHost: x\nConnection: close\r\nContent-Length: 1\n\nb", false))
                .endsWith("</ab>");
    }

    /** A proxy that reads such a line in another way would let a request be smuggled. */
    @Test
    void shouldRefuseABareLineFeedAfterTheSizeOfAChunk() throws Exception {
        String head = "POST /a HTTP/1.1\r\nHost: x\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n";

        assertThat(ask(head + "1\r\nb\r\n0\r\n\r\n", false)).endsWith("</ab>");
        assertThat(ask(head + "1\nb\r\n0\r\n\r\n", false)).startsWith("HTTP/1.1 400");
        assertThat(ask(head + "1\r\nb\n0\r\n\r\n", false)).startsWith("HTTP/1.1 400");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "HTTP/1.1|Transfer-Encoding: gzip|",
                "HTTP/1.1|Transfer-Encoding: gzip, chunked||0|",
                "HTTP/1.1|Transfer-Encoding: chunked, xchunked||0|",
                "HTTP/1.1|Transfer-Encoding: chunked|Transfer-Encoding: gzip||0|",
                "HTTP/1.1|Transfer-Encoding : chunked||0|",
                "HTTP/1.1|Transfer-Encoding: chunked|Content-Length: 5||0|",
                "HTTP/1.0|Connection: keep-alive|Transfer-Encoding: chunked||0|",
                "HTTP/1.0|Connection: keep-alive|Content-Length: 0|Content-Length: 19|",
                "HTTP/1.1|Content-Length: 0|Content-Length: 19|",
                "HTTP/1.1|Content Length: 19|",
                "HTTP/1.1|Host: other|",
                "HTTP/1.1|Transfer-Encoding: chunked||1\0x|b|0|",
                "HTTP/1.1|Transfer-Encoding: chunked||1\rx|b|0|",
                "HTTP/1.1|Transfer-Encoding: chunked||1|b|1 2|b|0|",
                "HTTP/1.1|Transfer-Encoding: chunked|| 1|b|0|"
            })
    void shouldServeNothingAfterARequestWhoseLengthIsInDoubt(String lines) throws Exception {
        String request = "POST /a " + lines.replaceFirst("\\|", "|Host: x|").replace("|", "\r\n")
                + "\r\nGET /b HTTP/1.0\r\n\r\n";
        assertThat(ask(request, false)).containsPattern("^HTTP/1.. (400|501) ").doesNotContain("</");
    }

    @Test
    void shouldLimitTheExtensionsOfChunks() throws Exception {
        String head = "POST /a HTTP/1.1\r\nHost: x\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n";
        String chunk = "1;" + "e".repeat(4000) + "\r\nb\r\n";
        assertThat(ask(head + chunk + "01 \r\nc\r\n0\r\nTrailer: t\r\n\r\n", false))
                .endsWith("</abc>");
        assertThat(ask(head + chunk.repeat(5) + "0\r\n\r\n", false)).startsWith("HTTP/1.1 400");
    }

    @Test
    void shouldServeNothingAfterAConnect() throws Exception {
        assertThat(ask("CONNECT /a HTTP/1.1\r\nHost: x\r\n\r\nGET /b HTTP/1.0\r\n\r\n", false))
                .endsWith("</a>");
    }

    @Test
    void shouldAnswerAClientThatSendsAllOfABodyThatIsTooLong() throws Exception {
        int length = 16 << 20;
        assertThat(ask(
                        "POST /a HTTP/1.1\r\nHost: x\r\nContent-Length: " + length + "\r\n\r\n" + "b".repeat(length),
                        false))
                .startsWith("HTTP/1.1 413");
    }

    @Test
    void shouldAnswerAllRequestsBeforeTheEndOfTheInputAndThenClose() throws Exception {
        assertThat(ask("GET /a HTTP/1.0\r\n\r\n", true)).endsWith("</a>");
        assertThat(ask("GET /a HTTP/1.1\r\nHost: x\r\n\r\nGET /b HTTP/1.1\r\nHost: x\r\n\r\n", true))
                .contains("</a>")
                .endsWith("</b>");
        assertThat(lost).isNotDone();
    }

    @Test
    void shouldCloseWhenTheInputEndsInsideABody() throws Exception {
        String cut = "POST /b HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nb";

        assertThat(ask(cut, true)).isEmpty();
        assertThat(ask("GET /a HTTP/1.1\r\nHost: x\r\n\r\n" + cut, true)).endsWith("</a>");
    }

    @Test
    void shouldEndARequestWithoutLimitWithTheInput() throws Exception {
        String wait = "GET /wait HTTP/1.1\r\nHost: x\r\n\r\n";

        assertThat(ask(wait, true)).isEmpty();
        assertThat(lost.get()).isTrue();
        assertThat(ask("GET /a HTTP/1.1\r\nHost: x\r\n\r\n" + wait, true)).endsWith("</a>");
    }
}
