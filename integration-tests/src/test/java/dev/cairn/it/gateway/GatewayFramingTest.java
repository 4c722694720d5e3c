package dev.cairn.it.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: as in etcd, each HTTP chunk of a stream is one whole response, or a line end. Method: a watch and an observer
 * on both servers parse each chunk alone, while values and transactions of random sizes are written.
 */
@Timeout(900)
class GatewayFramingTest {
    private static final String ALL = "\"key\":\"" + base64("/w/") + "\",\"range_end\":\"" + base64("/w0") + "\"";

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);

    @TempDir
    Path directory;

    @Test
    void shouldSendEachResponseAsOneChunk() throws IOException {
        compare(12);
    }

    @Test
    @Tag("long")
    @Tag("comparisons")
    void shouldSendResponsesOfAllSizesAsOneChunk() throws IOException {
        compare(400);
    }

    private void compare(int writes) throws IOException {
        try (HttpDuel duel = new HttpDuel(directory, QuickElection.and());
                Chunks watches = new Chunks(duel, "/v3/watch", "{\"create_request\":{" + ALL + ",\"prev_kv\":true}}")) {
            watches.compareNext();
            for (int i = 0; i < writes; i++) {
                int bytes = i % 3 == 0
                        ? (64 << 10) - random.nextInt(200)
                        : 1 + random.nextInt(1 << (8 + random.nextInt(13)));
                put(duel, "/w/" + random.nextInt(4) + "/", random.nextBoolean() ? 1 : 1 + random.nextInt(128), bytes);
                watches.compareNext();
            }
            // The previous values of this revision are too many to be in memory at once.
            for (int i = 0; i < 6; i++) {
                put(duel, "/w/large" + i, 3, 1 << 20);
                watches.compareNext();
            }
            duel.call("/v3/kv/deleterange", "{" + ALL + "}");
            watches.compareNext();

            put(duel, "election/", 1, 100_000);
            try (Chunks observers =
                    new Chunks(duel, "/v3/election/observe", "{\"name\":\"" + base64("election") + "\"}")) {
                observers.compareNext();
            }
            duel.check();
        }
    }

    private static void put(HttpDuel duel, String prefix, int keys, int bytes) {
        String value = base64("v".repeat(bytes / keys));
        duel.call(
                "/v3/kv/txn",
                IntStream.range(0, keys)
                        .mapToObj(i -> "{\"request_put\":{\"key\":\"" + base64(prefix + i) + "\",\"value\":\"" + value
                                + "\"}}")
                        .collect(Collectors.joining(",", "{\"success\":[", "]}")));
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(US_ASCII));
    }

    /** The same stream on both servers. */
    private final class Chunks implements AutoCloseable {
        private final InputStream ours;
        private final InputStream real;

        Chunks(HttpDuel duel, String path, String body) throws IOException {
            ours = open(duel.ours, path, body);
            real = open(duel.real, path, body);
        }

        /** Closing the stream closes its socket. */
        private static InputStream open(ServerProcess server, String path, String body) throws IOException {
            URI url = URI.create(server.clientUrl());
            Socket socket = new Socket(url.getHost(), url.getPort());
            socket.setSoTimeout(60_000);
            socket.getOutputStream()
                    .write(("POST " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + body.length()
                                    + "\r\n\r\n" + body)
                            .getBytes(US_ASCII));
            InputStream in = new BufferedInputStream(socket.getInputStream());
            assertThat(line(in)).contains(" 200 ");
            String header = line(in);
            while (!header.isEmpty()) {
                header = line(in);
            }
            return in;
        }

        void compareNext() throws IOException {
            // The responses are too long for a message.
            assertThat(next(ours).equals(next(real))).as(Seed.replay(seed)).isTrue();
        }

        private static JsonElement next(InputStream in) throws IOException {
            String chunk = "";
            while (chunk.isBlank()) {
                chunk = new String(in.readNBytes(Integer.parseInt(line(in), 16)), US_ASCII);
                assertThat(line(in)).isEmpty();
            }
            JsonObject result = JsonParser.parseString(chunk).getAsJsonObject().getAsJsonObject("result");
            result.remove("header");
            return result;
        }

        private static String line(InputStream in) throws IOException {
            StringBuilder line = new StringBuilder();
            for (int next = in.read(); next != '\n'; next = in.read()) {
                assertThat(next).as("the stream has ended").isNotNegative();
                line.append((char) next);
            }
            return line.toString().strip();
        }

        @Override
        public void close() throws IOException {
            ours.close();
            real.close();
        }
    }
}
