package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the log has etcd's exact sentences about membership, for which Helm charts and operators wait. Method: etcd and
 * Cairn go through the same changes and refusals, and must log the same sentences.
 */
@Timeout(240)
class MembershipLinesTest {
    private static final String REMOVED = "the member has been permanently removed from the cluster";
    private static final String DELETE_DATA = "data-dir used by this member must be removed";

    @TempDir
    Path directory;

    @Test
    @MostlyWaits
    void shouldBeLoggedByEtcd() {
        changeMembership(Programs.real("etcd"));
    }

    @Test
    @MostlyWaits
    void shouldBeLoggedByCairn() {
        changeMembership(Programs.ours());
    }

    private void changeMembership(Path program) {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, program, program, program)) {
            refusePromotion(cluster, cluster.member(cluster.prepare(program)).peerUrl());
            refuseChangesWithoutAMember(cluster, cluster.member(3).peerUrl());
            removeLeader(cluster);
        }
    }

    private static void refusePromotion(ProcessCluster cluster, String peerUrl) {
        cluster.changeUntilDone("member", "add", "m3", "--learner", "--peer-urls=" + peerUrl);
        String learner = cluster.ctlUntilDone(0, "member", "list")
                .lines()
                .filter(line -> line.contains(peerUrl))
                .findFirst()
                .orElseThrow()
                .split(",")[0];
        assertThat(cluster.ctl(cluster.awaitLeader(), "member", "promote", learner)
                        .exit())
                .isNotZero();
        cluster.changeUntilDone("member", "remove", learner);
        awaitMessages(
                cluster,
                "added member",
                "added remote peer",
                "rejecting promote learner: learner is not ready",
                "removed member",
                "removed remote peer");
    }

    private static void refuseChangesWithoutAMember(ProcessCluster cluster, String peerUrl) {
        int leader = cluster.awaitLeader();
        int lost = (leader + 1) % 3;
        String healthy = cluster.id((leader + 2) % 3);
        int before = cluster.member(leader).log().length();
        cluster.member(lost).kill();
        await().atMost(LIMIT).until(() -> cluster.member(leader).log().indexOf("peer became inactive", before) >= 0);

        assertThat(cluster.ctl(leader, "member", "add", "m3", "--peer-urls=" + peerUrl)
                        .exit())
                .isNotZero();
        assertThat(cluster.ctl(leader, "member", "remove", healthy).exit()).isNotZero();
        awaitMessages(
                cluster,
                "rejecting member add request; local member has not been connected to majority peers, "
                        + "reconfigure breaks active quorum",
                "rejecting member remove request; local member has not been connected to all peers, "
                        + "reconfigure breaks active quorum");
        cluster.member(lost).start();
    }

    private static void removeLeader(ProcessCluster cluster) {
        int leader = cluster.awaitLeader();
        String id = cluster.id(leader);
        ServerProcess removed = cluster.member(leader);
        await().atMost(LIMIT).until(() -> {
            cluster.ctl((leader + 1) % 3, "member", "remove", id);
            return removed.log().contains(REMOVED);
        });
        assertThat(removed.awaitEnd(LIMIT)).isNotNull();
        assertThat(removed.log()).contains(DELETE_DATA);

        int before = removed.log().length();
        assertThat(removed.tryStart(LIMIT)).isNotNull();
        assertThat(removed.log().substring(before)).contains(REMOVED, DELETE_DATA);
    }

    private static void awaitMessages(ProcessCluster cluster, String... messages) {
        for (String message : messages) {
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(logs(cluster)).contains("\"msg\":\"" + message + "\""));
        }
    }

    private static String logs(ProcessCluster cluster) {
        return IntStream.range(0, 3).mapToObj(i -> cluster.member(i).log()).collect(Collectors.joining());
    }
}
