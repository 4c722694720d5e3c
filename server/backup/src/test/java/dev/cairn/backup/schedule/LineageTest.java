package dev.cairn.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.remote.BackupSource;
import dev.cairn.config.BackupSettings;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.storage.directory.Link;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: a restore follows one cluster through upgrades and restores, and refuses wherever two may be mixed. */
@Timeout(120)
class LineageTest {
    private static final String CLUSTER = BackupDirectory.hex(BackupFixture.CLUSTER);
    private static final Link UPGRADED = Link.continues(CLUSTER);

    @TempDir
    Path top;

    private final List<Cluster> clusters = new ArrayList<>();
    private Cluster production;
    private Cluster staging;

    /** Member 0 runs an earlier release, which writes to the directory that is named by the cluster ID. */
    private final class Cluster {
        final BackupFixture fixture = new BackupFixture(top);
        final BackupDirectory unlabelled = BackupDirectory.named(top, CLUSTER);
        final Map<Long, ScheduledBackups> members = new HashMap<>();
        long founding;
        long leader = -1;
        boolean archive = true;
        final RevisionArchive earlier = new RevisionArchive(
                fixture.store,
                () -> unlabelled,
                BackupFixture.CLUSTER,
                0,
                () -> leader == 0,
                fixture.random::nextLong,
                fixture.clock,
                fixture::nanos,
                fixture.metrics);

        Cluster(long founding) {
            this.founding = founding;
            clusters.add(this);
        }

        void start(long id, @Nullable Link link) {
            members.put(
                    id,
                    new ScheduledBackups(
                            new BackupSettings(top, Duration.ofMinutes(2), 2, 0, archive, null),
                            null,
                            fixture.store,
                            new MemberIdentity(BackupFixture.CLUSTER, id),
                            () -> founding,
                            1000 + id,
                            link,
                            () -> leader == id,
                            fixture.random::nextLong,
                            name -> new ScheduledBackupsTest.Direct(),
                            fixture.clock,
                            fixture::nanos,
                            fixture.metrics));
        }

        void stop() {
            members.values().forEach(ScheduledBackups::close);
            members.clear();
            leader = -1;
            earlier.work();
        }

        /** Writes for some steps of ten seconds, while the time passes for all clusters. */
        void lead(long member, int steps) throws IOException {
            leader = member;
            for (int i = 0; i < steps; i++) {
                fixture.put("key-" + fixture.random.nextInt(), 0);
                for (Cluster each : clusters) {
                    each.fixture.pass(Duration.ofSeconds(10));
                    each.work();
                }
            }
        }

        private void work() throws IOException {
            earlier.work();
            OptionalLong line = earlier.line();
            if (line.isPresent()
                    && unlabelled.fulls().stream().noneMatch(full -> full.line().equals(line))) {
                RateLimit unlimited = new RateLimit(0, fixture::nanos, wait -> {}, () -> true);
                FullBackup.take(fixture.store, unlabelled, 0, 0, line, unlimited, fixture.clock);
            }
            members.values().forEach(member -> member.doWork(fixture.nanos()));
        }

        String name() {
            return CLUSTER + '-' + BackupDirectory.hex(founding);
        }

        long revision() {
            return fixture.store.currentRevision();
        }

        /** Stands for a restore of the newest state: the store goes on, as another founding. */
        void restoreAs(long next) throws IOException {
            stop();
            Link link = new Link(Link.Kind.RESTORED, find(top, latest()).origin(), fixture.now(), revision());
            founding = next;
            start(1, link);
        }

        Link link(Link.Kind kind) {
            return new Link(kind, name(), fixture.now(), revision());
        }

        void assertRestores(Path place, Target target, long revision) throws IOException {
            PointInTime way = find(place, target).way();
            assertThat(way.revision()).as("seed %d", fixture.seed).isEqualTo(revision);
            assertThat(fixture.restored(way).at(revision))
                    .isEqualTo(fixture.history().at(revision));
        }
    }

    @BeforeEach
    void createClusters() {
        production = new Cluster(1);
        staging = new Cluster(2);
    }

    private Target latest() {
        return new Target.Latest(production.fixture.now());
    }

    private BackupSource.Found find(Path place, Target target) throws IOException {
        return BackupSource.of(place, null).find(target, false, top, WorkProgress.UNSEEN);
    }

    private void assertRefused(int directories) {
        for (Path place : List.of(top, top.resolve(CLUSTER))) {
            assertThatThrownBy(() -> find(place, latest()))
                    .hasMessageContaining("has backups of " + directories + " clusters; specify one of them");
        }
    }

    @Test
    void shouldFollowARollingUpgradeWithMixedLeaders() throws IOException {
        production.lead(0, 3);
        long before = production.revision();
        Instant then = production.fixture.now();
        production.start(1, UPGRADED);
        production.start(2, UPGRADED);
        for (int i = 0; i < 20; i++) {
            production.lead(production.fixture.random.nextInt(3), 1 + production.fixture.random.nextInt(4));
            production.assertRestores(top, latest(), production.revision());
            production.assertRestores(top.resolve(CLUSTER), latest(), production.revision());
        }
        production.assertRestores(top, new Target.AtRevision(before), before);
        production.assertRestores(top, new Target.AtTime(then), before);
    }

    @Test
    void shouldFollowAClusterThatGetsItsFoundingIdLate() throws IOException {
        production.founding = 0;
        production.start(1, null);
        production.start(2, null);
        production.lead(1, 6);
        production.lead(2, 6);
        // Member 2 is down while the ID is chosen.
        Objects.requireNonNull(production.members.remove(2L)).close();
        production.founding = 7;
        production.start(2, null);
        production.lead(1, 2);
        production.founding = 6;
        production.lead(1, 2);
        assertThat(BackupSource.of(top, null).foundings()).hasSize(4);
        production.assertRestores(top.resolve(CLUSTER), latest(), production.revision());
    }

    @Test
    void shouldRefuseANewTwinBesideAnEarlierRelease() throws IOException {
        production.lead(0, 2);
        production.stop();
        staging.start(1, null);
        staging.lead(1, 40);
        assertRefused(2);
        Path alone = top.resolve(CLUSTER + "-0000000000000000");
        assertThatThrownBy(() -> find(top, latest()))
                .hasMessageContainingAll(alone.toString(), "to at least " + staging.revision());
        production.assertRestores(alone, latest(), production.revision());
    }

    @Test
    void shouldRefuseTwoTwinsThatWereUpgraded() throws IOException {
        production.lead(0, 2);
        production.start(1, UPGRADED);
        production.lead(1, 2);
        staging.start(1, UPGRADED);
        staging.lead(1, 2);
        assertRefused(3);
    }

    @Test
    void shouldRefuseAnUpgradedTwinWithLowerRevisions() throws IOException {
        production.lead(0, 9);
        production.stop();
        staging.start(1, UPGRADED);
        staging.lead(1, 2);
        assertRefused(2);
    }

    @Test
    void shouldRefuseAnUpgradedTwinWithOtherData() throws IOException {
        production.lead(0, 3);
        production.stop();
        staging.lead(-1, 9);
        staging.start(1, UPGRADED);
        staging.lead(1, 2);
        assertRefused(2);
    }

    @Test
    void shouldFollowRestoresOfAClusterThatHadStopped() throws IOException {
        production.lead(0, 3);
        long original = production.revision();
        for (long founding = 5; founding < 8; founding++) {
            production.restoreAs(founding);
            production.lead(1, 30);
            production.assertRestores(top, latest(), production.revision());
        }
        production.assertRestores(top, new Target.AtRevision(original), original);
        Files.move(top.resolve(CLUSTER), top.resolve("removed"));
        production.assertRestores(top, latest(), production.revision());
    }

    @Test
    void shouldNotPassOverARestoredClusterWhoseFullBackupIsMissing() throws IOException {
        production.lead(0, 3);
        production.restoreAs(5);
        production.lead(1, 3);
        for (BackupDirectory.Full full :
                BackupDirectory.named(top, production.name()).fulls()) {
            Files.delete(full.file());
        }
        assertThatThrownBy(() -> find(top, latest())).hasMessageContaining("but has no full backup");
    }

    @Test
    void shouldFollowASymbolicLinkToTheDirectoryOfAnEarlierRelease() throws IOException {
        production.lead(0, 3);
        Path link = Files.createSymbolicLink(top.resolve("link"), top.resolve(CLUSTER));
        production.start(1, UPGRADED);
        production.lead(1, 3);
        production.assertRestores(link, latest(), production.revision());
    }

    @ParameterizedTest
    @EnumSource(names = {"RESTORED", "FORCED"})
    void shouldRefuseACloneOfAClusterThatWentOn(Link.Kind kind) throws IOException {
        production.start(1, null);
        production.lead(1, 2);
        staging.lead(-1, 9);
        staging.start(1, production.link(kind));
        staging.lead(1, 2);
        production.stop();
        // Retention removes the backups of the time in which both ran.
        staging.lead(1, 40);
        assertRefused(2);
    }

    @Test
    void shouldRefuseARestoreOfAClusterWithoutArchive() throws IOException {
        production.archive = false;
        production.start(1, null);
        production.lead(1, 2);
        production.restoreAs(5);
        production.lead(1, 2);
        assertRefused(2);
    }

    @Test
    void shouldRefuseARestoreOfAClusterWhoseArchiveWasSwitchedOff() throws IOException {
        production.start(1, null);
        production.lead(1, 2);
        production.stop();
        production.archive = false;
        production.start(1, null);
        production.lead(1, 14);
        production.restoreAs(5);
        production.lead(1, 2);
        assertRefused(2);
    }

    /** The second store stands for a member that lagged. A member that was added since knows only its own founding. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldFollowForcedClusters(boolean archive) throws IOException {
        production.archive = archive;
        staging.archive = archive;
        production.start(1, null);
        production.lead(1, 15);
        for (Cluster lost : List.of(production, staging)) {
            lost.stop();
            Link link = lost.link(Link.Kind.FORCED);
            staging.founding++;
            staging.start(1, link);
            staging.lead(1, 1);
            staging.assertRestores(top, latest(), staging.revision());
            staging.assertRestores(top.resolve(CLUSTER), latest(), staging.revision());
        }
    }

    @Test
    void shouldNotPassOverAForcedClusterWhoseFullBackupIsMissing() throws IOException {
        production.lead(0, 9);
        production.stop();
        staging.start(1, new Link(Link.Kind.FORCED, CLUSTER, production.fixture.now(), 1));
        staging.lead(1, 3);
        Files.delete(BackupDirectory.named(top, staging.name()).fulls().get(0).file());
        assertThatThrownBy(() -> find(top, latest())).hasMessageContaining("but has no full backup");
    }

    @Test
    void shouldKnowTheRevisionOfARestoredClusterBeforeItsFirstBackup() throws IOException {
        production.lead(0, 3);
        production.stop();
        Instant restored = production.fixture.now();
        staging.start(1, new Link(Link.Kind.RESTORED, CLUSTER, restored, 7_000_000_000L));
        staging.lead(-1, 1);
        assertThat(BackupSource.of(top, null).known()).isEqualTo(new BackupSource.Reach(7_000_000_000L, restored));
        production.assertRestores(top, latest(), production.revision());
    }

    @Test
    void shouldKeepTheLinkOfADataDirectory() throws IOException {
        Path log = Files.createDirectory(top.resolve("wal"));
        assertThat(ScheduledBackups.openLink(log, BackupFixture.CLUSTER, false)).isNull();
        assertThat(ScheduledBackups.openLink(log, BackupFixture.CLUSTER, true)).isEqualTo(UPGRADED);
        assertThat(ScheduledBackups.openLink(log, BackupFixture.CLUSTER, false)).isEqualTo(UPGRADED);
        Link restored = production.link(Link.Kind.RESTORED);
        restored.store(log);
        assertThat(ScheduledBackups.openLink(log, BackupFixture.CLUSTER, true)).isEqualTo(restored);
    }
}
