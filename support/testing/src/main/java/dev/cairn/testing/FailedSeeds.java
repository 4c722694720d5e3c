package dev.cairn.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A file with one line for each failure of a random test. Nothing truncates or deletes it, so a rare failure survives
 * the next run. Any number of threads and processes may append at once.
 *
 * <p>The columns are separated by tabs: time, test, seed, the text of {@code cairn.seeds}, the command that repeats the
 * failure, and the beginning of its message.
 */
public final class FailedSeeds {
    private static final int REASON_CHARS_MAX = 600;

    private final Path file;

    FailedSeeds(Path file) {
        this.file = file;
    }

    /** Returns {@code failed-seeds.log} in the checkout that contains the working directory, or else in that. */
    public static FailedSeeds ofCheckout() {
        return around(Path.of("").toAbsolutePath());
    }

    static FailedSeeds around(Path directory) {
        Path root = Stream.iterate(directory, Objects::nonNull, Path::getParent)
                .filter(candidate -> Files.isDirectory(candidate.resolve(".ci")))
                .findFirst()
                .orElse(directory);
        return new FailedSeeds(root.resolve("failed-seeds.log"));
    }

    public void append(String test, long seed, String command, String reason) {
        String line = Stream.of(
                        Instant.now().truncatedTo(ChronoUnit.SECONDS),
                        test,
                        seed,
                        Seed.text(),
                        command,
                        reason.substring(0, Math.min(REASON_CHARS_MAX, reason.length())))
                .map(column -> column.toString().replaceAll("\\s+", " "))
                .collect(Collectors.joining("\t", "", "\n"));
        // The system appends each write as a whole. Unlike a channel, this stream also works on an interrupted thread.
        try (OutputStream out = new FileOutputStream(file.toFile(), /* append= */ true)) {
            out.write(line.getBytes(UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(line, e);
        }
    }
}
