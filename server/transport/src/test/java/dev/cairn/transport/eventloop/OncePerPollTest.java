package dev.cairn.transport.eventloop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Checks that an event loop runs the action once per poll and that no request is lost. Tasks of real event loops
 * simulate the sockets of a poll.
 */
class OncePerPollTest {
    private static final long LIMIT_SECONDS = 30;

    private final MultiThreadIoEventLoopGroup group = new MultiThreadIoEventLoopGroup(2, NioIoHandler.newFactory());
    private final AtomicInteger runs = new AtomicInteger();
    private final OncePerPoll once = new OncePerPoll(group, runs::incrementAndGet, runs::incrementAndGet);

    @AfterEach
    void stop() {
        group.shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    @Test
    void shouldRunTheSecondActionAtOnceOnOtherThreads() {
        Runnable either = new OncePerPoll(group, runs::decrementAndGet, runs::incrementAndGet);
        either.run();
        either.run();
        assertThat(runs).hasValue(2);
    }

    @Test
    void shouldRunOnceAfterTheCurrentTask() throws Exception {
        for (int round = 1; round <= 3; round++) {
            int before = runs.get();
            CountDownLatch done = new CountDownLatch(1);
            AtomicInteger seen = new AtomicInteger(-1);
            group.next().execute(() -> {
                for (int i = 0; i < 10; i++) {
                    once.run();
                }
                seen.set(runs.get());
                io(done);
            });
            assertThat(done.await(LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(seen).as("runs while the loop was at it").hasValue(before);
            assertThat(runs).as("runs in round %s", round).hasValue(before + 1);
        }
    }

    /** Counts down after the loop's current tasks, because a loop runs its tasks in order. */
    private void io(CountDownLatch done) {
        group.forEach(loop -> {
            if (loop.inEventLoop()) {
                loop.execute(done::countDown);
            }
        });
    }

    @Test
    void shouldRunAtOnceWhenTheLoopShutsDown() {
        CountDownLatch ran = new CountDownLatch(1);
        assertThatCode(() -> {
                    group.next().execute(() -> {
                        group.shutdownGracefully(0, 0, TimeUnit.SECONDS);
                        once.run();
                        ran.countDown();
                    });
                    assertThat(ran.await(LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
                    assertThat(group.awaitTermination(LIMIT_SECONDS, TimeUnit.SECONDS))
                            .isTrue();
                })
                .doesNotThrowAnyException();
        assertThat(runs).hasValue(1);
    }
}
