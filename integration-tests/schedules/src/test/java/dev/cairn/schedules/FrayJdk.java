package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * The running JDK with Fray's instrumentation of its classes. It is kept in {@code ~/.cache/cairn-tests}, which all
 * checkouts share and which may be deleted. Thread-safe.
 */
final class FrayJdk {
    private static final Path CACHE = Path.of(
            System.getenv().getOrDefault("XDG_CACHE_HOME", System.getProperty("user.home") + "/.cache"), "cairn-tests");
    private static final String MODULES =
            "java.base,java.instrument,java.logging,java.management,java.sql,jdk.management,jdk.unsupported";
    private static final String CLASS_PATH = System.getProperty("java.class.path");
    private static final long LINK_SECONDS = 300;
    private static final long START_SECONDS = 120;

    /** The end of a process: its exit status, and what it wrote to standard error. */
    record Ending(int status, String errors) {}

    private final Path home;

    private FrayJdk(Path home) {
        this.home = home;
    }

    /** Fray does not instrument later releases than 25. */
    static boolean isPossible() {
        return Runtime.version().feature() == 25
                && System.getProperty("os.name").equals("Linux")
                && System.getProperty("os.arch").equals("amd64");
    }

    /** Links the JDK, unless an earlier run has. That takes about 20 s. */
    static FrayJdk link() throws IOException, InterruptedException {
        String agent = jars("fray-instrumentation-jdk");
        String name = String.join(
                "-",
                Path.of(agent).getFileName().toString().replace(".jar", ""),
                Runtime.version().toString(),
                Integer.toHexString(Objects.hash(System.getProperty("java.home"), MODULES)));
        Path home = CACHE.resolve(name);
        if (!Files.exists(home)) {
            Path work = Files.createTempDirectory(Files.createDirectories(CACHE), "link");
            Path linked = work.resolve("jdk");
            String modules = jars("fray-instrumentation-(jdk|base)|fray-runtime|kotlin-(stdlib|reflect)|asm(-[a-z]+)?");
            Ending ending = run(
                    List.of(
                            Path.of(System.getProperty("java.home"), "bin", "jlink")
                                    .toString(),
                            "-J-XX:TieredStopAtLevel=1",
                            "-J-javaagent:" + agent,
                            "-J--module-path=" + modules,
                            "-J--class-path=" + modules,
                            "-J--add-modules=org.pastalab.fray.instrumentation.jdk",
                            "--add-modules=" + MODULES,
                            "--release-info=add:IMPLEMENTOR=Fray",
                            "--fray-instrumentation",
                            "--output=" + linked),
                    work,
                    LINK_SECONDS);
            assertThat(ending.status()).as("jlink: %s", ending.errors()).isZero();
            try (InputStream library = Objects.requireNonNull(FrayJdk.class.getResourceAsStream("/libjvmti.so"))) {
                Files.copy(library, linked.resolve("libjvmti.so"));
            }
            try {
                Files.move(linked, home, StandardCopyOption.ATOMIC_MOVE);
            } catch (IOException e) {
                // Another checkout may have been faster.
                if (!Files.exists(home)) {
                    throw e;
                }
            }
            Explorer.delete(work);
        }
        return new FrayJdk(home);
    }

    /**
     * Runs the {@link Explorer} in one process, until the first finding.
     *
     * @param schedulesMax for each scenario; -1 for as many as the time allows
     * @param secondsMax for each scenario; the process fails if all together take much longer
     * @param directory for its files; classes in it replace those of the product
     */
    Ending explore(List<Scenario> scenarios, long firstSeed, int schedulesMax, int secondsMax, Path directory)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                home.resolve("bin/java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
                "-Dslf4j.internal.verbosity=error",
                "-javaagent:" + jars("fray-instrumentation-agent"),
                "-agentpath:" + home.resolve("libjvmti.so")));
        if (schedulesMax > 0 || secondsMax < START_SECONDS) {
            command.add("-XX:TieredStopAtLevel=1");
        }
        command.addAll(List.of("-cp", directory + File.pathSeparator + CLASS_PATH, Explorer.class.getName()));
        for (Object argument : List.of(firstSeed, schedulesMax, secondsMax, directory)) {
            command.add(argument.toString());
        }
        scenarios.forEach(scenario -> command.add(scenario.name()));
        return run(command, directory, secondsMax + START_SECONDS);
    }

    private static Ending run(List<String> command, Path directory, long limitSeconds)
            throws IOException, InterruptedException {
        Path errors = directory.resolve("errors");
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(errors.toFile())
                .start();
        try {
            boolean ended = process.waitFor(limitSeconds, TimeUnit.SECONDS);
            assertThat(ended).as("no end in time: %s", Files.readString(errors)).isTrue();
            return new Ending(process.exitValue(), Files.readString(errors));
        } finally {
            process.destroyForcibly();
        }
    }

    /** The jars on the class path whose artifacts match the pattern, as a path. */
    private static String jars(String artifacts) {
        return Arrays.stream(CLASS_PATH.split(File.pathSeparator))
                .filter(entry -> Path.of(entry).getFileName().toString().matches("(" + artifacts + ")-[0-9.]+\\.jar"))
                .collect(Collectors.joining(File.pathSeparator));
    }
}
