package dev.cairn.http2;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Uses channels in memory with a virtual clock. One that is not flushed stands for a socket that is full. */
class FullSocketTest {
    private static final int BYTES = 1 << 20;

    /** Half of its limit has room for one connection. */
    private final ResponseBacklog backlog = ResponseBacklog.ofHeap(12L * BYTES);

    private EmbeddedChannel full() {
        EmbeddedChannel channel = new EmbeddedChannel(new FullSocket(backlog.share(null)));
        channel.freezeTime();
        fill(channel);
        return channel;
    }

    private static void fill(EmbeddedChannel channel) {
        channel.write(Unpooled.wrappedBuffer(new byte[BYTES]));
        channel.runPendingTasks();
    }

    private static void pass(EmbeddedChannel channel, int checks) {
        for (int i = 0; i < checks; i++) {
            channel.advanceTimeBy(ResponseBacklog.CHECK_MILLIS, TimeUnit.MILLISECONDS);
            channel.runPendingTasks();
        }
    }

    @Test
    void shouldCloseOnlyIdleConnectionsThatDoNotFit() {
        EmbeddedChannel first = full();
        pass(first, 10);
        assertThat(first.isOpen()).isTrue();
        assertThat(backlog.bytesTaken()).isGreaterThan(BYTES);

        EmbeddedChannel second = full();
        for (int i = 0; i < 10; i++) {
            pass(second, ResponseBacklog.IDLE_CHECKS);
            second.flush();
            fill(second);
        }
        assertThat(second.isOpen()).as("while its client reads").isTrue();
        pass(second, ResponseBacklog.IDLE_CHECKS + 1);
        assertThat(second.isOpen()).isFalse();

        first.finishAndReleaseAll();
        second.finishAndReleaseAll();
        assertThat(backlog.bytesTaken()).isZero();
    }
}
