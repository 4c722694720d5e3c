package dev.cairn.it.process;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.memory.MemoryUse;
import dev.cairn.server.Main;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: the harness finds leaks. Method: {@code bin/etcd} runs a member beside a thread that plants one. */
@Timeout(120)
class LeaksTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    @Test
    void shouldFindALostBufferAfterAStopAndBeforeAKill() {
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory)) {
            startLeaking(server, "buffer");
            server.terminate(LIMIT);
            assertThatThrownBy(Leaks::assertNone).hasMessageContainingAll("LEAK: ByteBuf", "Planter.plant");
            startLeaking(server, "buffer");
        }
        assertThatThrownBy(Leaks::assertNone).hasMessageContainingAll("LEAK: ByteBuf", "Planter.plant");
    }

    /** The server waits for its whole time limit before it reports the bytes. */
    @Test
    @Tag("long")
    @Tag("harnesses")
    void shouldFindBytesThatRemainInAnAccount() {
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory)) {
            startLeaking(server, "account");
        }
        assertThatThrownBy(Leaks::assertNone).hasMessageContaining("without clients: {watchers=7}");
    }

    /** The JVM takes the first word that is no option as its main class. */
    private static void startLeaking(ServerProcess server, String kind) {
        server.withVariables(Map.of(
                        "CAIRN_JAVA_OPTS",
                        Planter.class.getName() + " " + kind,
                        "CLASSPATH",
                        System.getProperty("java.class.path"),
                        "CAIRN_CACHE",
                        "off"))
                .start();
        server.await("the leak", LIMIT, () -> server.logTail().contains("leak planted"));
    }

    static final class Planter {
        public static void main(String[] words) throws InterruptedException {
            new Thread(() -> plant(words[0])).start();
            int main = Arrays.asList(words).indexOf(Main.class.getName());
            Main.main(Arrays.copyOfRange(words, main + 1, words.length));
        }

        private static void plant(String kind) {
            var memory = Main.awaitServing().server().store().memory();
            if (kind.equals("buffer")) {
                ByteBufAllocator.DEFAULT.directBuffer(1);
            } else {
                memory.account(MemoryUse.WATCHERS).take(7);
            }
            System.err.println("leak planted");
        }
    }
}
