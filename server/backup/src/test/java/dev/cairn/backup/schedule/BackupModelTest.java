package dev.cairn.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Coverage;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.remote.BackupSource;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.BucketUrl;
import dev.cairn.config.UploadSettings;
import dev.cairn.files.Directories;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.Table;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.storage.directory.Link;
import dev.cairn.storage.snapshot.CompactedHistory;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.RevisionBump;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.telemetry.metrics.BackupMetrics;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: after every step, the newest revision that a leader has reported as uploaded restores exactly, and none that was
 * reported is lost to retention. Method: a seeded history of twin clusters with one ID and one prefix, which are lost
 * and restored. The model is a store with all history, and the users of each revision.
 */
@Tag("slow")
@Timeout(600)
class BackupModelTest {
    private static final BucketUrl URL = new BucketUrl("bucket", "etcd", null, null, false, null);
    private static final int STEPS = Integer.getInteger("cairn.backup.steps", 120);

    @TempDir
    Path top;

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);
    private final MemoryBucket bucket = new MemoryBucket();
    private final List<Cluster> clusters = new ArrayList<>();

    /** The objects of foundings that have ended. */
    private final List<String> former = new ArrayList<>();

    /** Its members share a store and a clock. Each restore makes it another founding, with the same store. */
    private final class Cluster {
        long founding = clusters.size() + 1L;
        final BackupFixture fixture = new BackupFixture(top);
        final Map<Long, ScheduledBackups> members = new TreeMap<>();
        final Map<Long, BackupMetrics> metrics = new HashMap<>();
        final Map<String, String> users = new TreeMap<>();

        /** The users that the store had while each revision was its newest. */
        final Map<Long, List<Map<String, String>>> usersAt = new HashMap<>();

        final long retention = 1L + random.nextInt(2);
        final boolean shared;

        @Nullable
        Link link;

        long leader = 1;
        long reported;

        Cluster(boolean shared) throws IOException {
            this.shared = shared;
            note();
            for (long id = 1; id <= 3; id++) {
                start(id);
            }
        }

        void start(long id) throws IOException {
            Path directory = Files.createDirectories(top.resolve(shared ? "shared" : "own-" + id));
            UploadSettings upload = new UploadSettings(URL, Duration.ofSeconds(20), retention, null);
            BackupMetrics own = new Metrics().backups();
            metrics.put(id, own);
            members.put(
                    id,
                    new ScheduledBackups(
                            new BackupSettings(directory, Duration.ofMinutes(2), retention, 0, true, upload),
                            new BackupBucket(bucket, URL, null),
                            fixture.store,
                            new MemberIdentity(BackupFixture.CLUSTER, id),
                            () -> founding,
                            id,
                            link,
                            () -> leader == id,
                            random::nextLong,
                            name -> new ScheduledBackupsTest.Direct(),
                            fixture.clock,
                            fixture::nanos,
                            own));
        }

        /** Stops cleanly, restores the last revision, and goes on as another founding. */
        void refound() throws IOException {
            for (int i = 0; i < 3; i++) {
                tick();
            }
            members.values().forEach(ScheduledBackups::close);
            assertThat(restore(new Target.AtRevision(fixture.store.currentRevision())))
                    .isGreaterThanOrEqualTo(reported);
            BackupSource.Reach known = source().known();
            long first = RevisionBump.ofOne(known.highestRevision(), known.newest(), fixture.now());
            assertThat(clusters).allMatch(each -> first > each.fixture.store.currentRevision());
            link = new Link(Link.Kind.RESTORED, name(), fixture.now(), first);
            former.addAll(keys());
            founding += 2;
            reported = 0;
            for (long id = 1; id <= 3; id++) {
                start(id);
            }
        }

        List<String> keys() {
            return bucket.keys("").stream()
                    .filter(key -> key.contains(name() + '/'))
                    .toList();
        }

        String name() {
            return BackupDirectory.hex(BackupFixture.CLUSTER) + '-' + BackupDirectory.hex(founding);
        }

        void note() {
            usersAt.computeIfAbsent(fixture.store.currentRevision(), revision -> new ArrayList<>())
                    .add(Map.copyOf(users));
        }

        void write() {
            for (int i = random.nextInt(4); i > 0; i--) {
                fixture.write(1);
                note();
                if (random.nextInt(3) == 0) {
                    String name = "user-" + random.nextInt(3);
                    String hash = random.nextInt(3) == 0 ? null : "hash-" + random.nextInt();
                    fixture.set(Table.AUTH_USERS, name, hash);
                    users.compute("authUsers " + name, (key, old) -> hash);
                    note();
                }
            }
        }

        void tick() {
            fixture.pass(Duration.ofSeconds(10));
            members.values().forEach(member -> member.doWork(fixture.nanos()));
        }

        long uploaded() {
            BackupMetrics own = Objects.requireNonNull(metrics.get(leader));
            return (long)
                    Objects.requireNonNull(own.scheduledUploads()).revision.value();
        }

        BackupSource source() throws IOException {
            return BackupSource.of(
                    new BackupBucket(bucket, new BucketUrl("bucket", URL.key(name()), null, null, false, null), null));
        }

        /** Restores a point, compares it with the model, and returns its revision. */
        long restore(Target target) throws IOException {
            Path scratch = Files.createTempDirectory(top, "scratch");
            try {
                BackupSource source = source();
                PointInTime found =
                        source.find(target, false, scratch, WorkProgress.UNSEEN).way();
                long revision = found.revision();
                Map<String, KeyValue> expected = fixture.history().at(revision);
                assertThat(fixture.restored(found).at(revision)).isEqualTo(expected);
                assertThat(usersAt.get(revision)).contains(BackupFixture.settingsOf(found));
                try (DatabaseFile base = DatabaseFile.open(found.full().file(), true, WorkProgress.UNSEEN)) {
                    assertThat(BackupFixture.contentOf(new CompactedHistory(found.from(base)))
                                    .rows()
                                    .values())
                            .containsExactlyInAnyOrderElementsOf(expected.values());
                }
                return revision;
            } finally {
                Directories.deleteTree(scratch);
            }
        }

        /** The newest revision that {@code backup list} shows. */
        long listed() throws IOException {
            BackupSource source = source();
            Path scratch = Files.createDirectories(top.resolve("listing"));
            List<Coverage.Range> ranges = source.coverage(source.foundings().get(0), scratch, WorkProgress.UNSEEN)
                    .ranges();
            return ranges.get(ranges.size() - 1).last();
        }

        void check() throws IOException {
            reported = Math.max(reported, uploaded());
            if (reported > 0) {
                long listed = listed();
                assertThat(listed).isGreaterThanOrEqualTo(reported);
                assertThat(restore(new Target.AtRevision(listed))).isEqualTo(listed);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldRestoreWhatWasReportedAsSafe(boolean shared) throws IOException {
        clusters.add(new Cluster(shared));
        clusters.add(new Cluster(shared));
        for (int step = 0; step < STEPS; step++) {
            try {
                step(clusters.get(random.nextInt(2)));
            } catch (IOException | AssertionError e) {
                throw new AssertionError(Seed.replay(seed) + ", step " + step, e);
            }
        }
        for (Cluster cluster : clusters) {
            for (int i = 0; i < 30; i++) {
                cluster.tick();
            }
            long revision = cluster.fixture.store.currentRevision();
            assertThat(cluster.uploaded()).as(Seed.replay(seed)).isEqualTo(revision);
            assertThat(cluster.restore(new Target.Latest(cluster.fixture.now())))
                    .isEqualTo(revision);
            assertThat(cluster.source().foundings().get(0).files().fulls())
                    .hasSizeLessThanOrEqualTo((int) cluster.retention + 1);
            if (cluster.link != null) {
                assertThat(cluster.source().foundings().get(0).links()).contains(cluster.link);
            }
        }
        assertThat(bucket.keys("")).containsAll(former);
    }

    private void step(Cluster cluster) throws IOException {
        if (random.nextInt(3) == 0) {
            bucket.failing = request -> random.nextInt(3) == 0;
        }
        cluster.write();
        int choice = random.nextInt(12);
        switch (choice) {
            case 0, 1 -> cluster.leader = 1L + random.nextInt(3);
            case 2 -> cluster.fixture.step(Duration.ofSeconds(random.nextInt(1200) - 600L));
            case 3 -> cluster.fixture.step(Duration.ofDays(random.nextInt(700) - 350L));
            case 4 -> {
                long id = 1L + random.nextInt(3);
                Objects.requireNonNull(cluster.members.get(id)).close();
                cluster.start(id);
            }
            case 5 -> {
                if (cluster.fixture.store.compactedRevision() < cluster.fixture.store.currentRevision()) {
                    cluster.fixture.compact();
                }
            }
            default -> {}
        }
        for (int i = random.nextInt(4); i >= 0; i--) {
            cluster.tick();
        }
        bucket.failing = request -> false;
        for (Cluster each : clusters) {
            each.check();
        }
        if (cluster.reported > 0 && choice == 6) {
            restoreDamaged(cluster);
        } else if (cluster.reported > 0 && choice == 7 && random.nextBoolean()) {
            cluster.refound();
        }
    }

    /** A damaged object may prevent a restore, but never changes its result. */
    private void restoreDamaged(Cluster cluster) throws IOException {
        long listed = cluster.listed();
        List<String> keys = cluster.keys().stream()
                .filter(key -> bucket.content(key).length > 0)
                .toList();
        byte[] content = bucket.content(keys.get(random.nextInt(keys.size())));
        int at = random.nextInt(content.length);
        content[at] ^= 1;
        for (Target target : List.of(new Target.AtRevision(listed), new Target.Latest(cluster.fixture.now()))) {
            try {
                assertThat(cluster.restore(target)).isGreaterThanOrEqualTo(listed);
            } catch (ArchiveException refused) {
                assertThat(refused).hasMessageMatching("(?s).*(cannot be restored|is unusable|is unclear).*");
            }
        }
        content[at] ^= 1;
    }
}
