package dev.cairn.simulation;

import dev.cairn.testing.Seed;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs fresh seeds of all scenarios, without JUnit. The seconds are CPU time, so a busy machine does not shorten the
 * search.
 *
 * <pre>
 * Search SECONDS          stops at the first failure, with exit code 1
 * Search SECONDS all      prints each failure and goes on
 * Search SECONDS SCENARIO runs only this scenario, and goes on
 * Search SECONDS BUG      plants this bug, and stops when its check finds it
 * Search seed SEED        repeats one run, and prints its last events if it fails
 * </pre>
 */
public final class Search {
    private static final int REASON_MAX = 600;

    private Search() {}

    public static void main(String[] arguments) {
        System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
        System.setProperty("slf4j.internal.verbosity", "WARN");
        boolean passed = arguments[0].equals("seed")
                ? repeat(Long.parseLong(arguments[1]))
                : search(Long.parseLong(arguments[0]), arguments.length > 1 ? arguments[1] : "");
        System.exit(passed ? 0 : 1);
    }

    /** The seed also chooses the scenario. */
    private static Simulation.Scenario scenario(long seed) {
        return switch ((int) (seed % 16)) {
            case 1 -> Simulation.Scenario.LOSSES;
            case 2 -> Simulation.Scenario.MISHAPS;
            case 3, 5 -> Simulation.Scenario.JOINS;
            default -> Simulation.Scenario.of(seed);
        };
    }

    static void run(long seed, PlantedBug bug, Simulation.Scenario scenario, int rounds) {
        if (scenario == Simulation.Scenario.MISHAPS) {
            MishapRun.compare(seed, bug);
        } else {
            new Simulation(seed, bug, scenario).run(rounds);
        }
    }

    /** Faults find more than the rest after them, so few runs have a second round. */
    private static int rounds(long seed) {
        return seed % 5 == 0 ? 2 : 1;
    }

    private static boolean search(long seconds, String choice) {
        PlantedBugs planted = named(PlantedBugs.values(), choice);
        Simulation.Scenario only = planted == null ? named(Simulation.Scenario.values(), choice) : planted.scenario();
        boolean goesOn = planted == null && !choice.isEmpty();
        SplittableRandom fresh = new SplittableRandom(Seed.choose());
        long start = cpuNanos();
        int runs = 0;
        int failures = 0;
        while (cpuNanos() - start < TimeUnit.SECONDS.toNanos(seconds) && (goesOn || failures == 0)) {
            long seed = fresh.nextLong(1L << 48);
            if (only != null && only != scenario(seed)) {
                continue;
            }
            runs++;
            try {
                run(seed, planted == null ? PlantedBug.NONE : planted.bug(), scenario(seed), rounds(seed));
            } catch (AssertionError | RuntimeException e) {
                if (planted != null && !planted.isFoundBy(reason(e))) {
                    continue;
                }
                failures++;
                System.out.printf(
                        "FAILED seed %d, run %d, after %.1f s: %s%n",
                        seed, runs, (cpuNanos() - start) / 1e9, reason(e));
            }
        }
        System.out.println(runs + " runs, " + failures + " failed");
        return failures == 0;
    }

    /** A simulation runs on the thread of its caller. */
    private static long cpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    private static <T> @Nullable T named(T[] values, String name) {
        return Arrays.stream(values)
                .filter(value -> value.toString().equals(name))
                .findFirst()
                .orElse(null);
    }

    private static boolean repeat(long seed) {
        if (scenario(seed) == Simulation.Scenario.MISHAPS) {
            System.out.println(MishapRun.compare(seed, PlantedBug.NONE));
            return true;
        }
        Simulation simulation = new Simulation(seed, PlantedBug.NONE, scenario(seed));
        System.out.println(simulation);
        try {
            System.out.println(simulation.run(rounds(seed)));
            return true;
        } catch (AssertionError | RuntimeException e) {
            System.out.println(simulation.trace());
            e.printStackTrace(System.out);
            return false;
        }
    }

    /** The innermost message, in one line. */
    static String reason(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        String text = cause instanceof AssertionError ? String.valueOf(cause.getMessage()) : cause.toString();
        String line = text.lines().findFirst().orElse("");
        return line.substring(0, Math.min(REASON_MAX, line.length()));
    }
}
