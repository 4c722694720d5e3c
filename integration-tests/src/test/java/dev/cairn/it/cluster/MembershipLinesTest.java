package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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
        try (Group group = Group.bootstrap(directory, program, program, program)) {
            refusePromotion(group, group.member(group.prepare(program)).peerUrl());
            refuseChangesWithoutAMember(group, group.member(3).peerUrl());
            removeLeader(group);
        }
    }

    private static void refusePromotion(Group group, String peerUrl) {
        group.changeUntilDone("member", "add", "m3", "--learner", "--peer-urls=" + peerUrl);
        String learner = group.ctlUntilDone(0, "member", "list")
                .lines()
                .filter(line -> line.contains(peerUrl))
                .findFirst()
                .orElseThrow()
                .split(",")[0];
        assertThat(group.ctl(group.awaitLeader(), "member", "promote", learner).exit())
                .isNotZero();
        group.changeUntilDone("member", "remove", learner);
        awaitMessages(
                group,
                "added member",
                "added remote peer",
                "rejecting promote learner: learner is not ready",
                "removed member",
                "removed remote peer");
    }

    private static void refuseChangesWithoutAMember(Group group, String peerUrl) {
        int leader = group.awaitLeader();
        int lost = (leader + 1) % 3;
        String healthy = group.id((leader + 2) % 3);
        int before = group.member(leader).log().length();
        group.member(lost).kill();
        await().atMost(Group.LIMIT)
                .until(() -> group.member(leader).log().indexOf("peer became inactive", before) >= 0);

        assertThat(group.ctl(leader, "member", "add", "m3", "--peer-urls=" + peerUrl)
                        .exit())
                .isNotZero();
        assertThat(group.ctl(leader, "member", "remove", healthy).exit()).isNotZero();
        awaitMessages(
                group,
                "rejecting member add request; local member has not been connected to majority peers, "
                        + "reconfigure breaks active quorum",
                "rejecting member remove request; local member has not been connected to all peers, "
                        + "reconfigure breaks active quorum");
        group.member(lost).start();
    }

    private static void removeLeader(Group group) {
        int leader = group.awaitLeader();
        String id = group.id(leader);
        ServerProcess removed = group.member(leader);
        await().atMost(Group.LIMIT).until(() -> {
            group.ctl((leader + 1) % 3, "member", "remove", id);
            return removed.log().contains(REMOVED);
        });
        assertThat(removed.awaitEnd(Group.LIMIT)).isNotNull();
        assertThat(removed.log()).contains(DELETE_DATA);

        int before = removed.log().length();
        assertThat(removed.tryStart(Group.LIMIT)).isNotNull();
        assertThat(removed.log().substring(before)).contains(REMOVED, DELETE_DATA);
    }

    private static void awaitMessages(Group group, String... messages) {
        for (String message : messages) {
            await().atMost(Group.LIMIT)
                    .untilAsserted(() -> assertThat(logs(group)).contains("\"msg\":\"" + message + "\""));
        }
    }

    private static String logs(Group group) {
        return IntStream.range(0, 3).mapToObj(i -> group.member(i).log()).collect(Collectors.joining());
    }
}
