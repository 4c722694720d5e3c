package dev.cairn.testing;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Fills the heap, which a test may do only in a JVM of its own. Confined to one thread. */
public final class FullHeap {
    private volatile Object @Nullable [] ballast;

    /** Runs the class with a small heap for at most a minute, and returns its output, which must be short. */
    public static String outputOf(Class<?> main, String... arguments) throws IOException, InterruptedException {
        Process process = ChildJvm.of(List.of("-Xmx24m", "-XX:+UseSerialGC"), main, arguments)
                .redirectErrorStream(true)
                .start();
        try {
            process.waitFor(1, TimeUnit.MINUTES);
        } finally {
            // Unlike the process, its handle leaves the output open.
            process.toHandle().destroyForcibly();
        }
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    public void fill() {
        for (int size = 1 << 20; size > 0; size /= 16) {
            try {
                while (true) {
                    ballast = new Object[] {ballast, new byte[size]};
                }
            } catch (OutOfMemoryError e) {
                // Smaller pieces may still fit.
            }
        }
    }

    public void release() {
        ballast = null;
    }
}
