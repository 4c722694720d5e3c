package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a learner with {@code --replica} serves clients like a follower, says when it cannot, and harms no voter. */
@Timeout(600)
class ReplicaTest {
    @TempDir
    Path directory;

    @Test
    @MostlyWaits
    void shouldServeBesideEtcd() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, real(), real(), real())) {
            int replica = cluster.addLearner(ours(), "--replica");
            assertServes(cluster, replica);

            // The step back: the cluster is as it was.
            String id = cluster.ctlUntilDone(0, "--user=root:secret", "member", "list")
                    .lines()
                    .filter(line -> line.contains(", m3, ") && line.endsWith("true"))
                    .findFirst()
                    .orElseThrow()
                    .split(",")[0];
            cluster.changeUntilDone("--user=root:secret", "member", "remove", id);
            cluster.ctlUntilDone(0, "--user=root:secret", "put", "after", "v");
        }
    }

    @Test
    @MostlyWaits
    void shouldServeBesideCairn() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            assertServes(cluster, cluster.addLearner(ours(), "--replica"));
        }
    }

    @Test
    @MostlyWaits
    @OwnProcesses("freezes a member")
    void shouldNotBeReadyWithoutTheLeaderAndVoteOnlyWhenPromoted() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            int number = cluster.addLearner(ours(), "--replica", "--replica-max-lag=2s");
            ServerProcess replica = cluster.member(number);
            awaitPage(replica, "/readyz?verbose", "200 ", "[+]non_learner ok", "[+]replica_lag ok");
            assertThat(replica.page("/metrics")).contains("\ncairn_replica 1\n", "\ncairn_replica_lag_seconds ");
            long revision = cluster.client(0).put("k", "old");
            // The watches of etcdctl require a leader, like those of Kubernetes.
            Command watch = Command.start(Command.etcdctl(replica, "watch", "k", "--rev=" + revision));
            watch.awaitLines(3, LIMIT);

            // Connections stay open, as when a network drops all packets.
            cluster.signal(0, "STOP");
            awaitPage(replica, "/readyz/replica_lag", "503 [-]replica_lag failed: up to ");
            awaitPage(replica, "/health", "503 ", "RAFT NO LEADER");
            assertThat(watch.await(LIMIT).err()).contains("no leader");
            assertThat(replica.page("/livez")).startsWith("200 ");
            assertThat(cluster.ctl(number, "get", "k", "--consistency=s").success())
                    .contains("old");
            assertThat(cluster.ctl(number, "get", "k", "--command-timeout=1s").exit())
                    .isNotZero();

            cluster.signal(0, "CONT");
            awaitPage(replica, "/readyz", "200 ");
            assertThat(replica.log()).contains("replica lags behind the leader");
            assertThat(cluster.client(number).status().getIsLearner()).isTrue();

            cluster.changeUntilDone("member", "promote", cluster.id(number));
            replica.await("a warning", LIMIT, () -> replica.logTail().contains("has --replica but is a voter"));
            assertThat(replica.page("/metrics")).contains("\ncairn_replica 0\n");
            // Its cluster now needs it, so the flag must not keep it from starting.
            replica.kill();
            replica.start();
            cluster.makeLeader(number);
            awaitPage(replica, "/readyz", "200 ");
        }
    }

    @Test
    @MostlyWaits
    void shouldStopAndLeaveEtcdAloneIfItsQuotaIsTooSmall() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, real())) {
            Path password = Files.writeString(directory.resolve("password"), "secret");
            int number = cluster.addLearner(
                    ours(), "--replica", "--quota-backend-bytes=1000000", "--initial-root-password-file=" + password);
            assertThat(cluster.ctl(0, "auth", "status").out()).contains("Status: false");
            assertThat(cluster.member(number).log()).contains("a replica does not create root");

            for (int i = 0; i < 4; i++) {
                cluster.client(0).put("large" + i, ByteString.copyFrom(new byte[500_000]));
            }
            assertStopsAlone(cluster, number, "give it their --quota-backend-bytes");
        }
    }

    /** The replica gets its wrong data by taking over the damaged directory of an etcd learner. */
    @Test
    @MostlyWaits
    void shouldStopAndLeaveEtcdAloneIfItsDataDiffers() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of("--corrupt-check-time=1s"), real())) {
            int number = addDamagedLearner(cluster);
            ServerProcess replica = cluster.member(number);
            replica.withProgram(ours())
                    .withFlags(cluster.flags(number, "existing", "--replica"))
                    .start();
            ServerProcess voter = cluster.member(0);
            voter.await("a check", LIMIT, () -> voter.logTail().contains("a replica takes no part"));
            replica.terminate(LIMIT);

            replica.withFlags(cluster.flags(number, "existing", "--replica", "--corrupt-check-time=1s"))
                    .tryStart(LIMIT);
            assertStopsAlone(cluster, number, "its keys differ from those of the voters");
        }
    }

    @Test
    @MostlyWaits
    void shouldRaiseNoAlarmForTheDataOfALearnerUntilItVotes() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of("--corrupt-check-time=1s"), ours())) {
            int number = addDamagedLearner(cluster);
            cluster.start(number);
            ServerProcess leader = cluster.member(0);
            long before = finishedChecks(leader);
            leader.await("a whole check", LIMIT, () -> finishedChecks(leader) >= before + 2);
            assertThat(cluster.client(0).alarms()).isEmpty();

            cluster.changeUntilDone("member", "promote", cluster.id(number));
            leader.await("the alarm", LIMIT, () -> leader.logTail().contains("alarm raised"));
        }
    }

    private static long finishedChecks(ServerProcess leader) {
        return leader.log()
                .lines()
                .filter(line -> line.contains("finished peer corruption check"))
                .count();
    }

    /** Adds an etcd learner, stops it and changes a value in its database; returns its number. */
    private static int addDamagedLearner(ProcessCluster cluster) throws Exception {
        cluster.client(0).putMany("before-", 50);
        int number = cluster.addLearner(real());
        ServerProcess learner = cluster.member(number);
        long revision = cluster.client(0).revision();
        // etcd serves before it has caught up.
        learner.await("the keys", LIMIT, () -> cluster.client(number).revision() >= revision);
        learner.terminate(LIMIT);
        Path database = learner.dataDirectory().resolve("member/snap/db");
        Command.run(List.of(Programs.real("bolt").toString(), "damage", database.toString()), LIMIT)
                .success();
        return number;
    }

    private static void assertStopsAlone(ProcessCluster cluster, int number, String reason) {
        assertThat(cluster.member(number).awaitEnd(LIMIT)).isOne();
        assertThat(cluster.member(number).log()).contains(reason);
        assertThat(cluster.client(0).alarms()).isEmpty();
        cluster.ctl(0, "put", "after", "v").success();
    }

    /** Ends with authentication enabled. */
    private static void assertServes(ProcessCluster cluster, int number) {
        ServerProcess replica = cluster.member(number);
        StubClient voter = cluster.client(0);
        StubClient client = cluster.client(number);
        assertThat(client.status().getIsLearner()).isTrue();
        for (int i = 0; i < 100; i++) {
            voter.put("k", "voter" + i);
            assertThat(client.values("k", "")).containsExactly("voter" + i);
            client.put("k", "replica" + i);
            assertThat(voter.values("k", "")).containsExactly("replica" + i);
        }

        long lease = client.grant(600);
        long revision = client.put("leased", "v", lease);
        Command watch = Command.start(Command.etcdctl(replica, "watch", "leased", "--rev=" + revision));
        assertThat(client.keepAlive(lease)).isEqualTo(600);
        assertThat(client.timeToLive(lease).getKeysCount()).isOne();
        client.revoke(lease);
        assertThat(watch.awaitLines(5, LIMIT)).startsWith("PUT\nleased\nv\nDELETE\nleased\n");
        watch.kill();

        Command holder = Command.start(Command.etcdctl(cluster.member(0), "lock", "mutex"));
        holder.awaitLines(1, LIMIT);
        Command waiter = Command.start(Command.etcdctl(replica, "lock", "mutex", "echo", "locked"));
        replica.await("a waiter", LIMIT, () -> client.values("mutex/", "mutex0").size() == 2);
        holder.stop(LIMIT);
        assertThat(waiter.await(LIMIT).success()).contains("locked");
        cluster.awaitEqualStores();
        awaitPage(replica, "/readyz", "200 ");

        for (String command : List.of(
                "user add root:secret",
                "user grant-role root root",
                "user add ada:word",
                "role add team",
                "role grant-permission team readwrite --prefix team/",
                "user grant-role ada team",
                "auth enable")) {
            cluster.ctl(number, command.split(" ")).success();
        }
        cluster.ctl(number, "--user=ada:word", "put", "team/a", "hers").success();
        assertThat(cluster.ctl(0, "--user=ada:word", "get", "team/a").success()).contains("hers");
        assertThat(cluster.ctl(number, "--user=ada:word", "get", "k").err()).contains("permission denied");
        assertThat(cluster.ctl(number, "get", "team/a").err()).contains("user name is empty");
    }

    private static void awaitPage(ServerProcess server, String path, String... parts) {
        server.await(path + " with " + List.of(parts), LIMIT, () -> {
            String page = server.page(path);
            return List.of(parts).stream().allMatch(page::contains);
        });
    }
}
