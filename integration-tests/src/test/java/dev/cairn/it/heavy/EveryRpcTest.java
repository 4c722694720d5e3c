package dev.cairn.it.heavy;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: however calls end, the accounts cover what they hold, and release it. Method: a {@link Site} plays a {@link
 * Round} for each {@link Rpc}. The cases of a round that fails are repeated one by one on a new site, to name the one
 * that is at fault. The other rounds of that RPC are then left out.
 *
 * <p>{@code -Dcairn.heavy.rounds=REGEX} selects rounds of the full product by their names. A round draws its requests
 * from the seed and its name, so they do not depend on the selection.
 */
@EnabledOnOs(OS.LINUX)
class EveryRpcTest {
    /** Each failure costs a new cluster, and one fault may fail hundreds of rounds. */
    private static final int FAILURES_MAX = 12;

    private final long seed = Seed.choose();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    /** Each interface gets the same number of rounds. */
    @Test
    @Timeout(900)
    void shouldAccountForASampleOfCalls() throws Exception {
        List<Round> rounds = allRounds();
        Collections.shuffle(rounds, new Random(seed));
        play(rounds.stream().collect(groupingBy(round -> round.rpc().api(), TreeMap::new, toList())).values().stream()
                .flatMap(ofApi -> ofApi.stream().limit(2))
                .toList());
    }

    @Test
    @Tag("long")
    @Tag("heavy")
    @Timeout(7200)
    void shouldAccountForAllCalls() throws Exception {
        Pattern selection = Pattern.compile(System.getProperty("cairn.heavy.rounds", ""));
        play(allRounds().stream()
                .filter(round -> selection.matcher(round.toString()).find())
                .toList());
    }

    private static List<Round> allRounds() throws IOException, ReflectiveOperationException {
        List<Round> rounds = new ArrayList<>();
        Rpc.all().forEach(rpc -> rounds.addAll(Round.of(rpc)));
        assertThat(rounds)
                .extracting(round -> round.rpc().name())
                .contains("etcdserverpb.KV/Put", "cairnpb.Admin/Usage");
        return rounds;
    }

    private void play(List<Round> rounds) throws IOException, ReflectiveOperationException {
        assertThat(rounds).isNotEmpty();
        System.out.printf(
                "heavy: %d of %d rounds with %s%n", rounds.size(), allRounds().size(), Seed.replay(seed));
        List<String> failures = new ArrayList<>();
        Queue<Round> rest = new ArrayDeque<>(rounds);
        while (!rest.isEmpty() && failures.size() < FAILURES_MAX) {
            Round failed = playUntilFailure(rest, failures);
            if (failed != null) {
                playUntilFailure(new ArrayDeque<>(failed.split()), failures);
                rest.removeIf(round -> round.rpc().name().equals(failed.rpc().name()));
            }
        }
        assertThat(failures)
                .as("failures with %s, logs in %s", Seed.replay(seed), directory)
                .isEmpty();
    }

    /** Returns the round that has failed; null if all have passed. */
    private @Nullable Round playUntilFailure(Queue<Round> rounds, List<String> failures)
            throws IOException, ReflectiveOperationException {
        try (Site site = new Site(Files.createTempDirectory(directory, "site"))) {
            site.start(Rpc.all());
            while (!rounds.isEmpty()) {
                Round round = rounds.remove();
                Stopwatch time = Stopwatch.createStarted();
                try {
                    String figures =
                            site.play(round, new Random(seed + round.toString().hashCode()));
                    System.out.println("heavy: " + round + ", in " + time + ": " + figures);
                } catch (AssertionError | RuntimeException e) {
                    System.out.println("heavy: FAILED: " + round + ": " + e);
                    failures.add(round + ": " + e);
                    return round;
                }
            }
        }
        return null;
    }
}
