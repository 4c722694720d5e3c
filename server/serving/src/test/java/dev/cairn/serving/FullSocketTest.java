package dev.cairn.serving;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Uses channels in memory with a virtual clock. One that is not flushed stands for a socket that is full. */
class FullSocketTest {
    private static final int BYTES = 1 << 20;

    /** Half of its limit has room for one connection. */
    private final PortMemory memory = new PortMemory(
            MemoryPlan.ofHeap(1 << 30).withLimit(MemoryUse.RESPONSES, 4L * BYTES), OverloadListener.NONE);

    /** Like Netty's sockets, this channel reports that it is infinitely full once its output is shut down. */
    private static final class HalfClosing extends EmbeddedChannel {
        boolean outputShutDown;

        @Override
        public boolean isWritable() {
            return !outputShutDown && super.isWritable();
        }

        @Override
        public long bytesBeforeWritable() {
            return outputShutDown ? Long.MAX_VALUE : super.bytesBeforeWritable();
        }
    }

    private HalfClosing full() {
        HalfClosing channel = new HalfClosing();
        channel.pipeline()
                .addLast(new FullSocket(ConnectionMemory.open(memory, null, Runnable::run, check -> {}, () -> {})));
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
            channel.advanceTimeBy(ConnectionMemory.CHECK_MILLIS, TimeUnit.MILLISECONDS);
            channel.runPendingTasks();
        }
    }

    @Test
    void shouldCountNothingWhileTheServerWaitsForItsClientToClose() {
        HalfClosing answered = full();
        answered.flush();
        answered.outputShutDown = true;
        pass(answered, 10);
        assertThat(memory.responses.account.used()).isZero();
        assertThat(answered.isOpen()).isTrue();
        answered.finishAndReleaseAll();
    }

    @Test
    void shouldCloseOnlyIdleConnectionsThatDoNotFit() {
        EmbeddedChannel first = full();
        pass(first, 10);
        assertThat(first.isOpen()).isTrue();
        assertThat(memory.responses.account.used()).isGreaterThan(BYTES);

        EmbeddedChannel second = full();
        for (int i = 0; i < 10; i++) {
            pass(second, StallDetector.READER_CHECKS);
            second.flush();
            fill(second);
        }
        assertThat(second.isOpen()).as("while its client reads").isTrue();
        pass(second, StallDetector.READER_CHECKS + 1);
        assertThat(second.isOpen()).isFalse();

        first.finishAndReleaseAll();
        second.finishAndReleaseAll();
        assertThat(memory.responses.account.used()).isZero();
    }
}
