package dev.cairn.it.heavy;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.it.process.Programs;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The programs that run a {@link Job}, each with the client library of its language. */
enum Language {
    GO,
    PYTHON,
    JAVA;

    /** Returns the command without its arguments. Skips the test if a tool is missing. */
    List<String> command() {
        return switch (this) {
            case GO -> List.of(Programs.real("heavyclient").toString());
            case PYTHON -> python();
            case JAVA ->
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx2g",
                        "-XX:+UseSerialGC",
                        "-cp",
                        absoluteClassPath(),
                        JavaClient.class.getName());
        };
    }

    private static String absoluteClassPath() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(entry -> Path.of(entry).toAbsolutePath().toString())
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static List<String> python() {
        Path module = Programs.repository().resolve("integration-tests");
        Path installed = module.resolve("target/python");
        assumeTrue(
                Files.exists(installed.resolve("stamp")),
                "Skipped: grpcio is missing; run integration-tests/python/install");
        // Unlike the other libraries, grpcio would use an HTTP proxy of the environment for the loopback address.
        return List.of(
                "env",
                "no_grpc_proxy=127.0.0.1",
                "PYTHONPATH=" + installed.resolve("stubs"),
                installed.resolve("bin/python").toString(),
                module.resolve("python/heavy_client.py").toString());
    }
}
