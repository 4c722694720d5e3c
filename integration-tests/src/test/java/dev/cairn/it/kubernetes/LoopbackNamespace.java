package dev.cairn.it.kubernetes;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.opentest4j.TestAbortedException;

/**
 * A network namespace that has only the loopback interface, so its programs reach nothing but each other. Requires
 * Linux and root; without them, the test is skipped with a message. Thread-safe.
 */
public final class LoopbackNamespace implements AutoCloseable {
    /** Keeps the namespace alive. It ends with its standard input, so also with this JVM. */
    private final Process holder;

    private LoopbackNamespace(Process holder) {
        this.holder = holder;
    }

    public static LoopbackNamespace create() throws IOException {
        Process holder;
        try {
            holder =
                    new ProcessBuilder("unshare", "--net", "sh", "-c", "ip link set lo up && echo && exec cat").start();
        } catch (IOException e) {
            throw new TestAbortedException("Skipped: a network namespace needs the program unshare", e);
        }
        assumeTrue(holder.getInputStream().read() >= 0, () -> "Skipped: no network namespace: " + errors(holder));
        return new LoopbackNamespace(holder);
    }

    private static String errors(Process ended) {
        try {
            return new String(ended.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** The command that runs these arguments in the namespace, in the same process. More arguments may be added. */
    public List<String> command(String... arguments) {
        List<String> command = new ArrayList<>(List.of("nsenter", "--net=/proc/" + holder.pid() + "/ns/net"));
        command.addAll(List.of(arguments));
        return command;
    }

    @Override
    public void close() {
        holder.destroyForcibly();
    }
}
