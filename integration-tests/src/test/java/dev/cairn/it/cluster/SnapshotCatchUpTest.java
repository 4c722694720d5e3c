package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.process.Command;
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
        return ours ? Group.ours() : Group.real();
    }

    private Group bootstrap(boolean leader, boolean lagging) {
        Group group = Group.bootstrap(directory, FLAGS, server(leader), Group.real(), server(lagging));
        group.makeLeader(0);
        return group;
    }

    private static void awaitSnapshot(Group group) {
        await("a snapshot")
                .atMost(Group.LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> group.member(2).logTail().contains(RECEIVING));
    }

    private static void assertCaughtUp(Group group) {
        group.awaitEqualStores();
        for (String table : List.of("lease list", "user list", "member list")) {
            assertThat(group.ctlUntilDone(2, table.split(" "))).isEqualTo(group.ctlUntilDone(0, table.split(" ")));
        }
        group.ctlUntilDone(2, "put", "from-the-last", "v");
        assertThat(group.values(0, "from-the-last")).containsExactly("v");
        group.awaitEqualStores();
    }

    /** The store is replaced while watchers and readers use the member, which was only paused. */
    @ParameterizedTest
    @MethodSource("pairs")
    void shouldCatchUpWhileItServes(boolean leader, boolean lagging) throws Exception {
        try (Group group = bootstrap(leader, lagging)) {
            Command watch = Command.start(Command.etcdctl(group.member(2), "watch", "--prefix", "missed-", "--rev=2"));
            try {
                group.client(0).putMany("missed-a", 100);
                watch.awaitLines(3 * 100, Group.LIMIT);
                group.signal(2, "STOP");
                group.client(0).putMany("missed-b", MESSAGES_MAX, 1);
                group.client(0).putMany("missed-c", MISSED);
                group.signal(2, "CONT");
                awaitSnapshot(group);
                String seen = watch.awaitLines(3 * (100 + MESSAGES_MAX + MISSED), Group.LIMIT);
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
            assertCaughtUp(group);
        }
    }

    @Test
    void shouldLeaveTheSnapshotToAnotherLeaderIfItsStoreIsDamaged() throws Exception {
        try (Group group = bootstrap(true, false)) {
            ServerProcess damaged = group.member(0);
            Repairs.fill(group);
            group.member(2).kill();
            group.client(0).putMany("missed", MISSED);
            assertThat(Repairs.damage(damaged, "lmdb")).isTrue();
            group.makeLeader(0);

            group.start(2);

            assertThat(group.values(2, "marked")).containsExactly(Repairs.VALUE);
            Repairs.awaitLine(damaged, "cannot send a damaged store; transferring leadership");
            Repairs.awaitLine(damaged, "scrub found damage");
            group.ctlUntilDone(0, "put", "still", "serves");
        }
    }

    @Test
    void shouldNeedNoSnapshotAfterAShortAbsenceByDefault() throws Exception {
        try (Group group = Group.bootstrap(directory, Group.ours(), Group.real(), Group.ours())) {
            group.makeLeader(0);
            group.member(2).kill();
            group.client(0).putMany("missed-", 8000);
            group.start(2);
            group.awaitEqualStores();
            assertThat(group.member(2).log()).doesNotContain(RECEIVING);
        }
    }

    /** Our member is killed at random times between the arrival of the snapshot and the end of its installation. */
    @Test
    @Tag("long")
    @Tag("crashes")
    void shouldRecoverFromKillsWhileItCatchesUp() throws Exception {
        long seed = Seed.choose();
        Random random = new Random(seed);
        try (Group group = bootstrap(true, true)) {
            group.client(0).putMany("before-", 200);
            group.member(2).kill();
            group.client(0).putMany("missed-", MISSED);
            for (int round = 0; round < 5; round++) {
                Thread starting = group.member(2).startInBackground(Group.LIMIT);
                // Once a round has completed the installation, the later rounds have no snapshot to receive.
                await("a snapshot, or the end of it")
                        .atMost(Group.LIMIT)
                        .pollDelay(Duration.ZERO)
                        .pollInterval(Duration.ofMillis(5))
                        .until(() -> {
                            String log = group.member(2).logTail();
                            return log.contains(RECEIVING) || log.contains("ready to serve client requests");
                        });
                // Any time is suitable, since the test is about kills at arbitrary times.
                TimeUnit.MILLISECONDS.sleep(random.nextInt(300));
                group.member(2).kill();
                starting.join();
            }
            group.start(2);
            assertCaughtUp(group);
        } catch (AssertionError e) {
            throw new AssertionError("replay: " + Seed.replay(seed), e);
        }
    }
}
