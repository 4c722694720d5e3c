package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.load.Load;
import dev.cairn.it.process.Network;
import dev.cairn.testing.Seed;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: despite faults of processes and their network, clients see one consistent etcd: no acknowledged write is
 * lost, no linearizable read is stale, no watcher misses an event, and the cluster recovers when the faults have ended.
 * Method: three processes on simulated machines, clients and watchers at all of them, one fault after the other, with
 * rests in which all leases must end and all events must arrive; then the checkers of the simulation verify the
 * complete history.
 *
 * <p>One round injects each fault once. {@code -Dcairn.faults.seconds=} adds rounds, each with a new cluster, until the
 * time has elapsed. {@code -Dcairn.seed=} repeats the order of faults and the requests of the clients, as far as real
 * processes are repeatable.
 */
@Tag("long")
@Tag("faults")
@Timeout(value = 1, unit = TimeUnit.DAYS)
class FaultsTest {
    private enum Fault {
        KILL_LEADER,
        KILL_FOLLOWER,
        KILL_ALL,
        PAUSE_LEADER,
        PAUSE_FOLLOWER,
        /** When the leader resumes, there is already a successor, and it is killed immediately. */
        PAUSE_AND_KILL_LEADER,
        ISOLATE_LEADER,
        ISOLATE_FOLLOWER,
        /** The leader's messages are lost; it still receives. */
        MUTE_LEADER,
        /** The leader receives nothing; its own messages arrive. */
        DEAFEN_LEADER,
        /** Two members are disconnected from each other; the third is connected to both. */
        CUT_BETWEEN_LEADER_AND_FOLLOWER,
        CUT_BETWEEN_FOLLOWERS,
        SLOW_LEADER,
        SLOW_ALL
    }

    private static final int MEMBERS = 3;

    /** A rest takes as long as the longest lease. */
    private static final int FAULTS_BETWEEN_RESTS = 4;

    /** Keeps the log so short that a member that was disconnected for long needs a snapshot. */
    private static final List<String> FLAGS = List.of("--snapshot-count=100", "--snapshot-catchup-entries=20");

    /** Longer than an election timeout. */
    private static final int FAULT_MILLIS_MIN = 1_500;

    private static final int FAULT_MILLIS_MAX = 5_000;

    @TempDir
    Path directory;

    @Test
    void shouldStayConsistentUnderFaults() throws Exception {
        String missing = Network.missing();
        assumeTrue(missing == null, "Skipped: " + missing);
        long seed = Seed.choose();
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("cairn.faults.seconds", 0));
        for (int round = 0; round == 0 || System.nanoTime() < end; round++) {
            try {
                run(seed + round, Files.createDirectory(directory.resolve("round" + round)));
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("the same faults again: " + Seed.replay(seed + round), e);
            }
        }
    }

    private static void run(long seed, Path directory) {
        System.out.println("faults: " + Seed.replay(seed));
        Random random = new Random(seed);
        List<Fault> faults = new ArrayList<>(Arrays.asList(Fault.values()));
        Collections.shuffle(faults, random);
        try (Network network = Network.of(MEMBERS);
                ProcessCluster cluster =
                        ProcessCluster.bootstrap(directory, FLAGS, network::place, ours(), ours(), ours());
                Load load = Load.start(cluster.targets(), seed)) {
            load.awaitMore(200, LIMIT);
            for (int i = 1; i <= faults.size(); i++) {
                new Incident(network, cluster, load, random).suffer(faults.get(i - 1));
                if (i % FAULTS_BETWEEN_RESTS == 0) {
                    load.rest(LIMIT);
                }
            }
            System.out.println("faults: " + load.finish(LIMIT));
            cluster.awaitEqualStores();
        }
    }

    /** One fault, from its beginning until the cluster has recovered. */
    private static final class Incident {
        private final Network network;
        private final ProcessCluster cluster;
        private final Load load;
        private final Random random;
        private final int leader;
        private final int follower;
        private final int third;

        Incident(Network network, ProcessCluster cluster, Load load, Random random) {
            this.network = network;
            this.cluster = cluster;
            this.load = load;
            this.random = random;
            this.leader = cluster.awaitLeader();
            this.follower = (leader + 1 + random.nextInt(2)) % MEMBERS;
            this.third = MEMBERS - leader - follower;
        }

        void suffer(Fault fault) {
            long before = System.nanoTime();
            long answered = load.answered();
            switch (fault) {
                case KILL_LEADER -> kill(leader);
                case KILL_FOLLOWER -> kill(follower);
                case KILL_ALL -> kill(0, 1, 2);
                case PAUSE_LEADER -> pause(leader, null);
                case PAUSE_FOLLOWER -> pause(follower, null);
                case PAUSE_AND_KILL_LEADER ->
                    pause(leader, () -> cluster.member(leader).kill());
                case ISOLATE_LEADER -> isolate(leader);
                case ISOLATE_FOLLOWER -> isolate(follower);
                case MUTE_LEADER -> {
                    network.cut(leader, follower);
                    network.cut(leader, third);
                    endure();
                }
                case DEAFEN_LEADER -> {
                    network.cut(follower, leader);
                    network.cut(third, leader);
                    endure();
                }
                case CUT_BETWEEN_LEADER_AND_FOLLOWER -> cutBetween(leader, follower);
                case CUT_BETWEEN_FOLLOWERS -> cutBetween(follower, third);
                case SLOW_LEADER -> {
                    network.slow(leader);
                    endure();
                }
                case SLOW_ALL -> {
                    for (int i = 0; i < MEMBERS; i++) {
                        network.slow(i);
                    }
                    endure();
                }
            }
            long during = System.nanoTime();
            network.heal();
            for (int i = 0; i < MEMBERS; i++) {
                assertThat(cluster.member(i).isRunning())
                        .as("m%d after %s: %s", i, fault, cluster.member(i).logTail())
                        .isTrue();
                load.awaitService(i, LIMIT);
            }
            System.out.printf(
                    "faults: %s of %d ms, served by all again %d ms later, %d requests were answered%n",
                    fault,
                    TimeUnit.NANOSECONDS.toMillis(during - before),
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - during),
                    load.answered() - answered);
        }

        private void endure() {
            // Any duration is suitable, since the test is about faults of arbitrary length.
            int millis = FAULT_MILLIS_MIN + random.nextInt(FAULT_MILLIS_MAX - FAULT_MILLIS_MIN);
            Uninterruptibles.sleepUninterruptibly(millis, TimeUnit.MILLISECONDS);
        }

        private void kill(int... members) {
            for (int member : members) {
                cluster.member(member).kill();
            }
            endure();
            cluster.start(members);
        }

        /** A read is waiting when the member resumes; it must not be answered with the state from before the pause. */
        private void pause(int member, @Nullable Runnable awake) {
            cluster.signal(member, "STOP");
            try {
                endure();
            } finally {
                load.readAround(member, () -> cluster.signal(member, "CONT"));
            }
            if (awake != null) {
                awake.run();
                cluster.start(member);
            }
        }

        private void isolate(int member) {
            network.isolate(member);
            endure();
        }

        private void cutBetween(int one, int other) {
            network.cut(one, other);
            network.cut(other, one);
            endure();
        }
    }
}
