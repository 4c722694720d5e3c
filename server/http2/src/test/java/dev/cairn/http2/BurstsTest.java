package dev.cairn.http2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: a client that obeys flow control loses nothing of a burst that is much larger than the server's memory. */
@Timeout(120)
class BurstsTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int REQUEST_BYTES = 4 << 20;
    /** A request of this length fits into the initial window of its stream. */
    private static final int MEDIUM_BYTES = 24_000;

    private final MemoryPlan plan = MemoryPlan.ofHeap(1 << 30).withLimit(MemoryUse.REQUESTS, REQUEST_BYTES);
    private final MemoryAccount requests = plan.account(MemoryUse.REQUESTS);

    @ParameterizedTest
    @ValueSource(strings = {"identity", "gzip"})
    void shouldServeEveryCallOfABurst(String encoding) throws Exception {
        try (EchoServer server = new EchoServer(plan)) {
            ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port())
                    .usePlaintext()
                    .build();
            try {
                CallOptions options = CallOptions.DEFAULT.withCompression(encoding);
                byte[] request = new byte[150_000];
                List<Future<byte[]>> calls = new ArrayList<>();
                for (int i = 0; i < 90; i++) {
                    calls.add(ClientCalls.futureUnaryCall(channel.newCall(EchoServer.LATER, options), request));
                }
                for (Future<byte[]> call : calls) {
                    assertThat(call.get()).hasSameSizeAs(request);
                }
            } finally {
                channel.shutdownNow();
            }
            await().atMost(LIMIT).until(() -> requests.used() == 0);
        }
    }

    /** A slow disk makes the log borrow the pool, after the first requests were admitted to it. */
    @Test
    void shouldRefuseNothingThatTheWindowAllowsWhileASmallHeapIsFull() throws IOException {
        MemoryPlan small = MemoryPlan.ofHeap(36 << 20);
        MemoryAccount log = small.account(MemoryUse.LOG);
        try (EchoServer server = new EchoServer(small);
                RawClient client = new RawClient(server.port()).greeted()) {
            int next = sendUnanswered(client, 1, 55);
            log.take(log.room());
            sendUnanswered(client, next, ReceiveWindows.CONNECTION_BYTES / Frames.message(MEDIUM_BYTES).length);

            assertThat(server.ended).noneMatch(call -> call.contains("Never"));
        }
    }

    /** Returns the ID of the next stream, once the server has read all calls. */
    private static int sendUnanswered(RawClient client, int firstStream, int count) throws IOException {
        byte[] message = Frames.message(MEDIUM_BYTES);
        int stream = firstStream;
        for (int i = 0; i < count; i++, stream += 2) {
            client.call(stream, "/test.Echo/Never", false)
                    .frame(Http2.DATA, 0, stream, Arrays.copyOf(message, Http2.MIN_FRAME_BYTES_MAX))
                    .frame(
                            Http2.DATA,
                            Http2.END_STREAM,
                            stream,
                            Arrays.copyOfRange(message, Http2.MIN_FRAME_BYTES_MAX, message.length));
        }
        client.call(stream, "/test.Echo/Echo", false).frame(Http2.DATA, Http2.END_STREAM, stream, Frames.message(3));
        assertThat(client.await(Http2.DATA)).startsWith(stream + ":");
        return stream + 2;
    }

    @Test
    void shouldOfferTheDefaultWindowWhileNothingWaits() throws IOException {
        try (EchoServer server = new EchoServer(plan);
                RawClient client = new RawClient(server.port()).greeted()) {
            assertThat(client.await(Http2.SETTINGS)).contains("0004%08x".formatted(65_535));
        }
    }

    @Test
    void shouldWithholdTheWindowOfALongRequestAndServeShortOnesMeanwhile() throws IOException {
        try (EchoServer server = new EchoServer(plan);
                RawClient client = new RawClient(server.port()).greeted()) {
            byte[] prefix = Arrays.copyOf(Frames.message(EchoServer.MESSAGE_BYTES_MAX), MessageDeframer.PREFIX_BYTES);
            client.call(1, "/test.Echo/Echo", false).frame(Http2.DATA, 0, 1, prefix);
            assertThat(client.await(Http2.WINDOW_UPDATE)).startsWith("0:");
            assertThat(client.await(Http2.WINDOW_UPDATE)).startsWith("1:");
            client.call(3, "/test.Echo/Echo", false).frame(Http2.DATA, 0, 3, prefix);
            assertThat(client.await(Http2.SETTINGS)).isEqualTo("0:0004%08x".formatted(ReceiveWindows.NARROW_BYTES));

            client.call(5, "/test.Echo/Echo", false).frame(Http2.DATA, Http2.END_STREAM, 5, Frames.message(3));
            assertThat(client.await(Http2.DATA)).startsWith("5:");

            client.frame(Http2.RST_STREAM, 0, 1, 0, 0, 0, Http2.CANCEL);
            assertThat(client.await(Http2.WINDOW_UPDATE)).startsWith("3:");
        }
    }
}
