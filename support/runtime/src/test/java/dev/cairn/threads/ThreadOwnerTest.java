package dev.cairn.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class ThreadOwnerTest {
    /** A pool hands a new thread its first task and keeps no copy, so that task would be lost. */
    @Test
    @Timeout(60)
    void shouldRunTheTaskOfAThreadThatStartsWithAFullHeap() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx16m",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        FullHeap.class.getName())
                .redirectErrorStream(true)
                .start();
        try {
            assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .contains("tasks that ran: 2");
        } finally {
            process.destroyForcibly();
        }
    }

    /** Starts one thread with free memory, and one without. */
    static final class FullHeap {
        private Object @Nullable [] ballast;
        private int runs;

        private FullHeap() {}

        public static void main(String[] arguments) throws InterruptedException {
            new FullHeap().run();
        }

        private void run() throws InterruptedException {
            ThreadOwner owner = new ThreadOwner();
            Runnable task = () -> runs++;
            Thread first = owner.newThread("first", task);
            Thread second = owner.newThread("second", task);
            first.start();
            first.join();
            for (int size = 1 << 20; size > 0; size /= 16) {
                fill(size);
            }
            second.start();
            second.join();
            ballast = null;
            System.out.println("tasks that ran: " + runs);
        }

        private void fill(int size) {
            try {
                while (true) {
                    ballast = new Object[] {ballast, new byte[size]};
                }
            } catch (OutOfMemoryError e) {
                // Smaller pieces may still fit.
            }
        }
    }
}
