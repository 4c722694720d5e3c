package dev.cairn.backup.schedule;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: after an election, the archive pauses only until a majority knows the timeline, and a restore says so. */
@Timeout(120)
class TakeOverTest {
    @TempDir
    Path top;

    private TestCluster cluster;

    @BeforeEach
    void open() throws IOException {
        cluster = new TestCluster(top);
        cluster.start(1, "all");
        cluster.start(2, "all");
        cluster.write(ofMinutes(1));
    }

    @Test
    void shouldBeginOnceAVoterThatCannotBeCalledHasConfirmedTheTimeline() throws IOException {
        cluster.unreachable.add(1L);
        cluster.elect(2);
        cluster.fixture.put("key", 0);
        passSeconds(8);
        assertThat(cluster.writers()).containsExactly(2L);
        assertThat(cluster.member(1).timelines().last()).isEqualTo(cluster.timeline());
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @Test
    void shouldWaitForAMajorityOnlyUpToTheLimit() {
        cluster.elect(2);
        cluster.kill(1);
        passSeconds(29);
        assertThat(cluster.writers()).isEmpty();
        passSeconds(8);
        assertThat(cluster.writers()).containsExactly(2L);
    }

    @Test
    void shouldNameTheRevisionsThatTheNextWriterArchivedAfterTheTime() throws IOException {
        cluster.elect(2);
        cluster.fixture.put("key", 0);
        cluster.fixture.pass(ofSeconds(1));
        Target target = new Target.AtTime(cluster.fixture.now());
        // The previous writer adds its last record after the time, and the next writer begins even later.
        passSeconds(3);

        PointInTime point = cluster.open(cluster.source())
                .find(target, OptionalLong.empty(), false)
                .point();
        assertThat(point.revision()).isEqualTo(cluster.revision() - 1);
        assertThat(point.notes())
                .singleElement()
                .asString()
                .contains("Revision " + cluster.revision() + " is the first that is not restored");
    }

    @Test
    void shouldRefuseATimeWhileNoWriterHadTakenOver() {
        cluster.unreachable.add(1L);
        cluster.elect(2);
        cluster.fixture.put("key", 0);
        passSeconds(4);
        assertThat(cluster.writers()).isEmpty();
        Target target = new Target.AtTime(cluster.fixture.now());
        passSeconds(4);

        assertThatThrownBy(() -> cluster.restore(target))
                .isInstanceOf(ArchiveException.class)
                .hasMessageContainingAll("paused", "--to-revision=" + (cluster.revision() - 1) + " ");
    }

    private void passSeconds(int seconds) {
        for (int i = 0; i < seconds; i++) {
            cluster.tick(ofSeconds(1));
        }
    }
}
