package dev.cairn.schedules;

import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import kotlin.Unit;
import org.pastalab.fray.core.TestRunner;
import org.pastalab.fray.core.command.Configuration;
import org.pastalab.fray.core.command.ExecutionInfo;
import org.pastalab.fray.core.command.LambdaExecutor;
import org.pastalab.fray.core.command.NetworkDelegateType;
import org.pastalab.fray.core.command.SystemTimeDelegateType;

/**
 * The program that explores scenarios, on the JDK of {@link FrayJdk}. Arguments: first seed, schedules at most, seconds
 * at most, an empty directory, and the scenarios. The limits apply to each scenario. It ends at the first finding, with
 * {@link #FOUND}.
 */
final class Explorer {
    static final int FOUND = 3;

    /**
     * Schedules before the first seed. Initializing a class takes steps, which would change the schedule of a replay.
     */
    private static final int WARM_UP_SCHEDULES = 30;

    /** How far Fray's clock advances with each reading. */
    private static final long CLOCK_STEP_NANOS = 1000;

    private static Scenario scenario;
    private static SeededScheduler scheduler;
    private static Schedule schedule;
    private static long schedules;

    private Explorer() {}

    public static void main(String[] arguments) throws Exception {
        for (String name : List.of(arguments).subList(4, arguments.length)) {
            scenario = Scenario.valueOf(name);
            schedules = 0;
            explore(
                    Long.parseLong(arguments[0]),
                    Integer.parseInt(arguments[1]),
                    Integer.parseInt(arguments[2]),
                    Files.createDirectory(Path.of(arguments[3], name)));
        }
        Runtime.getRuntime().halt(0);
    }

    private static void explore(long firstSeed, int schedulesMax, int secondsMax, Path directory) throws Exception {
        Path files = directory.resolve("files");
        if (scenario == Scenario.DEFRAGMENT) {
            StoreScenario.loadLmdb(directory.resolve("first"));
        }
        Configuration[] configuration = new Configuration[1];
        LambdaExecutor body = new LambdaExecutor(() -> {
            run((SeededScheduler) configuration[0].getScheduler(), files);
            return Unit.INSTANCE;
        });
        configuration[0] = configuration(body, firstSeed, schedulesMax, secondsMax, directory);
        Throwable finding = new TestRunner(configuration[0]).run();
        if (finding != null) {
            System.err.println(Files.readString(directory.resolve("report").resolve("fray.log")));
            report("Fray", finding);
        }
        System.err.println(scenario + ": no finding in " + schedules + " schedules from seed " + firstSeed);
    }

    private static void run(SeededScheduler next, Path files) {
        scheduler = next;
        schedule = new Schedule(next.seed, next, files);
        schedules++;
        try {
            scenario.run(schedule);
            delete(files);
        } catch (Exception | AssertionError e) {
            report("the first thread", e);
        }
    }

    private static Configuration configuration(
            LambdaExecutor body, long firstSeed, int schedulesMax, int secondsMax, Path directory) {
        return new Configuration(
                new ExecutionInfo(body, /* ignoreUnhandledExceptions= */ false, /* interleaveMemoryOps= */ false, -1),
                directory.resolve("report"),
                schedulesMax < 0 ? -1 : schedulesMax + WARM_UP_SCHEDULES,
                secondsMax,
                new SeededScheduler(firstSeed - WARM_UP_SCHEDULES),
                () -> SeededScheduler.randomness(0),
                /* fullSchedule= */ false,
                /* exploreMode= */ false,
                /* noExitWhenBugFound= */ true,
                /* isReplay= */ false,
                /* noFray= */ false,
                /* dummyRun= */ false,
                NetworkDelegateType.NONE,
                SystemTimeDelegateType.MOCK,
                CLOCK_STEP_NANOS,
                /* ignoreTimedBlock= */ true,
                /* sleepAsYield= */ false,
                /* resetClassLoader= */ false,
                /* redirectStdout= */ false,
                /* abortThreadExecutionAfterMainExit= */ false,
                /* resolveRacingOperationStackTraceHash= */ false,
                null);
    }

    /** Prints a finding and ends the process. Any thread. */
    static void report(String thread, Throwable finding) {
        scheduler.keepRunning();
        System.err.println("finding with -Dcairn.schedules.only=" + scenario + " " + Seed.replay(scheduler.seed)
                + ", in schedule " + schedules + ", on " + thread + ":");
        finding.printStackTrace();
        for (Thread other : schedule.threads.alive()) {
            System.err.println(other.getName());
            Arrays.stream(other.getStackTrace())
                    .filter(frame -> frame.getClassName().startsWith("dev.cairn"))
                    .forEach(frame -> System.err.println("\tat " + frame));
        }
        Runtime.getRuntime().halt(FOUND);
    }

    static void delete(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
