package dev.cairn.http2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.testing.ReceivedBytes;
import io.grpc.CallOptions;
import io.grpc.KnownLength;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Responses to clients that compress their requests. */
@Timeout(60)
class CompressionTest {
    private static final class Answer extends ByteArrayInputStream implements KnownLength {
        Answer(int length) {
            super(new byte[length]);
        }
    }

    private static Compression gzip(MemoryAccount budget) {
        return Objects.requireNonNull(Compression.of("gzip", budget));
    }

    @Test
    void shouldCompressResponsesLikeRequests() {
        ReceivedBytes received = new ReceivedBytes();
        CallOptions compressing = CallOptions.DEFAULT.withCompression("gzip").withStreamTracerFactory(received);
        byte[] request = new byte[100_000];
        byte[] count = "100".getBytes(StandardCharsets.UTF_8);
        try (EchoServer server = new EchoServer(true)) {
            long taken = server.responses.used();
            ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port())
                    .usePlaintext()
                    .build();
            try {
                assertThat(ClientCalls.blockingUnaryCall(channel, EchoServer.ECHO, compressing, request))
                        .isEqualTo(request);
                assertThat(received.count()).isBetween(1L, 1000L);
                assertThat(ClientCalls.blockingServerStreamingCall(channel, EchoServer.COUNT, compressing, count))
                        .toIterable()
                        .hasSize(100)
                        .allMatch(answer -> answer.length == EchoServer.COUNTED_BYTES);
                assertThat(received.count()).isLessThan(100L * EchoServer.COUNTED_BYTES / 2);
            } finally {
                channel.shutdownNow();
            }
            assertThat(server.responses.used()).isEqualTo(taken);
        }
    }

    @Test
    void shouldCompressWithinTheMemoryLimit() throws IOException {
        MemoryAccount budget = MemoryPlan.ofHeap(1 << 30).account(MemoryUse.RESPONSES);
        long others = budget.reserve() / 2 - Compression.RESPONSE_BYTES_MAX - 10;
        budget.take(others);
        Compression compression = gzip(budget);

        InputStream compressed = compression.compress(new Answer(Compression.RESPONSE_BYTES_MAX));
        assertThat(Compression.flag(compressed)).isEqualTo(1);
        assertThat(compressed.available()).isLessThan(2000);
        assertThat(budget.used() - others).isEqualTo(Compression.RESPONSE_BYTES_MAX);

        InputStream noRoom = new Answer(11);
        assertThat(compression.compress(noRoom)).isSameAs(noRoom);
        assertThat(Compression.flag(noRoom)).isZero();
        assertThat(budget.used() - others).isEqualTo(Compression.RESPONSE_BYTES_MAX);

        assertThat(new GZIPInputStream(compressed).readAllBytes()).hasSize(Compression.RESPONSE_BYTES_MAX);
        compressed.close();
        compressed.close();
        assertThat(budget.used() - others).isZero();

        InputStream tooLong = new Answer(Compression.RESPONSE_BYTES_MAX + 1);
        assertThat(compression.compress(tooLong)).isSameAs(tooLong);
        InputStream empty = new Answer(0);
        assertThat(compression.compress(empty)).isSameAs(empty);
    }

    @Test
    void shouldRejectUnknownEncodings() {
        assertThat(Compression.of("zstd", MemoryPlan.ofHeap(1 << 30).account(MemoryUse.RESPONSES)))
                .isNull();
    }
}
