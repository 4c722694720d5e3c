package dev.cairn.it.backup;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.backup.archive.Target;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.files.Directories;
import dev.cairn.it.crash.DataFiles;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.FakeClock;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import dev.cairn.testing.Volume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: whichever disasters follow each other within a minute, no revision repeats, no second or empty cluster serves,
 * every write that a source still had up to the chosen point is there, and the backups go on. Method: three members, a
 * {@link SteadyWriter}, and both procedures of the manual, whose commands are killed at their fail points.
 */
@Timeout(1800)
class DisastersTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final List<FailPoint> KILLS =
            List.of(FailPoint.RECOVER_BEFORE_STAGE, FailPoint.RECOVER_BEFORE_COMMIT, FailPoint.RECOVER_BEFORE_EXCHANGE);
    private static final List<FailPoint> KILLS_OF_REPLACE =
            List.of(FailPoint.REPAIR_BEFORE_SET_ASIDE, FailPoint.REPAIR_BEFORE_SAVE_ID);
    private static final List<String> CLOCK_STEPS = List.of("+0h", "-1h", "+1h", "-2d", "+2d");

    private enum Way {
        /** The other two keep their disks, and must not serve again. */
        RECOVER,
        /** From the directory as it was before the cluster's first start. */
        RECOVER_UNSTARTED,
        /** From a member that has missed the last writes. */
        RECOVER_STALE,
        RESTORE_POINT,
        /** From the first exported file, onto empty disks. */
        RESTORE_OLD_FILE
    }

    /** @param namesAll whether the file has all three members */
    private record Export(Path file, List<String> keys, boolean namesAll) {}

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final List<Export> exports = new ArrayList<>();
    private Path backups;
    private ProcessCluster cluster;
    private SteadyWriter writer;
    private Map<String, String> clock = Map.of();

    /** The keys that must be there, and those that a restore must have taken back. */
    private List<String> kept = List.of();

    private List<String> undone = List.of();

    /** The member from which the next recovery starts, and whether the others wait for their replacement. */
    private int survivor;

    private boolean isAlone;
    private int disasters;

    @BeforeEach
    void prepare() throws IOException {
        backups = Files.createDirectory(directory.resolve("backups"));
        cluster = ProcessCluster.unstarted(directory, List.of("--backup-dir=" + backups), ours(), ours(), ours());
        for (int member = 0; member < 3; member++) {
            Files.write(
                    settings(member),
                    List.of(
                            "name: m" + member,
                            "data-dir: " + data(member),
                            "initial-advertise-peer-urls: "
                                    + cluster.member(member).peerUrl(),
                            "backup-dir: " + backups));
        }
        writer = new SteadyWriter(cluster.targets());
    }

    @AfterEach
    void stop() {
        writer.close();
        cluster.close();
    }

    @Test
    @MostlyWaits
    void shouldComeThroughKnownDisasters() throws IOException {
        suffer(Way.RESTORE_POINT, null);
        suffer(Way.RECOVER_UNSTARTED, FailPoint.RECOVER_BEFORE_EXCHANGE);
        suffer(Way.RESTORE_POINT, null);
        suffer(Way.RESTORE_OLD_FILE, FailPoint.RECOVER_BEFORE_STAGE);
        startAndCheck(null);
    }

    @Test
    @Tag("generated")
    @MostlyWaits
    void shouldComeThroughRandomDisasters() {
        Seed.forEach(1, random -> sufferMany(random, Volume.of(8)));
    }

    @Test
    @Tag("long")
    @Tag("faults")
    void shouldComeThroughRandomDisastersWhileTheClockSteps() throws IOException {
        clock = FakeClock.variables(Files.writeString(directory.resolve("clock"), "+0h\n"));
        cluster.members().forEach(member -> member.withVariables(clock));
        Seed.forEach(1, random -> sufferMany(random, 8));
    }

    private void sufferMany(RandomGenerator random, int count) throws IOException {
        suffer(Way.RESTORE_POINT, null);
        for (int i = 0; i < count; i++) {
            String step = CLOCK_STEPS.get(random.nextInt(CLOCK_STEPS.size()));
            FailPoint kill = random.nextBoolean() ? KILLS.get(random.nextInt(KILLS.size())) : null;
            Way way = Way.values()[random.nextInt(Way.values().length)];
            System.out.println("next: " + way + ", killed at " + kill + ", clock at " + step);
            Files.writeString(directory.resolve("clock"), step + "\n");
            suffer(way, kill);
        }
        startAndCheck(null);
    }

    /** Runs the cluster for a while, and brings it back. It is stopped before and after. */
    private void suffer(Way way, @Nullable FailPoint kill) throws IOException {
        Path copy = directory.resolve("copy-" + ++disasters);
        if (way == Way.RECOVER_UNSTARTED) {
            DataFiles.copy(data(survivor), copy);
        }
        long first = startAndCheck(kill == null ? null : KILLS_OF_REPLACE.get(disasters % KILLS_OF_REPLACE.size()));
        long point = awaitBackedUp();
        if (way == Way.RECOVER_STALE) {
            cluster.member(survivor).kill();
        }
        long last = awaitBackedUp();
        cluster.members().forEach(ServerProcess::kill);
        for (int member = 0; member < 3; member++) {
            if (switch (way) {
                case RECOVER, RESTORE_POINT -> false;
                case RECOVER_STALE -> member != survivor;
                case RECOVER_UNSTARTED, RESTORE_OLD_FILE -> true;
            }) {
                Directories.deleteTree(data(member));
            }
        }
        if (way == Way.RECOVER_UNSTARTED) {
            Files.move(copy, data(survivor));
        }
        switch (way) {
            case RECOVER, RECOVER_UNSTARTED, RECOVER_STALE -> {
                run(kill, survivor, "recover", "--yes", data(survivor).toString(), "--backups=" + backups);
                kept = and(kept, writer.keys(first, last));
                isAlone = true;
            }
            case RESTORE_POINT -> {
                Path file = directory.resolve(disasters + ".db");
                String report = tool("backup", "export", backups.toString(), file.toString(), "--to-revision=" + point)
                        .success();
                // The first full backup of a recovered cluster may precede the return of the other members.
                boolean namesAll = report.contains("Its members are m0, m1, m2.");
                for (int member = 0; member < 3 && !namesAll; member++) {
                    assertThat(tool("member", "restore", file.toString(), "--config-file=" + settings(member))
                                    .err())
                            .contains("give all members the same --initial-cluster");
                }
                exports.add(new Export(file, and(kept, writer.keys(first, point)), namesAll));
                restore(exports.getLast(), kill, writer.keys(point + 1, last));
            }
            case RESTORE_OLD_FILE -> restore(exports.getFirst(), kill, writer.keys(first, last));
        }
    }

    private void restore(Export export, @Nullable FailPoint kill, List<String> later) throws IOException {
        survivor = disasters % 3;
        String members = IntStream.range(0, 3)
                .mapToObj(member -> "m" + member + "=" + cluster.member(member).peerUrl())
                .collect(Collectors.joining(",", "--initial-cluster=", ""));
        for (int member = 0; member < 3; member++) {
            List<String> arguments = and(
                    List.of("member", "restore", export.file().toString(), "--config-file=" + settings(member)),
                    export.namesAll() ? List.of() : List.of(members));
            run(member == survivor ? kill : null, member, arguments.toArray(String[]::new));
        }
        kept = export.keys();
        undone = later;
    }

    /** Runs the tool to its end, after a first run that is killed at the fail point. */
    private void run(@Nullable FailPoint kill, int member, String... arguments) throws IOException {
        if (kill != null) {
            boolean hadData = Files.exists(data(member));
            Map<String, String> variables = new HashMap<>(clock);
            variables.put("GOFAIL_FAILPOINTS", kill.etcdName() + "=panic");
            assertThat(inOwnProcess(variables, arguments).err()).contains("failpoint panic");
            if (!hadData && KILLS.contains(kill)) {
                assertThat(cluster.member(member).tryStart(LIMIT))
                        .as("the reason for which no empty cluster begins")
                        .isNotNull();
                assertThat(cluster.member(member).log())
                        .containsPattern("restore of the data directory was (interrupted|not finished)");
            }
        }
        tool(arguments).success();
    }

    private Command.Result tool(String... arguments) {
        return clock.isEmpty() ? Etcdutl.ours(arguments) : inOwnProcess(clock, arguments);
    }

    private Command.Result inOwnProcess(Map<String, String> variables, String... arguments) {
        List<String> command = and(List.of(ours().resolveSibling("etcdutl").toString()), List.of(arguments));
        return Command.start(command, variables, directory).input("").await(LIMIT);
    }

    /** Returns a revision below all that the cluster has given to the writer. */
    private long startAndCheck(@Nullable FailPoint kill) throws IOException {
        long first = writer.revision() + 1;
        if (isAlone) {
            cluster.start(survivor);
            replace((survivor + 1) % 3, kill);
            replace((survivor + 2) % 3, null);
            isAlone = false;
        } else {
            cluster.start(0, 1, 2);
        }
        awaitBackedUp();
        for (int member = 0; member < 3; member++) {
            assertThat(cluster.values(member, SteadyWriter.PREFIX))
                    .as("the keys after disaster %d", disasters)
                    .containsAll(kept)
                    .noneMatch(undone::contains);
        }
        run(null, 0, "backup", "verify", backups.toString());
        return first;
    }

    private void replace(int member, @Nullable FailPoint kill) throws IOException {
        String endpoints = "--endpoints=" + String.join(",", cluster.targets());
        run(kill, member, "member", "replace", "--config-file=" + settings(member), endpoints);
        cluster.start(member);
        cluster.member(member)
                .await(
                        "its promotion",
                        LIMIT,
                        () -> !cluster.client(member).status().getIsLearner());
    }

    /** A write from before the first full backup cannot be restored, so the test then takes a later one. */
    private long awaitBackedUp() {
        long first = writer.awaitWrite();
        ProcessCluster.poll("a full backup")
                .ignoreExceptions()
                .until(() -> new Backups(backups)
                                .find(new Target.Latest(Instant.MIN))
                                .revision()
                        >= first);
        long revision = writer.awaitWrite();
        ProcessCluster.poll("the backup of revision " + revision)
                .ignoreExceptions()
                .until(() -> new Backups(backups)
                                .find(new Target.AtRevision(revision))
                                .revision()
                        == revision);
        return revision;
    }

    private Path data(int member) {
        return cluster.member(member).dataDirectory();
    }

    private Path settings(int member) {
        return directory.resolve("m" + member + ".yml");
    }

    private static List<String> and(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
