package dev.cairn.http2;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.Ticker;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Checks that a connection with long responses does not block other connections on its event loop. The test runs the
 * event loop step by step.
 */
class WriteBudgetTest {
    private static final int LENGTH = 900_000;
    private static final int REQUEST_FRAME = 10_000;
    /** A frame may begin just before the end of a round. */
    private static final int ROUND_MOST = WriteBudget.BYTES + Http2.MIN_FRAME_BYTES_MAX + 1000;

    private final EchoServer server = new EchoServer(true);
    private final SteppingTicker ticker = new SteppingTicker();
    private final EmbeddedChannel channel =
            EmbeddedChannel.builder().ticker(ticker).build();
    private final ByteBuf requests = Unpooled.buffer();

    /** Advances with each reading, so that a task which is scheduled without delay runs in the next step. */
    private static final class SteppingTicker implements Ticker {
        private long nanos;

        @Override
        public long initialNanoTime() {
            return 0;
        }

        @Override
        public long nanoTime() {
            return ++nanos;
        }

        @Override
        public void sleep(long delay, TimeUnit unit) {
            nanos += unit.toNanos(delay);
        }
    }

    @AfterEach
    void stop() {
        channel.finishAndReleaseAll();
        server.close();
    }

    @Test
    void shouldWriteALongAnswerInRounds() {
        greet();
        ask(1, LENGTH);
        send();
        List<Integer> rounds = rounds();
        assertThat(rounds.stream().mapToInt(bytes -> bytes).sum()).isGreaterThan(LENGTH);
        // Sending the requests runs the loop several times too, so the first value covers more than one round.
        assertThat(rounds.get(0)).isLessThan(LENGTH / 2);
        assertThat(rounds.subList(1, rounds.size()))
                .hasSizeGreaterThan(LENGTH / 2 / ROUND_MOST)
                .allMatch(bytes -> bytes <= ROUND_MOST);
    }

    @Test
    void shouldWriteLongerRoundsWhileOtherWorkKeepsTheLoopBusy() {
        greet();
        for (int stream = 1; stream < 9; stream += 2) {
            ask(stream, LENGTH);
        }
        send();
        turn();

        assertThat(roundAfter(8)).isBetween(4 * WriteBudget.BYTES, 5 * ROUND_MOST);
        assertThat(roundAfter(0)).isBetween(WriteBudget.BYTES, ROUND_MOST);
        assertThat(roundAfter(100))
                .isBetween(WriteBudget.BYTES_MAX, WriteBudget.BYTES_MAX + ROUND_MOST - WriteBudget.BYTES);
    }

    @Test
    void shouldSendAShortResponseAtOnce() {
        greet();
        ask(1, LENGTH);
        ask(3, 10);
        send();
        assertThat(server.ended).containsExactly("test.Echo/Echo OK");
        assertThat(turn()).isLessThan(LENGTH / 2);
        rounds();
        assertThat(server.ended).hasSize(2);
    }

    @Test
    void shouldPreferABidirectionalStreamWithoutStarvingOthers() {
        greet();
        ask(1, LENGTH / 2);
        ask(3, "Talk", LENGTH);
        ask(5, LENGTH / 20);
        send();

        assertThat(rounds().stream().skip(1)).allMatch(bytes -> bytes <= ROUND_MOST);
        assertThat(server.ended).containsExactly("test.Echo/Echo OK", "test.Echo/Talk OK", "test.Echo/Echo OK");
    }

    @Test
    void shouldForgetStreamsThatAreResetWhileTheConnectionWindowIsClosed() {
        channel.pipeline().addLast(server.connections.newConnection(Attributes.EMPTY, false));
        requests.writeBytes(Http2.PREFACE);
        add(Http2.SETTINGS, 0, 0, new byte[0]);
        ask(1, Http2.INITIAL_WINDOW);
        for (int stream = 3; stream < 2000; stream += 2) {
            ask(stream, 10);
            add(Http2.RST_STREAM, 0, stream, new byte[] {0, 0, 0, Http2.CANCEL});
            send();
            rounds();
        }
        assertThat(server.ended).hasSize(999);
        assertThat(channel.pipeline().get(GrpcConnection.class).queuedStreams()).isLessThan(3);
    }

    /** On a slow link, the socket is full nearly all the time, and the client still has to renew its leases. */
    @Test
    void shouldReadWhileTheSocketIsFullAndSendShortResponsesFirst() {
        greet();
        setSocketFull(true);
        for (int stream = 1; stream < 180; stream += 2) {
            ask(stream, LENGTH / 10);
        }
        send();
        assertThat(channel.config().isAutoRead()).isTrue();
        ask(181, "Talk", 10);
        send();
        written();

        setSocketFull(false);

        assertThat(server.ended).containsExactly("test.Echo/Talk OK");
        assertThat(written()).isLessThan(LENGTH);
    }

    private void setSocketFull(boolean full) {
        channel.unsafe().outboundBuffer().setUserDefinedWritability(1, !full);
        channel.runPendingTasks();
    }

    /** Returns the number of bytes that each turn of the loop writes, until nothing is left. */
    private List<Integer> rounds() {
        List<Integer> rounds = new ArrayList<>();
        for (int bytes = turn(); bytes > 0; bytes = turn()) {
            rounds.add(bytes);
        }
        return rounds;
    }

    private int roundAfter(long busyMillis) {
        written();
        ticker.sleep(busyMillis, TimeUnit.MILLISECONDS);
        channel.runScheduledPendingTasks();
        return written();
    }

    /** Returns the number of bytes written since the last turn, and runs the next one. */
    private int turn() {
        int bytes = written();
        channel.runScheduledPendingTasks();
        return bytes;
    }

    private int written() {
        int bytes = 0;
        for (ByteBuf out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
            bytes += out.readableBytes();
            out.release();
        }
        return bytes;
    }

    /** Sends preface and settings with the largest possible windows. */
    private void greet() {
        channel.pipeline().addLast(server.connections.newConnection(Attributes.EMPTY, false));
        int widest = Integer.MAX_VALUE;
        requests.writeBytes(Http2.PREFACE);
        ByteBuffer window = ByteBuffer.allocate(Http2.SETTING_BYTES);
        add(
                Http2.SETTINGS,
                0,
                0,
                window.putShort((short) Http2.SETTINGS_INITIAL_WINDOW_SIZE)
                        .putInt(widest)
                        .array());
        ByteBuffer more = ByteBuffer.allocate(Http2.WINDOW_UPDATE_BYTES);
        add(
                Http2.WINDOW_UPDATE,
                0,
                0,
                more.putInt(widest - Http2.INITIAL_WINDOW).array());
        send();
        turn();
    }

    private void ask(int stream, int length) {
        ask(stream, "Echo", length);
    }

    private void ask(int stream, String method, int length) {
        add(Http2.HEADERS, Http2.END_HEADERS, stream, Frames.block("/test.Echo/" + method));
        byte[] message = Frames.message(length);
        for (int at = 0; at < message.length; at += REQUEST_FRAME) {
            int end = Math.min(message.length, at + REQUEST_FRAME);
            add(Http2.DATA, end == message.length ? Http2.END_STREAM : 0, stream, Arrays.copyOfRange(message, at, end));
        }
    }

    private void add(int type, int flags, int stream, byte[] payload) {
        requests.writeBytes(Frames.head(payload.length, type, flags, stream)).writeBytes(payload);
    }

    /** Sends all collected frames as one read. */
    private void send() {
        channel.writeInbound(requests.copy());
        requests.clear();
    }
}
