package dev.cairn.it.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.StoreHistory;
import dev.cairn.it.kit.WriteLedger;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: after a crash, all acknowledged writes are present at their revisions, and no other data appears. If files are
 * damaged, the server either reports this and does not start, or all data that it serves is correct. Method: writers
 * with a ledger, SIGKILL at random times that depend on the seed, and single damages to copies of the files of a killed
 * server.
 *
 * <p>{@code -Dcairn.seed=N} repeats a run, except for the interleaving of the writers. {@code
 * -Dcairn.crash.scale=N} multiplies the number of kills and damages.
 */
@Timeout(300)
@OwnProcesses("tests crashes, and files whose damage may crash the JVM")
class CrashTest {
    private static final int WRITERS = 8;
    private static final int ROUNDS = Trials.of(4);
    private static final int FLIPS = Trials.of(4);
    private static final int STORE_FLIPS = Trials.of(6);
    private static final int TORN_TAILS = Trials.of(4);
    private static final Duration END_LIMIT = Duration.ofSeconds(10);
    private static final Duration START_LIMIT = Duration.ofSeconds(20);

    @TempDir
    Path directory;

    private long seed;
    private Random random = new Random(0);

    @BeforeEach
    void chooseSeed() {
        seed = Seed.choose();
        random = new Random(seed);
    }

    @Test
    @Tag("smoke")
    void shouldKeepEveryAcknowledgedWriteWhenKilled() throws InterruptedException {
        WriteLedger ledger = new WriteLedger();
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory)) {
            server.start();
            for (int round = 0; round < ROUNDS; round++) {
                int target = ledger.acknowledged() + 20 + random.nextInt(300);
                try (Writers writers = new Writers(ledger, server.target(), "round" + round, WRITERS, random)) {
                    assertThat(writers.awaitAcknowledged(target))
                            .as("%s: %s acknowledged in round %s", replay(), target, round)
                            .isTrue();
                    server.kill();
                }
                server.start();
                check(server, ledger, "after kill " + round);
            }
        }
    }

    @Test
    void shouldKeepEveryWriteWhenStoppedInOrder() throws InterruptedException {
        WriteLedger ledger = new WriteLedger();
        try (ServerProcess server = ServerProcess.start(Programs.ours(), directory)) {
            try (Writers writers = new Writers(ledger, server.target(), "orderly", WRITERS, random)) {
                assertThat(writers.awaitAcknowledged(200)).isTrue();
                assertThat(server.terminate(Duration.ofSeconds(30)))
                        .as("exit code of SIGTERM")
                        .isZero();
            }
            server.start();
            check(server, ledger, "after SIGTERM");
        }
    }

    /**
     * A power failure has truncated the last write to the log, so that write was never acknowledged. The log ends at
     * any position after the last acknowledged record, and the store has not applied the later records.
     */
    @Test
    void shouldRepairATornTail() throws InterruptedException {
        Path first = directory.resolve("first");
        WriteLedger ledger = fill(first, "acknowledged", 100);
        Path data = first.resolve("data");
        // Uses a copy: a start alone writes to the log, and the store from before that start is consistent with any
        // later log.
        Path second = directory.resolve("second");
        DataFiles.copy(first, second);
        long from = DataFiles.used(DataFiles.lastSegment(data));
        try (ServerProcess server = ServerProcess.start(Programs.ours(), second)) {
            WriteLedger torn = new WriteLedger();
            try (Writers writers = new Writers(torn, server.target(), "torn", WRITERS, random)) {
                assertThat(writers.awaitAcknowledged(50)).isTrue();
                server.kill();
            }
            ledger.addUnanswered(torn);
        }
        Path segment = DataFiles.lastSegment(second.resolve("data"));
        long to = DataFiles.used(segment);
        assertThat(to).isGreaterThan(from);
        for (int i = 0; i < TORN_TAILS; i++) {
            long cut = from + (long) (random.nextDouble() * (to - from));
            boolean shorter = i % 2 == 0;
            Path trial = directory.resolve("trial");
            DataFiles.copy(first, trial);
            Path torn = trial.resolve("data").resolve(second.resolve("data").relativize(segment));
            DataFiles.delete(trial.resolve("data/member/wal"));
            DataFiles.copy(second.resolve("data/member/wal"), trial.resolve("data/member/wal"));
            String damage;
            if (shorter) {
                DataFiles.truncate(torn, cut);
                damage = "log cut off at " + cut;
            } else {
                // Disks lose whole sectors.
                long sector = Math.max(from, cut / 512 * 512);
                DataFiles.zeroFrom(torn, sector);
                damage = "log zeroed from " + sector;
            }
            damage += " (acknowledged to " + from + ", written to " + to + ")";
            try (ServerProcess server = ServerProcess.prepare(Programs.ours(), trial)) {
                String refusal = server.tryStart(START_LIMIT);
                if (refusal != null && !shorter) {
                    // Zeros that do not fill a sector of the record are treated as damage, not as an incomplete write.
                    assertClear(server, damage, refusal);
                } else {
                    assertThat(refusal)
                            .as("%s, %s\n%s", replay(), damage, server.logTail())
                            .isNull();
                    check(server, ledger, damage);
                }
            }
            DataFiles.delete(trial);
        }
    }

    @Test
    void shouldNeverServeWrongDataFromADamagedLog() throws InterruptedException {
        Path image = directory.resolve("image");
        WriteLedger ledger = fill(image, "log", 150);
        for (int i = 0; i < FLIPS; i++) {
            Path trial = directory.resolve("trial");
            DataFiles.copy(image, trial);
            Path segment = DataFiles.lastSegment(trial.resolve("data"));
            long at = (long) (random.nextDouble() * DataFiles.used(segment));
            startDamaged(trial, ledger, DataFiles.flip(segment, at, random));
        }
    }

    /**
     * Changes a byte in a key or a value: the server must fail or serve all data. Branch pages are excluded, since they
     * contain copies of keys that are only used to find records; the next test covers them.
     */
    @Test
    void shouldNeverServeWrongDataFromADamagedRecord() throws InterruptedException {
        Path image = directory.resolve("image");
        String round = "store";
        WriteLedger ledger = fill(image, round, 150);
        List<Long> places = new ArrayList<>();
        for (String text : List.of(round + "/writer", "value ")) {
            places.addAll(DataFiles.places(DataFiles.store(image.resolve("data")), text));
        }
        places.removeIf(at -> DataFiles.isInBranchPage(DataFiles.store(image.resolve("data")), at));
        assertThat(places).as("keys and values in the store").isNotEmpty();
        for (int i = 0; i < STORE_FLIPS; i++) {
            Path trial = directory.resolve("trial");
            DataFiles.copy(image, trial);
            Path store = DataFiles.store(trial.resolve("data"));
            long at = places.get(random.nextInt(places.size())) + random.nextInt("value ".length());
            startDamaged(trial, ledger, DataFiles.flip(store, at, random));
        }
    }

    /**
     * Changes any byte, possibly in a branch page. This may hide valid records, and the storage may end the process;
     * but the server never returns data that was not written.
     */
    @Test
    void shouldNeverServeWhatNobodyWroteFromADamagedStore() throws InterruptedException {
        Path image = directory.resolve("image");
        WriteLedger ledger = fill(image, "pages", 150);
        for (int i = 0; i < FLIPS; i++) {
            Path trial = directory.resolve("trial");
            DataFiles.copy(image, trial);
            Path store = DataFiles.store(trial.resolve("data"));
            long at = (long) (random.nextDouble() * DataFiles.used(store));
            String damage = DataFiles.flip(store, at, random);
            try (ServerProcess server = ServerProcess.prepare(Programs.ours(), trial)) {
                if (server.tryStart(START_LIMIT) == null) {
                    try {
                        ledger.verifyNothingInvented(StoreHistory.read(server.target()));
                    } catch (StatusRuntimeException e) {
                        assertTold(server, damage, e);
                    } catch (AssertionError e) {
                        throw failure(server, damage, e);
                    }
                }
            }
            DataFiles.delete(trial);
        }
    }

    private void startDamaged(Path trial, WriteLedger ledger, String damage) {
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), trial)) {
            String refusal = server.tryStart(START_LIMIT);
            if (refusal != null) {
                assertClear(server, damage, refusal);
            } else {
                try {
                    check(server, ledger, damage);
                } catch (StatusRuntimeException e) {
                    assertTold(server, damage, e);
                    assertThat(server.awaitEnd(END_LIMIT))
                            .as("%s, %s: %s, so the server must end\n%s", replay(), damage, e, server.logTail())
                            .isNotNull()
                            .isNotZero();
                    assertClear(server, damage, "ended by itself");
                }
            }
        }
        DataFiles.delete(trial);
    }

    /** An error is acceptable if its code tells the client that data may be missing. */
    private void assertTold(ServerProcess server, String damage, StatusRuntimeException error) {
        assertThat(error.getStatus().getCode().name())
                .as("%s, %s: %s\n%s", replay(), damage, error, server.logTail())
                .isIn("DATA_LOSS", "INTERNAL", "UNAVAILABLE");
    }

    private void assertClear(ServerProcess server, String damage, String refusal) {
        assertThat(server.logTail())
                .as("%s, %s: %s, and the log must say why", replay(), damage, refusal)
                .containsPattern("\"level\":\"(error|fatal|panic)\"|panic: ");
    }

    /** Creates the data directory of a server that was killed with SIGKILL after a number of writes, and a flush. */
    private WriteLedger fill(Path at, String round, int writes) throws InterruptedException {
        WriteLedger ledger = new WriteLedger();
        try (ServerProcess server = ServerProcess.start(Programs.ours(), at)) {
            try (Writers writers = new Writers(ledger, server.target(), round, WRITERS, random)) {
                assertThat(writers.awaitAcknowledged(writes)).isTrue();
                Path store = DataFiles.store(server.dataDirectory());
                await().atMost(START_LIMIT)
                        .until(() -> !DataFiles.places(store, round + "/writer").isEmpty());
                server.kill();
            }
        }
        return ledger;
    }

    private void check(ServerProcess server, WriteLedger ledger, String when) {
        try {
            ledger.check(StoreHistory.read(server.target()));
        } catch (AssertionError e) {
            throw failure(server, when, e);
        }
    }

    private AssertionError failure(ServerProcess server, String when, AssertionError cause) {
        return new AssertionError(replay() + ", " + when + ": " + cause.getMessage() + "\n" + server.logTail(), cause);
    }

    private String replay() {
        return "seed " + seed + " (-Dtest=CrashTest " + Seed.replay(seed) + ")";
    }
}
