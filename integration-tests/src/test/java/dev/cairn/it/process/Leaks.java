package dev.cairn.it.process;

import dev.cairn.server.ListeningMember;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.transport.listen.LeakCheck;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.util.ResourceLeakDetector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The harness's side of the server's {@link LeakCheck}. An instance serves one process; other programs than Cairn
 * ignore it. Members in this JVM share Netty, so their lost buffers are found at the end of the class. Thread-safe.
 *
 * <p>A leak fails the test when that has ended, because an exception from closing one server would leave the others
 * running. Among concurrent tests it fails the first that ends; its stack trace names the one that had the server.
 */
public final class Leaks {
    private static final String NETTY = "io.grpc.netty.shaded.io.netty.leakDetection.";

    /**
     * Tracks every buffer, with the place of its allocation. The level {@code paranoid} finds the same leaks. It also
     * records accesses, for which a server under load takes half as much CPU time again.
     */
    private static final Map<String, String> SETTINGS =
            Map.of(NETTY + "level", "simple", NETTY + "samplingInterval", "1", NETTY + "trackClose", "false");

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Queue<AssertionError> FOUND = new ConcurrentLinkedQueue<>();

    private final Path directory;

    /** Enables the check for a process that has not been started. Its files go into a new directory in this one. */
    public Leaks(ProcessBuilder builder, Path parent) throws IOException {
        directory = Files.createTempDirectory(parent, "leak-check").toAbsolutePath();
        builder.environment().put("CAIRN_LEAK_CHECK", directory.toString());
        SETTINGS.forEach((name, value) -> builder.environment()
                .merge("CAIRN_JAVA_OPTS", "-D" + name + "=" + value, (own, ours) -> ours + " " + own));
    }

    /** Tracks the buffers of this JVM until the end of the class. */
    static void watchBuffers() {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
    }

    /** Checks a member in this JVM whose clients are gone. */
    static void checkAccounts(ListeningMember member, ServerLog log) {
        try {
            LeakCheck.awaitIdle(member.server().store().memory())
                    .ifPresent(leak -> FOUND.add(new AssertionError(leak + "\n" + log.tail())));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Lets Netty report the buffers that members in this JVM have lost, and ends the tracking. */
    static void checkBuffers() throws InterruptedException {
        if (ResourceLeakDetector.isEnabled()) {
            LeakCheck.findLostBuffers();
            ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
        }
    }

    /** Lets the process cut its clients off and look for leaks. It serves no clients afterwards. */
    public void check(Process process) {
        Path due = directory.resolve("due");
        if (Files.notExists(due)) {
            return;
        }
        try {
            process.getOutputStream().write('\n');
            process.getOutputStream().flush();
            long deadline = System.nanoTime() + LIMIT.toNanos();
            while (Files.exists(due) && !process.waitFor(5, TimeUnit.MILLISECONDS)) {
                if (System.nanoTime() - deadline > 0) {
                    FOUND.add(new AssertionError("The check for leaks did not end within " + LIMIT));
                    return;
                }
            }
        } catch (IOException e) {
            // The process has ended by itself.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Takes what the process has found. It must have ended. */
    public void collect(String log) {
        Path leaks = directory.resolve("leaks");
        try {
            if (Files.exists(leaks)) {
                FOUND.add(new AssertionError(Files.readString(leaks) + "\n" + log));
                Files.delete(leaks);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fails if any process has leaked since the last call. */
    static void assertNone() {
        AssertionError first = FOUND.poll();
        if (first != null) {
            for (AssertionError next = FOUND.poll(); next != null; next = FOUND.poll()) {
                first.addSuppressed(next);
            }
            throw first;
        }
    }

    /** JUnit finds this extension as a service, and applies it to all tests of the module. */
    public static final class Verdict implements AfterEachCallback, AfterAllCallback {
        static {
            // Netty reads these when it is loaded, which is later.
            SETTINGS.forEach(System::setProperty);
            ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
            ByteBufUtil.setLeakListener((type, records) -> {
                // The record is the stack of the allocation. The clients of tests may drop their buffers.
                if (records.contains(ThreadOwner.class.getName())) {
                    FOUND.add(new AssertionError("LEAK: " + type + records));
                }
            });
        }

        @Override
        public void afterEach(ExtensionContext context) {
            assertNone();
        }

        @Override
        public void afterAll(ExtensionContext context) throws InterruptedException {
            checkBuffers();
            assertNone();
        }
    }
}
