package dev.cairn.transport.listen;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import dev.cairn.memory.IdleAccounts;
import dev.cairn.memory.MemoryPlan;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Looks for memory that a member or proxy still holds when its clients have gone. It serves the integration tests, and
 * does nothing unless the variable {@code CAIRN_LEAK_CHECK} names a directory. Thread-safe.
 *
 * <p>The check runs when the client port has stopped. A byte on standard input cuts the port and runs the check too,
 * which is faster than an orderly stop. Neither way depends on TLS, users, namespaces or the settings of the log. The
 * directory has the file {@code due} until the check is done, and the file {@code leaks} if anything was found.
 */
public final class LeakCheck {
    private static final @Nullable String DIRECTORY = System.getenv("CAIRN_LEAK_CHECK");

    /** A write that finds no quorum is counted until it times out, after 7 s by default. */
    private static final Duration LIMIT = Duration.ofSeconds(15);

    private record Subject(ClientPort port, MemoryPlan plan) {}

    /** Null after a repair has cut the port, because the repair abandons the plan together with its member. */
    private static volatile @Nullable Subject subject;

    static {
        if (DIRECTORY != null) {
            ByteBufUtil.setLeakListener((type, records) -> append("leaks", "LEAK: " + type + records));
            Thread thread = new Thread(LeakCheck::awaitRequest, "etcd-leak-check");
            thread.setDaemon(true);
            thread.start();
            // A thread in a system call would delay the exit of the JVM by 300 ms.
            Runtime.getRuntime().addShutdownHook(new Thread(thread::interrupt));
        }
    }

    private LeakCheck() {}

    static void bound(ClientPort port, MemoryPlan plan) {
        if (DIRECTORY != null) {
            subject = new Subject(port, plan);
            append("due", "");
        }
    }

    static void cut() {
        subject = null;
    }

    static void stopped(ClientPort port) {
        Subject current = subject;
        if (current != null && current.port().equals(port)) {
            check(current);
        }
    }

    private static void awaitRequest() {
        try {
            // Unlike System.in, a channel can be interrupted.
            if (new FileInputStream(FileDescriptor.in).getChannel().read(ByteBuffer.allocate(1)) > 0) {
                Subject current = subject;
                if (current != null) {
                    current.port().cut();
                }
                check(current);
            }
        } catch (ClosedByInterruptException e) {
            // The process ends.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void check(@Nullable Subject checked) {
        try {
            if (checked != null) {
                awaitIdle(checked.plan()).ifPresent(leak -> append("leaks", leak + "\n"));
            }
            findLostBuffers();
            Files.deleteIfExists(Path.of(DIRECTORY + "/due"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Waits until the accounts that clients fill are empty. Returns the report of a leak if they stay filled. */
    public static Optional<String> awaitIdle(MemoryPlan plan) throws InterruptedException {
        long deadline = System.nanoTime() + LIMIT.toNanos();
        for (Map<String, Long> left; !(left = IdleAccounts.remainders(plan)).isEmpty(); Thread.sleep(2)) {
            if (System.nanoTime() - deadline > 0) {
                return Optional.of("LEAK: bytes in accounts without clients: " + left);
            }
        }
        return Optional.empty();
    }

    /** Netty reports a lost buffer at the first allocation after the collector has queued the reference to it. */
    public static void findLostBuffers() throws InterruptedException {
        // Other references of the first collection may be queued after ours, but before those of the second.
        for (int collection = 0; collection < 2; collection++) {
            ReferenceQueue<Object> queue = new ReferenceQueue<>();
            Reference<Object> garbage = new WeakReference<>(new Object(), queue);
            System.gc();
            queue.remove(LIMIT.toMillis());
            Reference.reachabilityFence(garbage);
        }
        UnpooledByteBufAllocator.DEFAULT.directBuffer(1).release();
    }

    private static void append(String file, String text) {
        try {
            Files.writeString(Path.of(DIRECTORY + "/" + file), text, CREATE, APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
