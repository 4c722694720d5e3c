package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.kit.ProcessCluster.poll;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.PeerTlsMode;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.proto.etcdserverpb.AlarmType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: our members and those of etcd form one cluster, in every combination and with every leader. Method: for each
 * combination, one cluster runs through all steps with each member as the leader in turn. The digests of all members
 * are compared after every step, and continuously by the members themselves.
 */
@Timeout(600)
class MixedGroupTest {
    /** C is a Cairn member, G a real etcd, written in Go. */
    enum Mix {
        CCG(PeerTlsMode.NONE),
        CGC(PeerTlsMode.AUTO),
        GCC(PeerTlsMode.NONE),
        CGG(PeerTlsMode.FILES),
        GCG(PeerTlsMode.AUTO),
        GGC(PeerTlsMode.FILES);

        private final PeerTlsMode peerTls;

        Mix(PeerTlsMode peerTls) {
            this.peerTls = peerTls;
        }

        private boolean isOurs(int member) {
            return name().charAt(member) == 'C';
        }

        private Path server(int member) {
            return isOurs(member) ? ours() : real();
        }

        /** The joining member uses the implementation that is in the minority. */
        private Path joiner() {
            return name().replace("C", "").length() == 2 ? ours() : real();
        }

        /** The member that leads while the fourth one joins; it uses the other implementation. */
        private int host() {
            return IntStream.range(0, 3)
                    .filter(member -> !server(member).equals(joiner()))
                    .findFirst()
                    .orElseThrow();
        }
    }

    /**
     * More entries than the log keeps for a disconnected member: our server removes entries from memory in units of
     * thousands.
     */
    private static final int MISSED = 1300;

    private static final ByteString BIG = ByteString.copyFrom(new byte[1 << 20]);
    private static final int QUOTA_IN_BIGS = 12;

    private static final List<String> FLAGS = List.of(
            "--snapshot-count=100",
            "--snapshot-catchup-entries=20",
            "--quota-backend-bytes=" + QUOTA_IN_BIGS * BIG.size(),
            "--bcrypt-cost=4",
            "--corrupt-check-time=1s",
            "--compact-hash-check-time=1s",
            "--feature-gates=CompactHashCheck=true,InitialCorruptCheck=true");

    private static final String ALLOWED = "a1";

    @TempDir
    Path directory;

    /** In this mix, snapshots go from Cairn to etcd, from etcd to Cairn, and between two Cairn members. */
    @Test
    void shouldWorkUnderEachLeader() throws Exception {
        runAllSteps(Mix.CGC);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "CGC")
    @Tag("long")
    @Tag("mixes")
    void shouldWorkUnderEachLeaderInAllOtherMixes(Mix mix) throws Exception {
        runAllSteps(mix);
    }

    private void runAllSteps(Mix mix) throws Exception {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, FLAGS, mix.peerTls, mix.server(0), mix.server(1), mix.server(2))) {
            addUsers(cluster);
            for (int leader = 0; leader < 3; leader++) {
                cluster.makeLeader(leader);
                checkWritesAndReads(cluster, leader);
                checkLeases(cluster, leader);
                long brief = grantBrief(cluster, leader);
                checkAuth(cluster, leader);
                checkCompaction(cluster, leader);
                checkCatchUpBySnapshot(cluster, leader);
                checkExpiry(cluster, brief);
                if (leader == mix.host()) {
                    checkMembershipChange(cluster, mix.joiner());
                }
            }
            checkBackendQuota(cluster, mix);
            checkRestartOfAll(cluster);
        }
    }

    private static void checkWritesAndReads(ProcessCluster cluster, int leader) {
        for (int i = 0; i < 3; i++) {
            String key = "l" + leader + "m" + i;
            cluster.client(i).put(key, key);
            for (int reader = 0; reader < 3; reader++) {
                assertThat(cluster.client(reader).values(key, "")).containsExactly(key);
            }
        }
        cluster.awaitEqualStores();
        for (int i = 0; i < 3; i++) {
            StubClient client = cluster.client(i);
            assertThat(client.status().getVersion()).isEqualTo("3.7.5");
            // The cluster determines the storage version of all members; a real etcd checks it every five seconds.
            await("the storage version of m" + i)
                    .atMost(LIMIT)
                    .until(() -> client.status().getStorageVersion().equals("3.7.0"));
        }
    }

    private static void checkLeases(ProcessCluster cluster, int leader) {
        for (int i = 0; i < 3; i++) {
            String key = "leased-" + leader + i;
            long lease = cluster.client(i).grant(600);
            cluster.client((i + 1) % 3).put(key, "v", lease);
            assertThat(cluster.client((i + 1) % 3).keepAlive(lease)).isEqualTo(600);
            assertThat(cluster.client((i + 2) % 3).timeToLive(lease).getKeysList())
                    .containsExactly(ByteString.copyFromUtf8(key));
            if (i != leader) {
                cluster.client((i + 2) % 3).revoke(lease);
                assertThat(cluster.client(i).values(key, "")).isEmpty();
            }
        }
        cluster.awaitEqualStores();
    }

    /** Grants a short lease with a key that is never renewed. */
    private static long grantBrief(ProcessCluster cluster, int leader) {
        return cluster.putOnBriefLease((leader + 1) % 3, (leader + 2) % 3, "brief");
    }

    private static void checkExpiry(ProcessCluster cluster, long lease) {
        for (int i = 0; i < 3; i++) {
            int asked = i;
            poll("the end of the lease")
                    .until(() -> cluster.client(asked).values("brief", "").isEmpty());
            assertThat(cluster.client(i).timeToLive(lease).getTTL()).isEqualTo(-1);
        }
        cluster.awaitEqualStores();
    }

    private static void addUsers(ProcessCluster cluster) {
        cluster.ctlUntilDone(0, "user", "add", "root:secret");
        cluster.ctlUntilDone(1, "user", "grant-role", "root", "root");
        cluster.ctlUntilDone(2, "role", "add", "some");
        cluster.ctlUntilDone(0, "role", "grant-permission", "some", "readwrite", "a", "b");
        cluster.ctlUntilDone(1, "user", "add", "somebody:secret");
        cluster.ctlUntilDone(2, "user", "grant-role", "somebody", "some");
    }

    private static void checkAuth(ProcessCluster cluster, int leader) {
        cluster.ctlUntilDone((leader + 1) % 3, "auth", "enable");
        for (int i = 0; i < 3; i++) {
            cluster.ctlUntilDone(i, "--user=somebody:secret", "put", ALLOWED, "by m" + i);
            assertThat(cluster.ctl(i, "--user=somebody:secret", "put", "b1", "v")
                            .err())
                    .contains("etcdserver: permission denied");
        }
        assertThat(cluster.ctl(leader, "put", ALLOWED, "v").err()).contains("etcdserver: user name is empty");
        int other = (leader + 2) % 3;
        assertThat(cluster.ctl(other, "--user=somebody:wrong", "get", ALLOWED).err())
                .contains("authentication failed, invalid user ID or password");
        assertThat(cluster.ctl(other, "--user=somebody:secret", "user", "list").err())
                .contains("etcdserver: permission denied");
        cluster.ctlUntilDone(other, "--user=root:secret", "auth", "disable");
        for (int i = 0; i < 3; i++) {
            // Retries until the member has learned that authentication is disabled.
            assertThat(cluster.values(i, ALLOWED)).containsExactly("by m2");
        }
        cluster.awaitEqualStores();
    }

    /**
     * After the compaction, the leader compares the digests that all members have stored for it, and those of the whole
     * stores.
     */
    private static void checkCompaction(ProcessCluster cluster, int leader) {
        String log = cluster.member(leader).log();
        int stores = count(log, "finished peer corruption check");
        int compactions = count(log, "successfully checked hash on whole cluster");
        cluster.client((leader + 1) % 3).compact(cluster.client(leader).revision());
        cluster.awaitEqualStores();
        await("checks by m" + leader).atMost(LIMIT).until(() -> {
            String now = cluster.member(leader).log();
            return count(now, "finished peer corruption check") > stores
                    && count(now, "successfully checked hash on whole cluster") > compactions;
        });
        assertNoAlarm(cluster);
    }

    private static int count(String text, String part) {
        int count = 0;
        for (int at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + 1)) {
            count++;
        }
        return count;
    }

    private static void assertNoAlarm(ProcessCluster cluster) {
        for (int i = 0; i < 3; i++) {
            assertThat(cluster.client(i).alarms()).isEmpty();
        }
    }

    /** The next member is killed, misses more entries than the log keeps, and receives a snapshot. */
    private static void checkCatchUpBySnapshot(ProcessCluster cluster, int leader) throws Exception {
        int away = (leader + 1) % 3;
        cluster.member(away).kill();
        cluster.client((leader + 2) % 3).put("without-" + away, "v");
        long lease = cluster.client(leader).grant(1000);
        cluster.client(leader).putMany("missed-" + leader + "-", MISSED);
        cluster.client(leader).compact(cluster.client(leader).revision() - MISSED / 2);
        cluster.start(away);
        assertThat(cluster.member(away).logTail()).contains("receiving database snapshot");
        cluster.awaitEqualStores();
        assertThat(cluster.client(away).values("without-" + away, "")).containsExactly("v");
        assertThat(cluster.client(away).timeToLive(lease).getTTL()).isBetween(900L, 1000L);
        for (String table : List.of("user list", "member list")) {
            assertSameList(cluster, away, leader, table);
        }
        // Retried, since the short lease may expire between the two calls.
        await("leases at m" + away)
                .atMost(LIMIT)
                .untilAsserted(() -> assertSameList(cluster, away, leader, "lease list"));
        cluster.client(away).put("back-" + away, "v");
        assertThat(cluster.client(leader).values("back-" + away, "")).containsExactly("v");
        cluster.awaitEqualStores();
        assertNoAlarm(cluster);
    }

    private static void assertSameList(ProcessCluster cluster, int one, int other, String table) {
        assertThat(cluster.ctlUntilDone(one, table.split(" ")).lines())
                .containsExactlyInAnyOrderElementsOf(
                        cluster.ctlUntilDone(other, table.split(" ")).lines().toList());
    }

    /** A fourth member joins as a learner, is promoted, leads and is removed. */
    private static void checkMembershipChange(ProcessCluster cluster, Path server) {
        int joiner = cluster.addLearner(server, FLAGS.toArray(String[]::new));
        assertThatThrownBy(() -> cluster.client(joiner).values("l0m0", ""))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageContaining("rpc not supported for learner");
        String id = Long.toHexString(cluster.client(joiner).status().getHeader().getMemberId());
        cluster.ctlUntilDone(1, "member", "promote", id);
        cluster.makeLeader(joiner);
        for (int i = 0; i < 4; i++) {
            cluster.client(i).put("four-" + i, "v");
        }
        assertThat(cluster.client(joiner).values("four-0", "four-9")).hasSize(4);
        cluster.awaitEqualStores();
        cluster.changeUntilDone("member", "remove", id);
        assertThat(cluster.member(joiner).awaitEnd(LIMIT)).isZero();
        cluster.client(2).put("three", "again");
        assertThat(cluster.client(1).values("three", "")).containsExactly("again");
        assertThat(cluster.ctlUntilDone(2, "member", "list").lines()).hasSize(3);
        cluster.awaitEqualStores();
    }

    private static void checkBackendQuota(ProcessCluster cluster, Mix mix) {
        // etcd's size lags until its next commit, so only a Cairn member is sure to refuse a write beyond the quota.
        int writesMax = QUOTA_IN_BIGS;
        while (!mix.isOurs(writesMax % 3)) {
            writesMax++;
        }
        assertThat(fill(cluster, writesMax + 1)).isBetween(1, writesMax);
        for (int i = 0; i < 3; i++) {
            int asked = i;
            poll("the alarm at m" + i)
                    .until(() -> cluster.client(asked).alarms().contains(AlarmType.NOSPACE));
            assertThatThrownBy(() -> cluster.client(asked).put("small", "v"))
                    .hasMessageContaining("etcdserver: mvcc: database space exceeded");
        }
        cluster.client(1).delete("big", "bih");
        cluster.client(2).compact(cluster.client(2).revision());
        // Only the member that received the compaction request has waited for it. On the other members, a
        // defragmentation frees no space until the compaction has finished, so it is repeated.
        poll("room").until(() -> makeRoom(cluster));
        assertNoAlarm(cluster);
        cluster.awaitEqualStores();
    }

    /** Frees space like an operator would; returns whether all members accept writes afterwards. */
    private static boolean makeRoom(ProcessCluster cluster) {
        for (int i = 0; i < 3; i++) {
            cluster.ctlUntilDone(i, "defrag");
        }
        cluster.ctlUntilDone(0, "alarm", "disarm");
        try {
            for (int i = 0; i < 3; i++) {
                cluster.client(i).put("small-" + i, "v");
            }
            return true;
        } catch (StatusRuntimeException e) {
            assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
            return false;
        }
    }

    /** Writes through all members until one rejects a write; returns the number of accepted writes. */
    private static int fill(ProcessCluster cluster, int attempts) {
        for (int i = 0; i < attempts; i++) {
            try {
                cluster.client(i % 3).put("big-" + i, BIG);
            } catch (StatusRuntimeException e) {
                assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
                return i;
            }
        }
        return attempts;
    }

    private static void checkRestartOfAll(ProcessCluster cluster) {
        for (int i = 0; i < 3; i++) {
            cluster.member(i).kill();
        }
        cluster.start(0, 1, 2);
        for (int i = 0; i < 3; i++) {
            assertThat(cluster.client(i).values("without-", "without.")).hasSize(3);
            assertThat(cluster.client(i).values("missed-", "missed.")).hasSize(3 * MISSED);
        }
        cluster.awaitEqualStores();
        assertNoAlarm(cluster);
    }
}
