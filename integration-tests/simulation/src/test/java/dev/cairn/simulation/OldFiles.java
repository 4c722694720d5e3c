package dev.cairn.simulation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Remembers the logs and stores that the members of one volume have given up, and checks that none was deleted. */
final class OldFiles {
    private record File(String name, int contentHash) {}

    private final Path root;
    private final Set<File> givenUp = new HashSet<>();
    private int times;

    OldFiles(Path root) {
        this.root = root;
    }

    /** The files that are in place now will not be opened again. */
    void giveUp() throws IOException {
        if (givenUp.addAll(files(path -> !path.toString().contains("set-aside")))) {
            times++;
        }
    }

    /** Returns how often files were given up. No member may run. */
    int check(Object owner) throws IOException {
        Set<File> missing = new HashSet<>(givenUp);
        missing.removeAll(files(path -> true));
        if (!missing.isEmpty()) {
            throw new AssertionError("old files: " + owner + " has deleted or changed " + missing);
        }
        return times;
    }

    private Set<File> files(Predicate<Path> wanted) throws IOException {
        Set<File> files = new HashSet<>();
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.filter(wanted).toList()) {
                String name = String.valueOf(path.getFileName());
                if (name.endsWith(".wal") || name.endsWith(".mdb")) {
                    files.add(new File(name, Arrays.hashCode(Files.readAllBytes(path))));
                }
            }
        }
        return files;
    }
}
