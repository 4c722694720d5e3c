package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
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

    /** Adds a replica through the first member and starts it; returns its number. */
    static int addReplica(Group group, String... flags) {
        int replica = group.prepare(Group.ours());
        ServerProcess process = group.member(replica);
        group.changeUntilDone("member", "add", "m" + replica, "--learner", "--peer-urls=" + process.peerUrl());
        process.withFlags(group.flags(replica, "existing", flags));
        group.start(replica);
        return replica;
    }

    @Test
    @MostlyWaits
    void shouldServeBesideEtcd() {
        try (Group group = Group.bootstrap(directory, Group.real(), Group.real(), Group.real())) {
            int replica = addReplica(group, "--replica");
            assertServes(group, replica);

            // The step back: the cluster is as it was.
            String id = group.ctlUntilDone(0, "--user=root:secret", "member", "list")
                    .lines()
                    .filter(line -> line.contains(", m3, ") && line.endsWith("true"))
                    .findFirst()
                    .orElseThrow()
                    .split(",")[0];
            group.changeUntilDone("--user=root:secret", "member", "remove", id);
            group.ctlUntilDone(0, "--user=root:secret", "put", "after", "v");
        }
    }

    @Test
    @MostlyWaits
    void shouldServeBesideCairn() {
        try (Group group = Group.bootstrap(directory, Group.ours())) {
            assertServes(group, addReplica(group, "--replica"));
        }
    }

    @Test
    @MostlyWaits
    void shouldNotBeReadyWithoutTheLeaderAndVoteOnlyWhenPromoted() {
        try (Group group = Group.bootstrap(directory, Group.ours())) {
            int number = addReplica(group, "--replica", "--replica-max-lag=2s");
            ServerProcess replica = group.member(number);
            awaitPage(replica, "/readyz?verbose", "200 ", "[+]non_learner ok", "[+]replica_lag ok");
            assertThat(replica.page("/metrics")).contains("\ncairn_replica 1\n", "\ncairn_replica_lag_seconds ");
            long revision = group.client(0).put("k", "old", 0);
            // The watches of etcdctl require a leader, like those of Kubernetes.
            Command watch = Command.start(Command.etcdctl(replica, "watch", "k", "--rev=" + revision));
            watch.awaitLines(3, Group.LIMIT);

            // Connections stay open, as when a network drops all packets.
            group.signal(0, "STOP");
            awaitPage(replica, "/readyz/replica_lag", "503 [-]replica_lag failed: up to ");
            awaitPage(replica, "/health", "503 ", "RAFT NO LEADER");
            assertThat(watch.await(Group.LIMIT).err()).contains("no leader");
            assertThat(replica.page("/livez")).startsWith("200 ");
            assertThat(group.ctl(number, "get", "k", "--consistency=s").success())
                    .contains("old");
            assertThat(group.ctl(number, "get", "k", "--command-timeout=1s").exit())
                    .isNotZero();

            group.signal(0, "CONT");
            awaitPage(replica, "/readyz", "200 ");
            assertThat(replica.log()).contains("replica lags behind the leader");
            assertThat(group.client(number).status().getIsLearner()).isTrue();

            group.changeUntilDone("member", "promote", group.id(number));
            replica.await("a warning", Group.LIMIT, () -> replica.logTail().contains("has --replica but is a voter"));
            assertThat(replica.page("/metrics")).contains("\ncairn_replica 0\n");
            // Its cluster now needs it, so the flag must not keep it from starting.
            replica.kill();
            replica.start();
            group.makeLeader(number);
            awaitPage(replica, "/readyz", "200 ");
        }
    }

    @Test
    @MostlyWaits
    void shouldStopAndLeaveEtcdAloneIfItsQuotaIsTooSmall() throws IOException {
        try (Group group = Group.bootstrap(directory, Group.real())) {
            Path password = Files.writeString(directory.resolve("password"), "secret");
            int number = addReplica(
                    group, "--replica", "--quota-backend-bytes=1000000", "--initial-root-password-file=" + password);
            assertThat(group.ctl(0, "auth", "status").out()).contains("Status: false");
            assertThat(group.member(number).log()).contains("a replica does not create root");

            for (int i = 0; i < 4; i++) {
                group.client(0).put("large" + i, ByteString.copyFrom(new byte[500_000]));
            }
            assertStopsAlone(group, number, "give it their --quota-backend-bytes");
        }
    }

    /** The replica gets its wrong data by taking over the damaged directory of an etcd learner. */
    @Test
    @MostlyWaits
    void shouldStopAndLeaveEtcdAloneIfItsDataDiffers() throws Exception {
        try (Group group = Group.bootstrap(directory, List.of("--corrupt-check-time=1s"), Group.real())) {
            int number = addDamagedLearner(group);
            ServerProcess replica = group.member(number);
            replica.withProgram(Group.ours())
                    .withFlags(group.flags(number, "existing", "--replica"))
                    .start();
            ServerProcess voter = group.member(0);
            voter.await("a check", Group.LIMIT, () -> voter.logTail().contains("a replica takes no part"));
            replica.terminate(Group.LIMIT);

            replica.withFlags(group.flags(number, "existing", "--replica", "--corrupt-check-time=1s"))
                    .tryStart(Group.LIMIT);
            assertStopsAlone(group, number, "its keys differ from those of the voters");
        }
    }

    @Test
    @MostlyWaits
    void shouldRaiseNoAlarmForTheDataOfALearnerUntilItVotes() throws Exception {
        try (Group group = Group.bootstrap(directory, List.of("--corrupt-check-time=1s"), Group.ours())) {
            int number = addDamagedLearner(group);
            group.start(number);
            ServerProcess leader = group.member(0);
            long before = finishedChecks(leader);
            leader.await("a whole check", Group.LIMIT, () -> finishedChecks(leader) >= before + 2);
            assertThat(group.client(0).alarms()).isEmpty();

            group.changeUntilDone("member", "promote", group.id(number));
            leader.await("the alarm", Group.LIMIT, () -> leader.logTail().contains("alarm raised"));
        }
    }

    private static long finishedChecks(ServerProcess leader) {
        return leader.log()
                .lines()
                .filter(line -> line.contains("finished peer corruption check"))
                .count();
    }

    /** Adds an etcd learner, stops it and changes a value in its database; returns its number. */
    private static int addDamagedLearner(Group group) throws Exception {
        group.client(0).putMany("before-", 50);
        int number = group.prepare(Group.real());
        ServerProcess learner = group.member(number);
        group.changeUntilDone("member", "add", "m" + number, "--learner", "--peer-urls=" + learner.peerUrl());
        learner.withFlags(group.flags(number, "existing")).start();
        long revision = group.client(0).revision();
        // etcd serves before it has caught up.
        learner.await("the keys", Group.LIMIT, () -> group.client(number).revision() >= revision);
        learner.terminate(Group.LIMIT);
        Path database = learner.dataDirectory().resolve("member/snap/db");
        Command.run(List.of(Programs.real("bolt").toString(), "damage", database.toString()), Group.LIMIT)
                .success();
        return number;
    }

    private static void assertStopsAlone(Group group, int number, String reason) {
        assertThat(group.member(number).awaitEnd(Group.LIMIT)).isOne();
        assertThat(group.member(number).log()).contains(reason);
        assertThat(group.client(0).alarms()).isEmpty();
        group.ctl(0, "put", "after", "v").success();
    }

    /** Ends with authentication enabled. */
    private static void assertServes(Group group, int number) {
        ServerProcess replica = group.member(number);
        Client voter = group.client(0);
        Client client = group.client(number);
        assertThat(client.status().getIsLearner()).isTrue();
        for (int i = 0; i < 100; i++) {
            voter.put("k", "voter" + i, 0);
            assertThat(client.values("k", "")).containsExactly("voter" + i);
            client.put("k", "replica" + i, 0);
            assertThat(voter.values("k", "")).containsExactly("replica" + i);
        }

        long lease = client.grant(600);
        long revision = client.put("leased", "v", lease);
        Command watch = Command.start(Command.etcdctl(replica, "watch", "leased", "--rev=" + revision));
        assertThat(client.keepAlive(lease)).isEqualTo(600);
        assertThat(client.timeToLive(lease).getKeysCount()).isOne();
        client.revoke(lease);
        assertThat(watch.awaitLines(5, Group.LIMIT)).startsWith("PUT\nleased\nv\nDELETE\nleased\n");
        watch.kill();

        Command holder = Command.start(Command.etcdctl(group.member(0), "lock", "mutex"));
        holder.awaitLines(1, Group.LIMIT);
        Command waiter = Command.start(Command.etcdctl(replica, "lock", "mutex", "echo", "locked"));
        replica.await(
                "a waiter", Group.LIMIT, () -> client.values("mutex/", "mutex0").size() == 2);
        holder.stop(Group.LIMIT);
        assertThat(waiter.await(Group.LIMIT).success()).contains("locked");
        group.awaitEqualStores();
        awaitPage(replica, "/readyz", "200 ");

        for (String command : List.of(
                "user add root:secret",
                "user grant-role root root",
                "user add ada:word",
                "role add team",
                "role grant-permission team readwrite --prefix team/",
                "user grant-role ada team",
                "auth enable")) {
            group.ctl(number, command.split(" ")).success();
        }
        group.ctl(number, "--user=ada:word", "put", "team/a", "hers").success();
        assertThat(group.ctl(0, "--user=ada:word", "get", "team/a").success()).contains("hers");
        assertThat(group.ctl(number, "--user=ada:word", "get", "k").err()).contains("permission denied");
        assertThat(group.ctl(number, "get", "team/a").err()).contains("user name is empty");
    }

    private static void awaitPage(ServerProcess server, String path, String... parts) {
        server.await(path + " with " + List.of(parts), Group.LIMIT, () -> {
            String page = server.page(path);
            return List.of(parts).stream().allMatch(page::contains);
        });
    }
}
