package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.kit.ProcessCluster.poll;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: a member that has missed too many log entries receives a snapshot, from our leader and from etcd's, even if
 * it was only paused, and even if it is killed at any time during the transfer. Method: logs keep few entries, and
 * thousands of writes are made while the member is away. Afterwards digests, leases and users are equal on all members,
 * and watchers have missed no event. {@link MixedGroupTest} covers members that were stopped.
 */
@Timeout(300)
class SnapshotCatchUpTest {
    private static final List<String> FLAGS = List.of("--snapshot-count=300", "--snapshot-catchup-entries=50");
    private static final int MISSED = 3500;

    /** More than the number of messages that a leader sends without a response. */
    private static final int MESSAGES_MAX = 600;

    private static final String RECEIVING = "receiving database snapshot";

    @TempDir
    Path directory;

    /** Whether the leader and the slow member are ours. */
    static Stream<Arguments> pairs() {
        return Stream.of(Arguments.of(false, true), Arguments.of(true, false), Arguments.of(true, true));
    }

    private static Path server(boolean ours) {
        return ours ? ours() : real();
    }

    private ProcessCluster bootstrap(boolean leader, boolean lagging) {
        ProcessCluster cluster = ProcessCluster.bootstrap(directory, FLAGS, server(leader), real(), server(lagging));
        cluster.makeLeader(0);
        return cluster;
    }

    private static void awaitSnapshot(ProcessCluster cluster) {
        poll("a snapshot")
                .pollInterval(Duration.ofMillis(5))
                .until(() -> cluster.member(2).logTail().contains(RECEIVING));
    }

    private static void assertCaughtUp(ProcessCluster cluster) {
        cluster.awaitEqualStores();
        for (String table : List.of("lease list", "user list", "member list")) {
            assertThat(cluster.ctlUntilDone(2, table.split(" "))).isEqualTo(cluster.ctlUntilDone(0, table.split(" ")));
        }
        cluster.ctlUntilDone(2, "put", "from-the-last", "v");
        assertThat(cluster.values(0, "from-the-last")).containsExactly("v");
        cluster.awaitEqualStores();
    }

    /** The store is replaced while watchers and readers use the member, which was only paused. */
    @ParameterizedTest
    @MethodSource("pairs")
    @OwnProcesses("freezes a member")
    void shouldCatchUpWhileItServes(boolean leader, boolean lagging) throws Exception {
        try (ProcessCluster cluster = bootstrap(leader, lagging)) {
            Command watch =
                    Command.start(Command.etcdctl(cluster.member(2), "watch", "--prefix", "missed-", "--rev=2"));
            try {
                cluster.client(0).putMany("missed-a", 100);
                watch.awaitLines(3 * 100, LIMIT);
                cluster.signal(2, "STOP");
                cluster.client(0).putMany("missed-b", MESSAGES_MAX, 1);
                cluster.client(0).putMany("missed-c", MISSED);
                cluster.signal(2, "CONT");
                awaitSnapshot(cluster);
                String seen = watch.awaitLines(3 * (100 + MESSAGES_MAX + MISSED), LIMIT);
                List<String> keys =
                        seen.lines().filter(line -> line.startsWith("missed-")).toList();
                assertThat(keys).hasSize(100 + MESSAGES_MAX + MISSED).doesNotHaveDuplicates();
                // These keys were written one after the other.
                for (int i = 0; i < MESSAGES_MAX; i++) {
                    assertThat(keys.get(100 + i)).isEqualTo("missed-b" + i);
                }
            } finally {
                watch.kill();
            }
            assertCaughtUp(cluster);
            if (leader) {
                assertThat(cluster.member(0).log()).contains(lagging ? "store_stream" : "\"format\":\"database");
            }
        }
    }

    @Test
    void shouldLeaveTheSnapshotToAnotherLeaderIfItsStoreIsDamaged() throws Exception {
        try (ProcessCluster cluster = bootstrap(true, false)) {
            ServerProcess damaged = cluster.member(0);
            Repairs.fill(cluster);
            cluster.member(2).kill();
            cluster.client(0).putMany("missed", MISSED);
            assertThat(Repairs.damage(damaged, "lmdb")).isTrue();
            cluster.makeLeader(0);

            cluster.start(2);

            assertThat(cluster.values(2, "marked")).containsExactly(Repairs.VALUE);
            Repairs.awaitLine(damaged, "cannot send a damaged store; transferring leadership");
            Repairs.awaitLine(damaged, "scrub found damage");
            cluster.ctlUntilDone(0, "put", "still", "serves");
        }
    }

    @Test
    void shouldNeedNoSnapshotAfterAShortAbsenceByDefault() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), real(), ours())) {
            cluster.makeLeader(0);
            cluster.member(2).kill();
            cluster.client(0).putMany("missed-", 8000);
            cluster.start(2);
            cluster.awaitEqualStores();
            assertThat(cluster.member(2).log()).doesNotContain(RECEIVING);
        }
    }

    /** Our member is killed at random times between the arrival of the snapshot and the end of its installation. */
    @Test
    @Tag("long")
    @Tag("crashes")
    void shouldRecoverFromKillsWhileItCatchesUp() throws Exception {
        long seed = Seed.choose();
        Random random = new Random(seed);
        try (ProcessCluster cluster = bootstrap(true, true)) {
            cluster.client(0).putMany("before-", 200);
            cluster.member(2).kill();
            cluster.client(0).putMany("missed-", MISSED);
            for (int round = 0; round < 5; round++) {
                Thread starting = cluster.member(2).startInBackground(LIMIT);
                // Once a round has completed the installation, the later rounds have no snapshot to receive.
                poll("a snapshot, or the end of it")
                        .pollInterval(Duration.ofMillis(5))
                        .until(() -> {
                            String log = cluster.member(2).logTail();
                            return log.contains(RECEIVING) || log.contains("ready to serve client requests");
                        });
                // Any time is suitable, since the test is about kills at arbitrary times.
                TimeUnit.MILLISECONDS.sleep(random.nextInt(300));
                cluster.member(2).kill();
                starting.join();
            }
            cluster.start(2);
            assertCaughtUp(cluster);
        } catch (AssertionError e) {
            throw new AssertionError("replay: " + Seed.replay(seed), e);
        }
    }
}
