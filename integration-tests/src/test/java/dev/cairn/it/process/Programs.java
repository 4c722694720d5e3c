package dev.cairn.it.process;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.opentest4j.TestAbortedException;

/**
 * Locates the programs under test and those to compare with. Thread-safe.
 *
 * <ul>
 *   <li>Our server: the system property {@code cairn.bin}; the default is {@code bin/etcd} of the repository. It must
 *       exist, otherwise tests fail.
 *   <li>The real etcd and its tools: the system property {@code cairn.oracle.bin} names a directory; by default each
 *       is built from {@code integration-tests/oracle} at its first use. If Go is not available, the test is skipped
 *       with a message.
 * </ul>
 */
public final class Programs {
    private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(20);
    private static final Set<String> BUILT = new HashSet<>();

    private static boolean hasClassCache;

    private Programs() {}

    /** The server under test. */
    public static Path ours() {
        String given = System.getProperty("cairn.bin", "");
        Path path = given.isEmpty()
                ? repository().resolve("bin/etcd")
                : Path.of(given).toAbsolutePath();
        if (!Files.isExecutable(path)) {
            throw new IllegalStateException(
                    "The server under test is not there: " + path + " (build it, or name another with -Dcairn.bin=)");
        }
        if (given.isEmpty()) {
            prepareClassCache(path);
        }
        return path;
    }

    /** Whether the classes in this JVM may stand in for the program: it is their build, with the profile of tests. */
    static boolean mayRunHosted(Path program) {
        return !profile().isEmpty() && program.equals(repository().resolve("bin/etcd"));
    }

    /** Servers of tests end too soon to create the cache, and would each start without it. */
    private static synchronized void prepareClassCache(Path server) {
        if (!hasClassCache) {
            Command.run(List.of("env", "CAIRN_PREPARE=yes", server.toString()), BUILD_TIMEOUT)
                    .success();
            hasClassCache = true;
        }
    }

    /**
     * The value of {@code CAIRN_PROFILE} for the server under test. The default is {@code small}, because tests start
     * hundreds of servers that run for seconds, where optimizing compilation takes most of the time.
     * {@code -Dcairn.profile=shipped} selects the settings that users get.
     */
    public static String profile() {
        String profile = System.getProperty("cairn.profile", "small");
        return profile.equals("shipped") ? "" : profile;
    }

    /** Prepares a process with the {@link #profile}, and without the etcd settings of the developer's shell. */
    public static ProcessBuilder builder(List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().keySet().removeIf(name -> name.startsWith("ETCD") || name.startsWith("GOFAIL"));
        builder.environment().putIfAbsent("CAIRN_PROFILE", profile());
        return builder;
    }

    /** The server of the real etcd. */
    public static Path real() {
        return real("etcd");
    }

    /** A program of the real etcd: {@code etcd}, {@code etcdctl}, {@code common.test} and so on. */
    public static Path real(String name) {
        return executable(directory("build", name).resolve(name));
    }

    /** The server of an earlier release of etcd: {@code v36}, {@code v35} or {@code v35-early}. */
    public static Path earlier(String release) {
        return executable(directory("releases/build", release).resolve(release).resolve("etcd"));
    }

    private static Path directory(String script, String name) {
        String given = System.getProperty("cairn.oracle.bin", "");
        return given.isEmpty() ? build(script, name) : Path.of(given).toAbsolutePath();
    }

    private static Path executable(Path path) {
        if (!Files.isExecutable(path)) {
            throw new IllegalStateException("Not in the oracle directory: " + path);
        }
        return path;
    }

    /** The root of the checkout. */
    public static Path repository() {
        Path module = Path.of(System.getProperty("basedir", "")).toAbsolutePath();
        for (Path at = module; at != null; at = at.getParent()) {
            if (Files.exists(at.resolve("mvnw"))) {
                return at;
            }
        }
        throw new IllegalStateException("No checkout above " + module);
    }

    /** The folder with the Go module and the lists for the test suite. */
    public static Path oracleSources() {
        return repository().resolve("integration-tests/oracle");
    }

    /** Returns the directory that contains the program. */
    private static synchronized Path build(String script, String name) {
        Path directory = repository().resolve("integration-tests/target/oracle/bin");
        if (BUILT.contains(name)) {
            return directory;
        }
        assumeTrue(
                onPath("go").isPresent(),
                "Skipped: real etcd is built from its Go modules, and Go is not on the PATH; -Dcairn.oracle.bin= may name"
                        + " a directory that has it ready");
        // Another test process may start the same build concurrently.
        try (FileChannel channel = FileChannel.open(
                        Files.createDirectories(directory).resolveSibling("build.lock"),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE);
                FileLock lock = channel.lock()) {
            Command.Result result = Command.run(
                    List.of(oracleSources().resolve(script).toString(), directory.toString(), name), BUILD_TIMEOUT);
            if (result.exit() != 0) {
                throw new IllegalStateException("The build of " + name + " failed: " + result + " under " + lock);
            }
            BUILT.add(name);
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Finds a program on the PATH. */
    public static Optional<Path> onPath(String name) {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .filter(directory -> !directory.isEmpty())
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Finds a program on the PATH, or skips the test with a message that names the package to install. */
    public static Path installed(String name, String source) {
        return onPath(name)
                .orElseThrow(
                        () -> new TestAbortedException("Skipped: " + name + " is not on the PATH; it is in " + source));
    }
}
