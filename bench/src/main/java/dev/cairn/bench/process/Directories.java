package dev.cairn.bench.process;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Manages the data directories of benchmarked servers and stores. Stateless. */
public final class Directories {
    private Directories() {}

    /** Removes the directory and its contents. */
    public static void remove(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder()).forEach(Directories::delete);
        }
    }

    /** The total length of the files in a directory that a server is using. */
    static long bytes(Path directory) {
        // Unlike Files.walk, java.io.File tolerates files that disappear meanwhile.
        File[] children = directory.toFile().listFiles();
        return children == null
                ? directory.toFile().length()
                : Stream.of(children).mapToLong(child -> bytes(child.toPath())).sum();
    }

    private static void delete(Path file) {
        try {
            Files.delete(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
