package dev.cairn.it.process;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Gives processes another wall clock, by libfaketime. Stateless. */
public final class FakeClock {
    private FakeClock() {}

    /**
     * The variables for such a process. Skips the test if the library is missing.
     *
     * @param offset a file with the offset, such as {@code +1h}, which the process reads every second
     */
    public static Map<String, String> variables(Path offset) throws IOException {
        Optional<Path> library;
        try (Stream<Path> places = Files.list(Path.of("/usr/lib"))) {
            library = places.map(place -> place.resolve("faketime/libfaketimeMT.so.1"))
                    .filter(Files::exists)
                    .findFirst();
        }
        assumeTrue(library.isPresent(), "Skipped: needs libfaketime");
        return Map.of(
                "LD_PRELOAD", library.get().toString(),
                "FAKETIME_TIMESTAMP_FILE", offset.toString(),
                "FAKETIME_CACHE_DURATION", "1",
                "FAKETIME_DONT_FAKE_MONOTONIC", "1",
                "FAKETIME_FORCE_MONOTONIC_FIX", "0",
                "NO_FAKE_STAT", "1");
    }
}
