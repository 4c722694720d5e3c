package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: no schedule of a scenario leaves work undone, and each scenario finds the races that are planted for it.
 *
 * <p>Each scenario runs a fixed number of schedules, or for {@code -Dcairn.schedules.seconds}. {@code
 * -Dcairn.schedules.only=WATCH,STORE} selects scenarios, and {@code -Dcairn.seed} repeats the schedule of a finding.
 */
class SchedulesTest {
    private static final int SCHEDULES = 100;
    private static final int SECONDS = Integer.getInteger("cairn.schedules.seconds", 0);
    private static final String ONLY = System.getProperty("cairn.schedules.only", "");
    private static final int SEARCH_SECONDS_MAX = 300;
    private static final int FIXED_SECONDS_MAX = 900;

    private static FrayJdk jdk() throws IOException, InterruptedException {
        assumeTrue(FrayJdk.isPossible(), "Fray needs JDK 25 on Linux, on x86-64");
        return FrayJdk.link();
    }

    private static Stream<Scenario> scenarios() {
        return Arrays.stream(Scenario.values()).filter(SchedulesTest::isSelected);
    }

    static Stream<PlantedRace> races() {
        return Arrays.stream(PlantedRace.values()).filter(race -> isSelected(race.scenario));
    }

    private static boolean isSelected(Scenario scenario) {
        return ONLY.isEmpty() || Arrays.asList(ONLY.split(",")).contains(scenario.name());
    }

    /**
     * With a fixed number of schedules, the scenarios share a process. Its start and the instrumentation of its classes
     * cost more than the schedules of a scenario.
     */
    static Stream<List<Scenario>> processes() {
        return SECONDS == 0 ? Stream.of(scenarios().toList()) : scenarios().map(List::of);
    }

    @ParameterizedTest
    @MethodSource("processes")
    @Tag("slow")
    void shouldDoAllWorkInEverySchedule(List<Scenario> scenarios, @TempDir Path directory) throws Exception {
        assertThat(scenarios).as("the scenarios that %s selects", ONLY).isNotEmpty();
        FrayJdk.Ending ending = SECONDS == 0 || Seed.isGiven()
                ? jdk().explore(scenarios, Seed.choose(), Seed.isGiven() ? 1 : SCHEDULES, FIXED_SECONDS_MAX, directory)
                : jdk().explore(scenarios, Seed.choose(), -1, SECONDS, directory);
        assertThat(ending.status()).as("%s", ending.errors()).isZero();
        System.out.print(ending.errors());
    }

    /** The search begins at any seed, as that for unknown races does. */
    @ParameterizedTest
    @MethodSource("races")
    @Tag("long")
    @Tag("harnesses")
    void shouldFindThePlantedRace(PlantedRace race, @TempDir Path directory) throws Exception {
        PlantedRace.compile(List.of(race), directory);
        FrayJdk.Ending ending = jdk().explore(List.of(race.scenario), Seed.choose(), -1, SEARCH_SECONDS_MAX, directory);
        assertThat(ending.status()).as("%s", ending.errors()).isEqualTo(Explorer.FOUND);
        assertThat(ending.errors()).containsPattern(race.symptom);
        ending.errors()
                .lines()
                .filter(line -> line.startsWith("finding"))
                .forEach(line -> System.out.println(race + ": " + line));
    }

    /** Otherwise a change of the product could outdate an edit, and only the long search would notice. */
    @Test
    void shouldCompileEachPlantedRace(@TempDir Path directory) throws IOException {
        PlantedRace.compile(List.of(PlantedRace.values()), directory);
    }

    @Test
    void shouldHaveAPlantedRaceForEachScenario() {
        assertThat(Arrays.stream(PlantedRace.values()).map(race -> race.scenario))
                .contains(Scenario.values());
    }
}
