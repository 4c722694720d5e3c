package dev.cairn.it.crash;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.WriteLedger;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a member of a cluster loses no data wherever it crashes, including the fail points that only members of a
 * cluster reach. Method: one of three members under load crashes at a fail point, its log is read by etcd's own reader,
 * and it is restarted. Then the history is compared with the ledger, and all digests must be equal.
 *
 * <p>{@code -Dcairn.failpoint.rounds=N} repeats the fail points of each test N times; {@code -Dcairn.seed=N} repeats
 * the writes.
 */
@Timeout(900)
class GroupFailPointsTest {
    private static final int ROUNDS = Integer.getInteger("cairn.failpoint.rounds", 1);
    private static final List<String> FLAGS = List.of("--snapshot-count=100", "--snapshot-catchup-entries=10");
    private static final int EXIT_PANIC = 2;
    private static final int WRITERS = 16;
    private static final int WRITES = 40;

    /** Entries are removed from memory in units of a thousand; a member that misses more needs a snapshot. */
    private static final int MISSED = 1300;

    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private long seed;
    private Random random = new Random(0);
    private final WriteLedger ledger = new WriteLedger();

    @BeforeEach
    void chooseSeed() {
        seed = Seed.choose();
        random = new Random(seed);
    }

    private ProcessCluster bootstrap() {
        return ProcessCluster.bootstrap(directory, FLAGS, ServerProcess::withFailPoints, ours(), ours(), ours());
    }

    private void write(ProcessCluster cluster, int to, String round, int count) throws InterruptedException {
        try (Writers writers = new Writers(ledger, cluster.member(to).target(), round, WRITERS, random)) {
            assertThat(writers.awaitAcknowledged(ledger.acknowledged() + count))
                    .as("%s: writes of %s", replay(), round)
                    .isTrue();
        }
    }

    /** Sets the fail point on a running member, which reaches it while it serves the cluster. */
    private void dieAt(ProcessCluster cluster, int member, FailPoint point, int writeTo, String round)
            throws InterruptedException {
        try (Writers writers = new Writers(ledger, cluster.member(writeTo).target(), round, WRITERS, random)) {
            assertThat(writers.awaitAcknowledged(ledger.acknowledged() + WRITES))
                    .as("%s: writes of %s", replay(), round)
                    .isTrue();
            FailPointControl.set(cluster.member(member), point.etcdName(), "panic");
            shouldHaveDiedAt(cluster.member(member), point);
        }
        EtcdLog.read(cluster.member(member).dataDirectory());
    }

    private void shouldHaveDiedAt(ServerProcess server, FailPoint point) {
        assertThat(server.awaitEnd(LIMIT))
                .as("%s: exit code at %s\n%s", replay(), point.etcdName(), server.logTail())
                .isEqualTo(EXIT_PANIC);
        assertThat(server.logTail()).contains("panic: failpoint panic: " + point.etcdName());
    }

    private void check(ProcessCluster cluster) {
        cluster.awaitLeader();
        for (int member = 0; member < 3; member++) {
            new Chronicle().check(cluster.member(member), ledger);
        }
        cluster.awaitEqualStores();
    }

    @Test
    @Tag("long")
    @Tag("crashes")
    void shouldLoseNothingWhereverAFollowerDies() throws InterruptedException {
        try (ProcessCluster cluster = bootstrap()) {
            for (int round = 0; round < ROUNDS; round++) {
                for (FailPoint point : List.of(
                        FailPoint.RAFT_BEFORE_FOLLOWER_SEND,
                        FailPoint.RAFT_BEFORE_ADVANCE,
                        FailPoint.RAFT_AFTER_SAVE,
                        FailPoint.BEFORE_APPLY_ONE_ENTRY_NORMAL,
                        FailPoint.RAFT_DROP_HEARTBEAT)) {
                    int leader = cluster.awaitLeader();
                    int victim = (leader + 1) % 3;
                    dieAt(cluster, victim, point, leader, round + "/" + point.etcdName());
                    cluster.start(victim);
                }
            }
            check(cluster);
        }
    }

    @Test
    void shouldLoseNothingWhereverTheLeaderDies() throws InterruptedException {
        try (ProcessCluster cluster = bootstrap()) {
            for (int round = 0; round < ROUNDS; round++) {
                for (FailPoint point : List.of(
                        FailPoint.RAFT_BEFORE_LEADER_SEND, FailPoint.RAFT_BEFORE_SAVE, FailPoint.WAL_BEFORE_SYNC)) {
                    int leader = cluster.awaitLeader();
                    dieAt(cluster, leader, point, (leader + 1) % 3, round + "/" + point.etcdName());
                    cluster.start(leader);
                }
                for (FailPoint point : List.of(
                        FailPoint.BEFORE_SERVE_HTTP_LEASE_RENEW,
                        FailPoint.BEFORE_LOOKUP_WHEN_FORWARD_LEASE_TIME_TO_LIVE)) {
                    int leader = cluster.awaitLeader();
                    int asked = (leader + 1) % 3;
                    String lease = cluster.ctlUntilDone(asked, "lease", "grant", "3600")
                            .split(" ")[1];
                    FailPointControl.set(cluster.member(leader), point.etcdName(), "panic");
                    // The member forwards the request to the leader, which crashes, and then to the next leader.
                    String answer = point == FailPoint.BEFORE_SERVE_HTTP_LEASE_RENEW
                            ? cluster.ctlUntilDone(asked, "lease", "keep-alive", "--once", lease)
                            : cluster.ctlUntilDone(asked, "lease", "timetolive", lease);
                    shouldHaveDiedAt(cluster.member(leader), point);
                    assertThat(answer).contains(lease).contains("3600");
                    EtcdLog.read(cluster.member(leader).dataDirectory());
                    cluster.start(leader);
                }
            }
            check(cluster);
        }
    }

    /**
     * The member repeatedly crashes while it receives the same snapshot, and then once with a new snapshot at each
     * later fail point.
     */
    @Test
    @Tag("long")
    @Tag("crashes")
    void shouldTakeASnapshotWhereverItDiesOverIt() throws InterruptedException {
        int turn = 0;
        try (ProcessCluster cluster = bootstrap()) {
            for (int round = 0; round < ROUNDS; round++) {
                for (List<FailPoint> points : List.of(
                        List.of(
                                FailPoint.SNAP_DB_RENAME_BEFORE_DIR_SYNC,
                                FailPoint.RAFT_BEFORE_SAVE_SNAP,
                                FailPoint.RAFT_BEFORE_WAL_SAVE_SNAPHOT,
                                FailPoint.RAFT_AFTER_SAVE_SNAP,
                                FailPoint.RAFT_BEFORE_APPLY_SNAP),
                        List.of(FailPoint.RAFT_AFTER_WAL_RELEASE),
                        List.of(FailPoint.RAFT_AFTER_APPLY_SNAP),
                        List.of(FailPoint.APPLY_BEFORE_OPEN_SNAPSHOT),
                        List.of(FailPoint.APPLY_AFTER_OPEN_SNAPSHOT))) {
                    // A leader keeps log entries for a member to which it has just sent a snapshot. Each turn therefore
                    // uses another leader, and the previous one loses this state when it is killed.
                    int leader = turn % 3;
                    int victim = (turn + 2) % 3;
                    turn++;
                    cluster.makeLeader(leader);
                    ServerProcess member = cluster.member(victim);
                    member.kill();
                    write(cluster, leader, round + "/" + points.get(0).etcdName(), MISSED);
                    for (FailPoint point : points) {
                        member.startWith(point.etcdName() + "=panic");
                        // The member may be ready before the snapshot arrives.
                        member.tryStart(LIMIT);
                        shouldHaveDiedAt(member, point);
                        EtcdLog.read(member.dataDirectory());
                    }
                    member.startWith("");
                    cluster.start(victim);
                }
            }
            check(cluster);
        }
    }

    @Test
    void shouldRefuseASnapshotWhoseDirectoryCannotBeSynced() throws InterruptedException {
        String point = FailPoint.SNAP_DB_DIR_SYNC_ERROR.etcdName();
        try (ProcessCluster cluster = bootstrap()) {
            cluster.makeLeader(0);
            cluster.member(2).kill();
            write(cluster, 0, point, MISSED);
            cluster.ctlUntilDone(0, "put", "key", "missed");
            cluster.member(2).startWith(point + "=2*return(\"planted failure\")");
            cluster.start(2);
            await("the missed write at m2")
                    .atMost(LIMIT)
                    .until(() -> ownValue(cluster).equals("missed"));
            assertThat(cluster.member(2).log().lines().filter(line -> line.contains("planted failure")))
                    .as("refused snapshots")
                    .hasSize(2);
            cluster.awaitEqualStores();
        }
    }

    @Test
    @Tag("long")
    @Tag("faults")
    void shouldHearNothingWhileItDropsWhatComes() {
        try (ProcessCluster cluster = bootstrap()) {
            cluster.makeLeader(0);
            cluster.ctlUntilDone(0, "put", "key", "before");
            await("the write at m2").atMost(LIMIT).until(() -> ownValue(cluster).equals("before"));
            FailPointControl.set(cluster.member(2), FailPoint.RAFT_DROP_HEARTBEAT.etcdName(), "return");
            await("m2 to miss its leader")
                    .atMost(LIMIT)
                    .until(() -> cluster.member(2).logTail().contains("pre-candidate"));
            cluster.ctlUntilDone(1, "put", "key", "meanwhile");
            assertThat(ownValue(cluster)).isEqualTo("before");
            FailPointControl.switchOff(cluster.member(2), FailPoint.RAFT_DROP_HEARTBEAT.etcdName());
            await("the missed write at m2")
                    .atMost(LIMIT)
                    .until(() -> ownValue(cluster).equals("meanwhile"));
            cluster.awaitEqualStores();
        }
    }

    /** The value in the third member's own store, whether or not it is connected. */
    private static String ownValue(ProcessCluster cluster) {
        return cluster.ctl(2, "get", "--consistency=s", "--print-value-only", "key")
                .out()
                .strip();
    }

    private String replay() {
        return "seed " + seed + " (-Dtest=GroupFailPointsTest " + Seed.replay(seed) + ")";
    }
}
