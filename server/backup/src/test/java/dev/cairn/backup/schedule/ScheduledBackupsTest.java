package dev.cairn.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.ListedFiles;
import dev.cairn.backup.writer.FreeSpace;
import dev.cairn.backup.writer.RateLimit;
import dev.cairn.backup.writer.Timeline;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.telemetry.metrics.BackupMetrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.ToDoubleFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: one member takes the backups, on schedule, and problems with a directory neither stop it nor stay hidden.
 * Method: run everything on the test's thread, with a manually set clock.
 */
@Timeout(120)
class ScheduledBackupsTest {
    @TempDir
    Path top;

    private TestCluster cluster;

    @BeforeEach
    void open() throws IOException {
        cluster = new TestCluster(top);
        cluster.interval = Duration.ofHours(1);
    }

    private double total(ToDoubleFunction<BackupMetrics> metric) {
        return cluster.members.values().stream()
                .map(TestCluster.Member::metrics)
                .mapToDouble(metric)
                .sum();
    }

    private double taken() {
        return total(metrics -> metrics.taken.value());
    }

    @Test
    void shouldNeitherSkipNorDuplicateBackupsWhenTheLeaderChanges() throws IOException {
        cluster.interval = Duration.ofMinutes(10);
        for (long id = 1; id <= 3; id++) {
            cluster.start(id, "all");
        }
        cluster.idle(Duration.ofMinutes(5));
        assertThat(taken()).isEqualTo(1);
        for (int i = 0; i < 40; i++) {
            cluster.fixture.write(1);
            cluster.elect(1 + cluster.fixture.random.nextInt(3));
            cluster.idle(Duration.ofMinutes(1));
        }
        // 45 minutes: one backup at the start, and one after each of the four intervals.
        assertThat(taken()).as("seed %d", cluster.fixture.seed).isEqualTo(5);
        assertThat(total(metrics -> metrics.archiveGaps.value() + metrics.forked.value()))
                .isZero();
        List<Full> fulls = ListedFiles.in(cluster.directoryOf(1)).fulls();
        assertThat(fulls).hasSize(3);
        for (long revision = fulls.get(0).revision(); revision <= cluster.revision(); revision++) {
            assertThat(cluster.restore(new Target.AtRevision(revision))).isEqualTo(revision);
        }
    }

    @Test
    void shouldLeaveTheBackupsToALeaderThatTakesThem() throws IOException {
        cluster.start(1, "one");
        cluster.start(2, "two");
        cluster.idle(Duration.ofMinutes(5));
        assertThat(top.resolve("two")).isEmptyDirectory();
        // A leader that does not answer has not lost its flags.
        cluster.kill(1);
        cluster.idle(Duration.ofMinutes(5));
        assertThat(top.resolve("two")).isEmptyDirectory();
    }

    @Test
    void shouldLetOneFollowerStandInWhileEtcdLeads() throws IOException {
        cluster.elect(9);
        cluster.start(3, "all");
        cluster.write(Duration.ofMinutes(1));
        assertThat(cluster.writers()).containsExactly(3L);
        cluster.start(2, "all");
        cluster.write(Duration.ofMinutes(1));
        assertThat(cluster.writers()).containsExactly(2L);
        cluster.elect(8);
        cluster.kill(2);
        cluster.write(Duration.ofMinutes(1));
        assertThat(cluster.writers()).containsExactly(3L);
        cluster.start(2, "all");
        cluster.elect(3);
        cluster.write(Duration.ofMinutes(1));
        assertThat(cluster.writers()).containsExactly(3L);
        assertThat(ListedFiles.in(cluster.directoryOf(3)).fulls()).hasSize(1);
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @Test
    void shouldContinueTheHistoryOnAMemberThatWasReplacedOrDown() throws IOException {
        for (long id = 1; id <= 3; id++) {
            cluster.start(id, "all");
        }
        cluster.write(Duration.ofMinutes(1));
        cluster.kill(3);
        cluster.elect(2);
        cluster.write(Duration.ofMinutes(1));
        cluster.lose(1);
        cluster.start(1, "all");
        cluster.elect(1);
        cluster.write(Duration.ofMinutes(1));
        cluster.start(3, "all");
        cluster.lose(1);
        cluster.elect(3);
        cluster.write(Duration.ofMinutes(1));
        assertThat(cluster.leading().status().getFork()).isEmpty();
        assertThat(ListedFiles.in(cluster.directoryOf(3)).fulls()).hasSize(1);
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @Test
    void shouldBoundTheMarkersOfManyElections() throws IOException {
        cluster.interval = Duration.ofMinutes(1);
        cluster.archive = false;
        cluster.start(1, "all");
        for (int i = 0; i < 300; i++) {
            cluster.elect(1);
            cluster.tick();
        }
        assertThat(ListedFiles.in(cluster.directoryOf(1)).markers()).hasSizeBetween(256, 258);
        assertThat(cluster.leading().status().getFork()).isEmpty();
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @Test
    void shouldFollowItsOwnScheduleInASeparateDirectory() throws IOException {
        cluster.archive = false;
        cluster.start(1, "one");
        cluster.start(2, "two");
        cluster.idle(Duration.ofMinutes(30));
        cluster.elect(2);
        cluster.idle(Duration.ofMinutes(20));
        assertThat(taken()).isEqualTo(2);
        cluster.elect(1);
        cluster.idle(Duration.ofMinutes(9));
        assertThat(taken()).isEqualTo(2);
        cluster.idle(Duration.ofMinutes(2));
        assertThat(taken()).isEqualTo(3);
    }

    @Test
    void shouldContinueWhenTheDirectoryIsWritableAgain() throws IOException {
        cluster.archive = false;
        BackupMetrics metrics = cluster.start(1, "unmounted").metrics();
        cluster.idle(Duration.ofMinutes(3));
        assertThat(metrics.fullFailing.value()).isEqualTo(1);
        // Attempts are repeated once a minute, not once a second.
        assertThat(metrics.fullFailures.value()).isBetween(3L, 4L);
        assertThat(taken()).isZero();

        Files.createDirectory(top.resolve("unmounted"));
        cluster.idle(Duration.ofMinutes(2));
        assertThat(metrics.fullFailing.value()).isZero();
        assertThat(taken()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldRecordTheGapWhenTheStoreCouldNotWait(boolean hangs) throws IOException {
        TestCluster.Member member = cluster.start(1, "all");
        cluster.write(Duration.ofMinutes(1));
        long archived = cluster.revision();
        cluster.hanging = hangs;
        cluster.volumeBytes = hangs ? Long.MAX_VALUE : 0;
        cluster.write(Duration.ofMinutes(1));
        assertThat(member.status().getFailing()).isTrue();
        assertThat(member.metrics().archiveLag.value()).isEqualTo(6);
        cluster.fixture.compact();
        assertThat(cluster.fixture.store.dropReaders(HistoryHolder.BACKUP)).isEqualTo(1);

        cluster.hanging = false;
        cluster.volumeBytes = Long.MAX_VALUE;
        cluster.write(Duration.ofMinutes(2));
        assertThat(member.status().getFailing()).isFalse();
        assertThat(member.status().getGap()).startsWith("revisions " + (archived + 1) + " to ");
        assertThat(member.metrics().archiveGivenUp.value()).isEqualTo(1);
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
        assertThat(cluster.restore(new Target.AtRevision(archived))).isEqualTo(archived);
        assertThatThrownBy(() -> cluster.restore(new Target.AtRevision(archived + 1)))
                .hasMessageContaining("ends at revision " + archived);
    }

    /** The volume has space for the archive of less than one interval, or of a little more. */
    @ParameterizedTest
    @ValueSource(ints = {400_000, 900_000})
    void shouldFreeAFullVolumeOnceItsFilesHaveExpired(int volumeBytes) throws IOException {
        cluster.interval = Duration.ofMinutes(5);
        cluster.volumeBytes = volumeBytes;
        TestCluster.Member member = cluster.start(1, "all");
        for (int i = 0; i < 80; i++) {
            cluster.fixture.putLarge(1, 20_000);
            cluster.fixture.compact();
            cluster.tick();
            if (member.metrics().archiveFailing.value() > 0) {
                cluster.fixture.store.dropReaders(HistoryHolder.BACKUP);
            }
        }
        assertThat(member.status().getFailing()).isTrue();
        assertThat(cluster.restore(new Target.AtRevision(2)))
                .as("not yet expired")
                .isEqualTo(2);
        cluster.fixture.compact();
        cluster.idle(Duration.ofMinutes(20));
        assertThat(member.status().getFailing()).isFalse();
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @Test
    void shouldReportAGapFromBeforeARestart() throws IOException {
        cluster.start(1, "all");
        cluster.write(Duration.ofMinutes(1));
        long archived = cluster.revision();
        cluster.stop();
        cluster.write(Duration.ofMinutes(1));
        cluster.fixture.compact();

        TestCluster.Member member = cluster.start(1, "all");
        cluster.write(Duration.ofMinutes(1));
        assertThat(member.status().getGap()).startsWith("revisions " + (archived + 1) + " to ");
    }

    @Test
    void shouldLeaveSpaceForAMemberOnTheSameDisk() throws IOException {
        long free = top.toFile().getUsableSpace();
        long reserve = Math.min(top.toFile().getTotalSpace() / 4, FreeSpace.LOG_BYTES + (8L << 30));
        assertThat(FreeSpace.reservingFor(List.of(top), () -> 8L << 30).freeBytes(top))
                .isCloseTo(free - reserve, within(reserve / 2));
        assertThat(FreeSpace.reservingFor(List.of(), () -> 8L << 30).freeBytes(top))
                .isCloseTo(free, within(reserve / 2));
    }

    @Test
    void shouldRemoveUnfinishedFiles() throws IOException {
        cluster.archive = false;
        cluster.fixture.write(50);
        BackupMetrics metrics = cluster.start(1, "all").metrics();
        // A directory takes the place of the temporary file, so that the file cannot be written.
        cluster.directoryOf(1).prepare();
        Path part = Files.createDirectory(cluster.directoryOf(1).part(1));
        cluster.tick();
        assertThat(metrics.fullFailures.value()).isEqualTo(1);
        Files.deleteIfExists(part);
        cluster.idle(Duration.ofMinutes(2));
        assertThat(part).doesNotExist();
        assertThat(ListedFiles.in(cluster.directoryOf(1)).fulls()).hasSize(1);
        Full full = ListedFiles.in(cluster.directoryOf(1)).fulls().get(0);
        assertThat(full.revision()).isEqualTo(cluster.revision());
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(full.file())))
                .isEqualTo("rw-------");
    }

    @Test
    void shouldCancelAFullBackup() throws IOException {
        BackupFixture fixture = cluster.fixture;
        fixture.write(200);
        RateLimit slow = new RateLimit(
                1, fixture::nanos, wait -> fixture.pass(Duration.ofNanos(wait)), () -> fixture.nanos() == 0);
        assertThatThrownBy(() -> FullBackup.take(fixture.host(1), fixture.directory, fixture.timeline(), slow))
                .isInstanceOf(CancellationException.class);
        Timeline ended = fixture.timeline();
        fixture.elect();
        RateLimit fast = new RateLimit(0, fixture::nanos, wait -> {}, () -> true);
        assertThatThrownBy(() -> FullBackup.take(fixture.host(1), fixture.directory, ended, fast))
                .isInstanceOf(CancellationException.class);
        assertThat(ListedFiles.in(fixture.directory).fulls()).isEmpty();
        assertThat(fixture.directory.part(1)).doesNotExist();
    }
}
