package dev.cairn.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Shows what a test prints and logs only if it fails. JUnit loads this listener as a service, and it acts if the
 * property {@code cairn.output} is {@code failures}, as in a build with Maven. Thread-safe.
 *
 * <p>All output of the JVM goes to one file in {@code target/test-output}, so it survives a crash or a hang. Servers
 * log from threads of their own, so the output of a test is whatever was written while it ran.
 */
public final class QuietOutput implements TestExecutionListener {
    private static final int SHOWN_BYTES = 64 << 10;

    /** The streams belong to the JVM, in which JUnit may create several listeners. */
    private static volatile @Nullable Capture capture;

    /** The length of the file at the start of each running test and class. */
    private final Map<TestIdentifier, Long> starts = new ConcurrentHashMap<>();

    private record Capture(Path file, PrintStream console) {
        long length() {
            return file.toFile().length();
        }

        void showFrom(long start) {
            long from = Math.max(start, length() - SHOWN_BYTES);
            try (InputStream in = Files.newInputStream(file)) {
                in.skipNBytes(from);
                String text = new String(in.readNBytes(SHOWN_BYTES), UTF_8);
                if (!text.isEmpty()) {
                    console.println("--- A test has failed. Its output is from byte " + from + " of " + file);
                    console.println(text);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        if ("failures".equals(System.getProperty("cairn.output"))) {
            redirect();
        }
    }

    private static synchronized void redirect() {
        if (capture != null) {
            return;
        }
        try {
            Path file = Files.createDirectories(Path.of("target/test-output").toAbsolutePath())
                    .resolve(ProcessHandle.current().pid() + ".log");
            PrintStream output = new PrintStream(new FileOutputStream(file.toFile()), true, UTF_8);
            capture = new Capture(file, System.out);
            System.setOut(output);
            System.setErr(output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        Capture current = capture;
        if (current != null) {
            starts.put(test, current.length());
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Capture current = capture;
        Long start = starts.remove(test);
        if (current != null && start != null && result.getStatus() == TestExecutionResult.Status.FAILED) {
            current.showFrom(start);
        }
    }
}
