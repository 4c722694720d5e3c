package dev.cairn.http2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Goal: responses that wait take a bounded amount of memory, at the cost of the clients that do not read. */
@Timeout(120)
class UnreadResponsesTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final int BACKLOG_BYTES = 512 << 10;
    private static final int MESSAGE_BYTES = 16_000;

    private final EchoServer server =
            new EchoServer(MemoryPlan.ofHeap(1 << 30).withLimit(MemoryUse.RESPONSES, BACKLOG_BYTES));

    @AfterEach
    void stop() {
        try (server) {
            await().atMost(LIMIT).until(() -> server.responses.used() == 0);
        }
    }

    private RawClient withClosedWindows() throws IOException {
        return new RawClient(server.port())
                .greeted()
                .frame(Http2.SETTINGS, 0, 0, 0, Http2.SETTINGS_INITIAL_WINDOW_SIZE, 0, 0, 0, 0);
    }

    private static void echo(RawClient client, int stream) throws IOException {
        client.call(stream, "/test.Echo/Echo", false)
                .frame(Http2.DATA, Http2.END_STREAM, stream, Frames.message(MESSAGE_BYTES));
    }

    private static void take(RawClient client, int stream) throws IOException {
        client.frame(Http2.WINDOW_UPDATE, 0, stream, 0, 1, 0, 0).frame(Http2.WINDOW_UPDATE, 0, 0, 0, 1, 0, 0);
        assertThat(client.await(Http2.DATA)).startsWith(stream + ":").hasSizeGreaterThan(2 * MESSAGE_BYTES);
    }

    @Test
    void shouldLeaveRoomForAClientThatReads() throws IOException {
        try (RawClient greedy = withClosedWindows();
                RawClient reading = withClosedWindows()) {
            for (int i = 0; i < 90; i++) {
                echo(greedy, 2 * i + 1);
            }
            await().atMost(LIMIT).until(() -> server.responses.used() >= BACKLOG_BYTES / 2);
            for (int i = 0; i < 90; i++) {
                echo(reading, 2 * i + 1);
                take(reading, 2 * i + 1);
                assertThat(server.responses.used()).isLessThan(BACKLOG_BYTES);
            }
            // The idle responses are dropped although their connection stays open.
            assertThat(greedy.awaitReset()).isEqualTo(Http2.INTERNAL_ERROR);
        }
    }

    @Test
    void shouldBoundAStreamWhoseServiceDoesNotCheckReadiness() throws IOException {
        try (RawClient client = withClosedWindows()) {
            client.call(1, "/test.Echo/Talk", false);
            for (int i = 0; i < 10; i++) {
                // Zeros are empty messages.
                client.frame(Http2.DATA, 0, 1, new byte[1000 * MessageDeframer.PREFIX_BYTES]);
            }
            assertThat(client.awaitReset()).isEqualTo(Http2.INTERNAL_ERROR);
            await().atMost(LIMIT).until(() -> server.cancelled.get() == 1);
        }
    }

    @Test
    void shouldDropIdleStreamsOnlyWhenMemoryIsShort() throws IOException {
        try (RawClient client = withClosedWindows()) {
            client.call(1, "/test.Echo/Talk", false).frame(Http2.DATA, 0, 1, Frames.message(MESSAGE_BYTES));
            client.call(3, "/test.Echo/Talk", false);
            for (int i = 0; i < BACKLOG_BYTES / MESSAGE_BYTES; i++) {
                client.frame(Http2.DATA, 0, 3, Frames.message(MESSAGE_BYTES));
            }
            assertThat(client.await(Http2.RST_STREAM)).startsWith("3:");
            await().atMost(LIMIT).until(() -> server.responses.used() > MESSAGE_BYTES);
            take(client, 1);
        }
    }

    @Test
    void shouldCountASharedMessageOnceUntilItsLastStreamHasSentIt() throws IOException {
        try (RawClient client = withClosedWindows()) {
            for (int i = 0; i < 90; i++) {
                client.call(2 * i + 1, "/test.Echo/Share", false)
                        .frame(Http2.DATA, 0, 2 * i + 1, Frames.message(MESSAGE_BYTES));
            }
            for (int i = 0; i < 90; i++) {
                await().pollDelay(Duration.ZERO).atMost(LIMIT).until(() -> server.responses.used() > MESSAGE_BYTES);
                take(client, 2 * i + 1);
            }
        }
    }

    @Test
    void shouldRefuseDifferentSharedMessagesBeforeTheirClientIsIdle() throws IOException {
        try (RawClient client = withClosedWindows()) {
            for (int i = 0; i < 90; i++) {
                client.call(2 * i + 1, "/test.Echo/Share", false)
                        .frame(Http2.DATA, 0, 2 * i + 1, Frames.message(MESSAGE_BYTES - i));
            }
            assertThat(client.awaitReset()).isEqualTo(Http2.INTERNAL_ERROR);
            assertThat(server.responses.used()).isBetween(BACKLOG_BYTES / 2L, (long) BACKLOG_BYTES);
        }
    }
}
