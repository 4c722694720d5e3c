package dev.cairn.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.ListedFiles;
import dev.cairn.files.Directories;
import dev.cairn.storage.directory.BackupLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: the backups of earlier releases, which name no timeline, count as ancestors after an upgrade, but not those of
 * a twin or a clone. Method: today's files are renamed, because their content has the same format.
 */
@Timeout(120)
class EarlierBackupsTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final String CLUSTER = BackupDirectory.hex(BackupFixture.CLUSTER);
    private static final String DIRECTORY = BackupLink.directoryOf(BackupFixture.CLUSTER, BackupFixture.BOOTSTRAP_ID);

    @TempDir
    Path top;

    private TestCluster production;

    @BeforeEach
    void open() throws IOException {
        production = new TestCluster(top);
    }

    /** Runs a cluster for a while, and leaves its backups in this directory as an earlier release would have. */
    private void runEarlierRelease(TestCluster cluster, Duration time, String directory) throws IOException {
        cluster.start(1, "staged");
        cluster.write(time);
        cluster.stop();
        cluster.lose(1);
        Path from = cluster.directoryOf(1).path();
        Path to = top.resolve("all").resolve(directory);
        Files.createDirectories(to.resolve("archive"));
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.filter(path -> path.toString().matches(".*\\.(db|log)"))
                    .toList()) {
                Files.move(file, to.resolve(from.relativize(file).toString().replace("-t", "-")));
            }
        }
        Directories.deleteTree(from);
    }

    private long restore(TestCluster cluster, String place, Target target) throws IOException {
        return cluster.restore(BackupSource.of(top.resolve(place), null), target, OptionalLong.empty());
    }

    private void assertRefused(int clusters) {
        for (String place : List.of("all", "all/" + CLUSTER)) {
            assertThatThrownBy(() -> restore(production, place, production.latest()))
                    .hasMessageContaining("has backups of " + clusters + " clusters; specify one of them");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldContinueAfterAnUpgrade(boolean labelled) throws IOException {
        Instant then = production.fixture.now().plus(MINUTE);
        runEarlierRelease(production, MINUTE.multipliedBy(2), labelled ? DIRECTORY : CLUSTER);
        production.link = labelled ? null : BackupLink.continues(CLUSTER);
        Path symbolic = Files.createSymbolicLink(
                top.resolve("link"), top.resolve("all").resolve(labelled ? DIRECTORY : CLUSTER));
        production.start(1, "all");
        production.write(MINUTE);
        assertThat(production.leading().status().getFork()).isEmpty();
        for (String place : List.of("all", "all/" + CLUSTER, symbolic.toString())) {
            assertThat(restore(production, place, production.latest())).isEqualTo(production.revision());
            assertThat(restore(production, place, new Target.AtRevision(7))).isEqualTo(7);
            assertThat(restore(production, place, new Target.AtTime(then))).isEqualTo(7);
        }
        production.write(MINUTE.multipliedBy(16));
        assertThat(ListedFiles.in(production.directoryOf(1))
                        .files()
                        .timelines(timeline -> timeline == 0)
                        .isEmpty())
                .isTrue();
        assertThat(production.restoreLatest()).isEqualTo(production.revision());
    }

    @Test
    void shouldKeepTheBackupsOfAnEarlierReleaseFromACloneThatTriesTheUpgrade() throws IOException {
        runEarlierRelease(production, MINUTE, DIRECTORY);
        TestCluster staging = production.cloneOf(production.copy());
        staging.start(1, "all");
        staging.write(MINUTE);
        runEarlierRelease(production, MINUTE.multipliedBy(2), DIRECTORY);
        staging.write(MINUTE.multipliedBy(20));
        assertThat(staging.leading().status().getFork()).isNotEmpty();
        assertRefused(2);
        assertThat(production.restore(
                        staging.source(), production.latest(), OptionalLong.of(BackupFixture.BOOTSTRAP_ID)))
                .isEqualTo(production.revision());
    }

    /** A twin that was upgraded claims the directory of the cluster ID, with lower revisions or with other data. */
    @ParameterizedTest
    @CsvSource({"false,20", "true,0", "true,20"})
    void shouldRefuseATwinBesideTheDirectoryOfAClusterId(boolean upgraded, int revisions) throws IOException {
        runEarlierRelease(production, MINUTE, CLUSTER);
        TestCluster twin = new TestCluster(top);
        twin.divergeFrom(production);
        twin.fixture.pass(MINUTE);
        for (int i = 0; i < revisions; i++) {
            twin.fixture.put("twin-" + i, 0);
        }
        twin.link = upgraded ? BackupLink.continues(CLUSTER) : null;
        twin.start(1, "all");
        twin.write(MINUTE);
        assertRefused(2);
        assertThat(restore(production, "all/" + CLUSTER + "-0000000000000000", production.latest()))
                .isEqualTo(production.revision());
    }

    @Test
    void shouldLetTheOperatorChooseBetweenTwoLinesInConflict() throws IOException {
        TestCluster copy = production.cloneOf(production.copy());
        runEarlierRelease(production, MINUTE, DIRECTORY);
        runEarlierRelease(copy, MINUTE.multipliedBy(2), DIRECTORY);
        BackupDirectory.named(top.resolve("all"), DIRECTORY)
                .mark(new Marker.Conflict(production.timeline(), copy.timeline()).name());
        assertThatThrownBy(() -> restore(production, "all", production.latest()))
                .hasMessageContainingAll("and of its copy", "--branch=" + BackupDirectory.hex(production.timeline()));
        assertThat(production.restore(
                        BackupSource.of(top.resolve("all"), null),
                        production.latest(),
                        OptionalLong.of(production.timeline())))
                .isEqualTo(production.revision());
    }

    @Test
    void shouldNotPassOverAnUpgradedClusterWhoseFullBackupIsMissing() throws IOException {
        runEarlierRelease(production, MINUTE, CLUSTER);
        production.link = BackupLink.continues(CLUSTER);
        production.start(1, "all");
        production.write(MINUTE);
        Files.delete(ListedFiles.in(production.directoryOf(1)).fulls().get(0).file());
        assertThatThrownBy(production::restoreLatest).hasMessageContaining("but has no full backup");
    }

    @Test
    void shouldKnowTheRevisionOfARestoredClusterBeforeItsFirstBackup() throws IOException {
        runEarlierRelease(production, MINUTE, CLUSTER);
        TestCluster restored = new TestCluster(top);
        restored.divergeFrom(production);
        restored.link = new BackupLink(BackupLink.Kind.RESTORED, CLUSTER, production.fixture.now(), 7_000_000_000L);
        restored.elect(2);
        restored.down.add(2L);
        restored.start(1, "all");
        restored.tick();
        assertThat(BackupSource.of(top.resolve("all"), null).known())
                .isEqualTo(new BackupSource.Reach(7_000_000_000L, production.fixture.now()));
        assertThat(restore(production, "all", production.latest())).isEqualTo(production.revision());
    }

    @Test
    void shouldKeepTheLinkOfADataDirectory() throws IOException {
        Path log = Files.createDirectory(top.resolve("wal"));
        BackupLink upgraded = BackupLink.continues(CLUSTER);
        assertThat(ScheduledBackups.openLink(log, BackupFixture.CLUSTER, false)).isNull();
        assertThat(ScheduledBackups.openLink(log, BackupFixture.CLUSTER, true)).isEqualTo(upgraded);
        assertThat(ScheduledBackups.openLink(log, BackupFixture.CLUSTER, false)).isEqualTo(upgraded);
        BackupLink restored = new BackupLink(BackupLink.Kind.RESTORED, DIRECTORY, Instant.EPOCH, 7);
        restored.store(log);
        assertThat(ScheduledBackups.openLink(log, BackupFixture.CLUSTER, true)).isEqualTo(restored);
    }
}
