package dev.cairn.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/**
 * Checks that no other process gets a port that a test has received. Tests ports in use, the port range, and a second
 * JVM.
 */
class PortsTest {
    /** The main class of the second JVM. */
    static final class Other {
        private Other() {}

        public static void main(String[] arguments) throws IOException {
            System.out.println(Ports.next());
            // The block stays claimed until this process ends.
            int end = System.in.read();
            System.exit(end < 0 ? 0 : 1);
        }
    }

    @Test
    void shouldNotReuseAPortSoon() {
        Set<Integer> given = new HashSet<>();
        for (int i = 0; i < 100; i++) {
            int port = Ports.next();
            assertThat(given.add(port)).as("port %s", port).isTrue();
            assertThat(port).isBetween(10_000, 19_999);
        }
    }

    @Test
    void shouldNotGiveAPortThatIsInUse() throws IOException {
        int next = Ports.next() + 1;
        try (ServerSocket taken = new ServerSocket(next)) {
            assertThat(Ports.next()).isNotEqualTo(taken.getLocalPort());
        }
    }

    @Test
    void shouldGiveAnotherJvmOtherPorts() throws IOException, InterruptedException {
        int ours = Ports.next();
        Process other = ChildJvm.of(List.of(), Other.class)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        int theirs;
        try (var out = other.inputReader(UTF_8)) {
            theirs = Integer.parseInt(out.readLine());
            other.getOutputStream().close();
            other.waitFor();
        } finally {
            other.destroyForcibly();
        }
        assertThat(theirs / 500).as("the blocks of %s and %s", theirs, ours).isNotEqualTo(ours / 500);
    }

    /** A process that is being started has a copy of each socket for a moment. */
    @Test
    void shouldGiveAUsablePortWhileProcessesStart() throws Exception {
        try (ExecutorService starter = Executors.newSingleThreadExecutor()) {
            Future<?> started = starter.submit(() -> {
                for (int i = 0; i < 100; i++) {
                    new ProcessBuilder("true").start().waitFor();
                }
                return null;
            });
            while (!started.isDone()) {
                try (ServerSocket server = new ServerSocket(Ports.next())) {
                    assertThat(server.isBound()).isTrue();
                }
            }
            started.get();
        }
    }
}
