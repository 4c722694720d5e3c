package dev.cairn.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.raft.message.Message;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The test runs the jobs, and so decides how slow the disk is. */
class SnapshotReceiverTest {
    private static final int PART_BYTES = 8 << 10;

    private final EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
    private final Queue<Runnable> jobs = new ArrayDeque<>();
    private final List<Integer> statuses = new ArrayList<>();

    @Test
    void shouldReadOneMebibyteAheadOfTheDisk() {
        Message message = PeerTransportTest.snapshot(9);
        try (TestMember host = new TestMember(message.to())) {
            SnapshotReceiver receiver = begin(host, message);
            for (int round = 0; round < 3; round++) {
                int bytes = 0;
                for (; channel.config().isAutoRead() && bytes < 2 << 20; bytes += PART_BYTES) {
                    receiver.take(Unpooled.wrappedBuffer(new byte[PART_BYTES]));
                }
                assertThat(bytes).isEqualTo(1 << 20);
                runJob();
            }

            receiver.end();
            while (statuses.isEmpty()) {
                assertThat(channel.config().isAutoRead())
                        .as("reads the next request")
                        .isFalse();
                runJob();
            }
            assertThat(statuses).containsExactly(204);
            assertThat(host.databases.get(0)).hasSize(3 << 20);
            assertThat(channel.config().isAutoRead()).isTrue();
        }
    }

    private SnapshotReceiver begin(TestMember host, Message message) {
        SnapshotReceiver receiver = new SnapshotReceiver(
                channel.pipeline().firstContext(),
                jobs::add,
                host,
                new InboundFilter(host.id, host, host),
                host,
                new AtomicInteger(),
                (ctx, result) -> statuses.add(result.status()));
        ByteBuf head = Unpooled.buffer();
        MessageStreamFormat.write(message, head);
        receiver.take(head);
        return receiver;
    }

    private void runJob() {
        jobs.remove().run();
        channel.runPendingTasks();
    }
}
