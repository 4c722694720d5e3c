package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.it.process.Command;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Runs commands with a mount that no other process sees. Stateless. */
final class MountNamespace {
    private MountNamespace() {}

    /** Skips the test if it cannot mount on this directory. */
    static void assumeAvailable(Path directory) {
        List<String> probe = command("-t tmpfs", directory, "true");
        assumeTrue(Command.run(probe, LIMIT).exit() == 0, "Skipped: needs a mount namespace");
    }

    /** @param options those of {@code mount}, which gets the directory as source and as target */
    static List<String> command(String options, Path directory, String... command) {
        String script = "mount " + options + " \"$0\" \"$0\" && exec \"$@\"";
        return Stream.concat(
                        Stream.of("unshare", "--map-root-user", "--mount", "sh", "-c", script, directory.toString()),
                        Stream.of(command))
                .toList();
    }
}
