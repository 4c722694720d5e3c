package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.kit.ProcessCluster.poll;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: in a mixed cluster, a member whose data differs from that of its peers is detected, whichever implementation
 * leads, and all members reject writes until an operator intervenes. Method: one value in the database of a stopped
 * etcd is changed in such a way that the file remains valid. Our own store would detect such a change when it reads the
 * record.
 */
@Timeout(180)
class CorruptionAlarmTest {
    private static final int DAMAGED = 2;

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldFindTheDamagedMember(boolean oursLeads) throws Exception {
        List<String> checks = List.of("--corrupt-check-time=1s");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, checks, ours(), real(), real())) {
            cluster.client(0).putMany("before-", 50);
            cluster.awaitEqualStores();
            String id = cluster.id(DAMAGED);
            cluster.member(DAMAGED).terminate(LIMIT);
            Path database = cluster.member(DAMAGED).dataDirectory().resolve("member/snap/db");
            Command.run(List.of(Programs.real("bolt").toString(), "damage", database.toString()), LIMIT)
                    .success();
            cluster.makeLeader(oursLeads ? 0 : 1);
            cluster.start(DAMAGED);

            poll("the alarm")
                    .pollInterval(Duration.ofMillis(200))
                    .until(() -> cluster.ctl(0, "alarm", "list").out().contains("memberID"));
            assertThat(Long.toHexString(Long.parseUnsignedLong(
                            cluster.ctlUntilDone(0, "alarm", "list").replaceAll("(?s)memberID:(\\d+).*", "$1"))))
                    .isEqualTo(id);
            for (int member = 0; member < 3; member++) {
                assertThat(cluster.ctlUntilDone(member, "alarm", "list"))
                        .as("alarms at m%d", member)
                        .contains("alarm:CORRUPT")
                        .doesNotContain("NOSPACE");
                assertThat(cluster.ctl(member, "put", "k", "v").err())
                        .as("put at m%d", member)
                        .contains("etcdserver: corrupt cluster");
            }
        }
    }
}
