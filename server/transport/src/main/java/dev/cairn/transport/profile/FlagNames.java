package dev.cairn.transport.profile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The command line of the process, for pages that need no user. It has only the program and the names of the long
 * flags. Any other part may be a password, also among the JVM's options or those of an embedding application.
 * Stateless.
 */
public final class FlagNames {
    private FlagNames() {}

    public static List<String> ofProcess() {
        List<String> words = words();
        Stream<String> names =
                words.stream().map(word -> word.split("=", 2)[0]).filter(name -> name.matches("--[a-z][a-z0-9-]*"));
        return Stream.concat(words.stream().limit(1), names).toList();
    }

    private static List<String> words() {
        try {
            // ProcessHandle truncates long command lines.
            return List.of(Files.readString(Path.of("/proc/self/cmdline")).split("\0"));
        } catch (IOException e) {
            ProcessHandle.Info process = ProcessHandle.current().info();
            return Stream.concat(
                            process.command().stream(),
                            process.arguments().stream().flatMap(Stream::of))
                    .toList();
        }
    }
}
