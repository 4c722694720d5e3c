package dev.cairn.it.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.telemetry.logging.Logs;
import dev.cairn.threads.ThreadOwner;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a member inside this JVM looks like one in a process. Method: both go through the same life. */
@Timeout(120)
@DisabledIfSystemProperty(named = "cairn.profile", matches = "shipped")
@DisabledIfSystemProperty(named = "cairn.bin", matches = ".+")
class HostedRunTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** The main thread, the Raft loop and the thread of the stop each log one of these. */
    private static final List<String> LINES =
            List.of("ready to serve client requests", "became leader at term", "closed etcd server", "failed to start");

    @TempDir
    Path directory;

    @Test
    void shouldHaveTheExitCodesAndTheLogOfAProcess() {
        try (ServerProcess hosted = ServerProcess.prepare(Programs.ours(), directory.resolve("hosted"));
                ServerProcess other = ServerProcess.start(Programs.ours(), directory.resolve("other"));
                ServerProcess process = ServerProcess.prepare(Programs.ours(), directory.resolve("process"))
                        .withJavaOptions("")) {
            // The tool may silence the log of this JVM at any time.
            Logs.quietly(() -> assertThat(lifeOf(hosted, other)).isEqualTo(lifeOf(process, other)));
            assertThatThrownBy(hosted::pid).hasMessageContaining("@OwnProcesses");
            assertThat(process.pid()).isPositive();
            assertThat(other.log()).containsOnlyOnce(LINES.getFirst()).doesNotContain(LINES.getLast());
        }
    }

    private static List<Object> lifeOf(ServerProcess server, ServerProcess other) {
        List<Object> events = new ArrayList<>();
        server.start();
        server.ctl("put", "key", "value").success();
        server.kill();
        events.add(server.awaitEnd(LIMIT));
        server.start();
        events.add(server.ctl("get", "key").success());
        events.add(server.terminate(LIMIT));
        events.add(server.withFlags("--listen-client-urls=" + other.clientUrl()).tryStart(LIMIT));
        for (String expected : LINES) {
            long count =
                    server.log().lines().filter(line -> line.contains(expected)).count();
            assertThat(count).as(expected).isPositive();
            events.add(count);
        }
        return events;
    }

    @Test
    void shouldFindABufferThatAThreadOfAMemberHasLost() throws InterruptedException {
        ServerProcess.start(Programs.ours(), directory).close();
        Thread losing = new ThreadOwner().newThread("losing", () -> ByteBufAllocator.DEFAULT.directBuffer(1));
        losing.start();
        losing.join();

        Leaks.checkBuffers();

        assertThatThrownBy(Leaks::assertNone).hasMessageContainingAll("LEAK: ByteBuf", "HostedRunTest");
    }
}
