package dev.cairn.simulation;

import dev.cairn.testing.FailedSeeds;
import dev.cairn.testing.Seed;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs fresh seeds of all scenarios, without JUnit. The seconds are CPU time, so a busy machine does not shorten the
 * search. Each failure that is not planted is appended to {@link FailedSeeds}.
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

    /** Runs the scenario that the seed chooses, and returns its outcome. */
    static Object run(long seed, PlantedBug bug) {
        return Scenario.of(seed).run(seed, bug, rounds(seed));
    }

    /** Faults find more than the rest after them, so few runs have a second round. */
    private static int rounds(long seed) {
        return seed % 5 == 0 ? 2 : 1;
    }

    private static boolean search(long seconds, String choice) {
        PlantedBugs planted = named(PlantedBugs.values(), choice);
        Scenario only = planted == null ? named(Scenario.values(), choice) : planted.scenario();
        if (only == null && !choice.isEmpty() && !choice.equals("all")) {
            throw new IllegalArgumentException(choice + " is neither a scenario nor a planted bug");
        }
        boolean goesOn = planted == null && !choice.isEmpty();
        SplittableRandom fresh = new SplittableRandom(Seed.choose());
        long start = cpuNanos();
        int runs = 0;
        int failures = 0;
        while (cpuNanos() - start < TimeUnit.SECONDS.toNanos(seconds) && (goesOn || failures == 0)) {
            long seed = fresh.nextLong(1L << 48);
            if (only != null && only != Scenario.of(seed)) {
                continue;
            }
            runs++;
            try {
                run(seed, planted == null ? PlantedBug.NONE : planted.bug());
            } catch (AssertionError | RuntimeException e) {
                if (planted != null && !planted.isFoundBy(reason(e))) {
                    continue;
                }
                failures++;
                System.out.printf(
                        "FAILED seed %d, run %d, after %.1f s: %s%n",
                        seed, runs, (cpuNanos() - start) / 1e9, reason(e));
                if (planted == null) {
                    record(seed, e);
                }
            }
        }
        System.out.println(runs + " runs, " + failures + " failed");
        return failures == 0;
    }

    private static void record(long seed, Throwable failure) {
        String command = ".ci/test simulation.SearchTest " + Seed.replay(seed);
        FailedSeeds.ofCheckout().append("Search " + Scenario.of(seed), seed, command, reason(failure));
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
        try {
            System.out.println(Scenario.of(seed) + ": " + run(seed, PlantedBug.NONE));
            return true;
        } catch (AssertionError | RuntimeException e) {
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
