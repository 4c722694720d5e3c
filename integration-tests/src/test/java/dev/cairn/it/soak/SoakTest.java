package dev.cairn.it.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.it.process.DeclaredCores;
import dev.cairn.it.process.Network;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: features that are correct alone stay correct together, and for a long time. Method: see {@link Soak}. Checks
 * linearizability, equal hashes, progress after each round, and that memory, threads and descriptors stay flat.
 *
 * <p>{@code -Dcairn.soak.seconds=} sets the length, in which pairs of disturbances are drawn; by default there are two
 * rounds. {@code -Dcairn.soak.pairs=REGEX} runs each pair once whose names match, as {@code [STALL_LOG, KILL]}.
 * {@code -Dcairn.seed=} repeats the faults and the requests, as far as real processes are repeatable. After a failure,
 * the members' files are kept.
 */
@Tag("long")
@Tag("soak")
@Timeout(value = 30, unit = TimeUnit.DAYS)
class SoakTest {
    private static final Duration LENGTH = Duration.ofSeconds(Long.getLong("cairn.soak.seconds", 0));
    private static final @Nullable String PAIRS = System.getProperty("cairn.soak.pairs");
    private static final int ROUNDS_MIN = 2;
    private static final int SAMPLES = 30;

    /** The footprint settles within some minutes, so shorter runs take too few samples to be judged. */
    private static final Duration SAMPLE_INTERVAL_MIN = Duration.ofMinutes(1);

    @Test
    void shouldKeepAllPromisesUnderAllWorkAndFaults(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws IOException {
        String missing = Network.missing();
        assumeTrue(missing == null || !LENGTH.isZero(), "Skipped: " + missing);
        assertThat(missing).as("a soak that was asked for is not skipped").isNull();
        long seed = Seed.choose();
        DeclaredCores cores = DeclaredCores.draw(seed);
        System.out.println("soak: " + Seed.replay(seed) + ", " + cores.count() + " cores, files in " + directory);
        try (Network network = Network.of(SoakCluster.MACHINES);
                SoakCluster members = new SoakCluster(network, directory, cores)) {

            try (Soak soak = new Soak(members, seed)) {
                run(soak, new Footprint(members.process(Soak.SURVIVOR).pid()), seed);
            }
            try (Stream<Path> files = Files.walk(members.backups)) {
                assertThat(files.map(Path::toString)).as("backups").anyMatch(file -> file.endsWith(".db"));
            }
        }
    }

    private static void run(Soak soak, Footprint footprint, long seed) throws IOException {
        List<List<Disturbance>> pairs = new ArrayList<>(Disturbance.pairs());
        if (PAIRS == null) {
            Collections.shuffle(pairs, new Random(seed));
        } else {
            pairs.removeIf(
                    pair -> !Pattern.compile(PAIRS).matcher(pair.toString()).find());
        }
        int roundsMin = PAIRS == null ? ROUNDS_MIN : pairs.size();
        long interval = Math.max(SAMPLE_INTERVAL_MIN.toNanos(), LENGTH.toNanos() / SAMPLES);
        long begun = System.nanoTime();
        long nextSample = begun;
        for (int round = 0; round < roundsMin || System.nanoTime() - begun < LENGTH.toNanos(); round++) {
            soak.runRound(pairs.get(round % pairs.size()));
            if (System.nanoTime() - nextSample >= 0) {
                nextSample += interval;
                footprint.sample();
            }
        }
        System.out.println("soak: " + soak.counts());
        System.out.println("soak: " + footprint);
        footprint.checkFlat();
    }
}
