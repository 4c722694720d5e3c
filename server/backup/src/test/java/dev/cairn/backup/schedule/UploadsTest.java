package dev.cairn.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.remote.BackupSource;
import dev.cairn.backup.remote.Encryption;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.BucketUrl;
import dev.cairn.config.UploadSettings;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.telemetry.metrics.BackupMetrics;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.metrics.UploadMetrics;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: the bucket alone restores what the store held, up to the stated window, whoever led and whatever failed. Method:
 * members run on the test's thread with a manually set clock; restores are compared with a store that has all history.
 */
@Timeout(120)
class UploadsTest {
    private static final BucketUrl URL = new BucketUrl("bucket", "etcd", null, null, false, null);
    private static final Duration STEP = Duration.ofSeconds(10);
    private static final Duration FULL_INTERVAL = Duration.ofMinutes(5);
    private static final Duration UPLOAD_INTERVAL = Duration.ofSeconds(30);

    /** Marks objects as encrypted, and changes nothing. */
    private final Encryption fakeKey = new Encryption() {
        @Override
        public String keyId() {
            return keyId;
        }

        @Override
        public long encryptedBytes(long plainBytes) {
            return plainBytes;
        }

        @Override
        public OutputStream encrypt(OutputStream to, String name) {
            return to;
        }

        @Override
        public InputStream decrypt(InputStream from, String name) {
            return from;
        }

        @Override
        public @Nullable String nameOf(InputStream from) {
            return null;
        }
    };

    @TempDir
    Path top;

    private final MemoryBucket bucket = new MemoryBucket();
    private final Map<Long, ScheduledBackups> members = new TreeMap<>();
    private final Map<Long, BackupMetrics> metrics = new TreeMap<>();
    private BackupFixture fixture;
    private long leader = 1;
    private long retention = 2;
    private boolean archive = true;
    private @Nullable Encryption key;
    private String keyId = "first";

    @BeforeEach
    void open() {
        fixture = new BackupFixture(top);
    }

    private void start(long id, String directory) throws IOException {
        start(id, directory, BackupFixture.FOUNDING, fixture.store);
    }

    private void start(long id, String directory, long founding, MvccStore store) throws IOException {
        if (members.containsKey(id)) {
            members.get(id).close();
        }
        Path path = Files.createDirectories(top.resolve(directory));
        UploadSettings upload = new UploadSettings(URL, UPLOAD_INTERVAL, retention, null);
        metrics.put(id, new Metrics().backups());
        members.put(
                id,
                new ScheduledBackups(
                        new BackupSettings(path, FULL_INTERVAL, 3, 0, archive, upload),
                        new BackupBucket(bucket, URL, key),
                        store,
                        new MemberIdentity(BackupFixture.CLUSTER, id),
                        () -> founding,
                        id,
                        null,
                        () -> leader == id,
                        fixture.random::nextLong,
                        name -> new ScheduledBackupsTest.Direct(),
                        fixture.clock,
                        fixture::nanos,
                        backups(id)));
    }

    private UploadMetrics uploads(long id) {
        return Objects.requireNonNull(backups(id).scheduledUploads());
    }

    private BackupMetrics backups(long id) {
        return Objects.requireNonNull(metrics.get(id));
    }

    private void idle(Duration time) {
        for (long step = 0; step < time.dividedBy(STEP); step++) {
            fixture.pass(STEP);
            members.values().forEach(each -> each.doWork(fixture.nanos()));
        }
    }

    private void write(Duration time) {
        for (long step = 0; step < time.dividedBy(STEP); step++) {
            fixture.put("key-" + fixture.random.nextInt(9), 0);
            idle(STEP);
        }
    }

    private PointInTime find(BucketUrl url, Target target) throws IOException {
        Path scratch = Files.createTempDirectory(top, "scratch");
        BackupSource source = BackupSource.of(new BackupBucket(bucket, url, key));
        return source.find(target, false, scratch, WorkProgress.UNSEEN).way();
    }

    private long restore(Target target) throws IOException {
        PointInTime found = find(URL, target);
        assertThat(fixture.restored(found).at(found.revision()))
                .as("seed %d, %s", fixture.seed, target)
                .isEqualTo(fixture.history().at(found.revision()));
        return found.revision();
    }

    private long latest() throws IOException {
        return restore(new Target.Latest(fixture.now()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldRestoreWhatItsMetricsPromiseAcrossLeadersRestartsAndFailures(boolean shared) throws IOException {
        retention = 1 + fixture.random.nextInt(2);
        for (long id = 1; id <= 3; id++) {
            start(id, shared ? "all" : "own-" + id);
        }
        write(Duration.ofMinutes(1));
        for (int round = 0; round < 12; round++) {
            bucket.failing = request -> fixture.random.nextInt(4) == 0;
            for (int change = 0; change < 2; change++) {
                leader = 1 + fixture.random.nextInt(3);
                write(STEP.multipliedBy(1 + fixture.random.nextInt(6)));
            }
            long restarted = 1 + fixture.random.nextInt(3);
            start(restarted, shared ? "all" : "own-" + restarted);
            bucket.failing = request -> false;
            write(Duration.ofMinutes(2));

            long window = UPLOAD_INTERVAL.plus(STEP.multipliedBy(2)).toSeconds();
            assertThat(uploads(leader).ageSeconds.value())
                    .as("seed %d", fixture.seed)
                    .isBetween(1.0, (double) window);
            assertThat(latest())
                    .as("seed %d", fixture.seed)
                    .isGreaterThanOrEqualTo((long) uploads(leader).revision.value())
                    .isGreaterThanOrEqualTo(fixture.store.currentRevision() - window / STEP.toSeconds());
        }
        idle(Duration.ofMinutes(2));
        assertThat(latest()).isEqualTo(fixture.store.currentRevision());
        assertThat(bucket.keys(".db")).hasSizeLessThanOrEqualTo((int) retention + 1);
        assertThat(members.keySet()).allMatch(id -> uploads(id).failing.value() == 0);
    }

    @Test
    void shouldKeepAndReportTheLineOfAClusterOnACopy() throws IOException {
        start(1, "production");
        write(UPLOAD_INTERVAL.multipliedBy(2));
        String full = bucket.keys(".db").get(0);
        ScheduledBackups production = Objects.requireNonNull(members.remove(1L));
        UploadMetrics original = uploads(1);
        BackupFixture copy = new BackupFixture(top);
        copy.write(99);
        retention = 1;
        start(1, "copy", BackupFixture.FOUNDING, copy.store);
        members.put(2L, production);
        bucket.requests.clear();
        write(FULL_INTERVAL.dividedBy(2));

        assertThat(bucket.requests).noneMatch(request -> request.startsWith("delete"));
        assertThat(original.failing.value()).isEqualTo(1);
        assertThat(uploads(1).failing.value()).isEqualTo(1);
        String line = full.substring(full.length() - 19, full.length() - 3);
        Target latest = new Target.Latest(fixture.now());
        assertThatThrownBy(() -> find(URL, latest)).hasMessageContainingAll("and of its copy", "--line=" + line);
        PointInTime found = BackupSource.of(new BackupBucket(bucket, URL, null))
                .find(latest, OptionalLong.of(Long.parseUnsignedLong(line, 16)), false, top, WorkProgress.UNSEEN)
                .way();
        assertThat(found.revision()).isEqualTo((long) original.revision.value());
        assertThat(fixture.restored(found).at(found.revision()))
                .isEqualTo(fixture.history().at(found.revision()));

        Objects.requireNonNull(members.remove(1L)).close();
        idle(FULL_INTERVAL);
        assertThat(original.failing.value()).isZero();
    }

    @Test
    void shouldUploadAgainWhatTheBucketHasLost() throws IOException {
        start(1, "one");
        write(UPLOAD_INTERVAL.multipliedBy(2));
        bucket.objects.clear();
        idle(UPLOAD_INTERVAL.multipliedBy(2));
        assertThat(restore(new Target.Latest(fixture.now()))).isEqualTo(fixture.store.currentRevision());
    }

    @Test
    void shouldBeginANewLineAfterADamagedSegment() throws IOException {
        start(1, "one");
        write(UPLOAD_INTERVAL);
        bucket.failing = request -> true;
        write(UPLOAD_INTERVAL.multipliedBy(3));
        List<BackupDirectory.Segment> segments = BackupDirectory.of(
                        top.resolve("one"), BackupFixture.CLUSTER, BackupFixture.FOUNDING)
                .segments();
        Path waiting = segments.get(segments.size() - 2).file();
        byte[] content = Files.readAllBytes(waiting);
        content[content.length / 2] ^= 1;
        Files.write(waiting, content);
        bucket.failing = request -> false;
        idle(UPLOAD_INTERVAL.multipliedBy(4));
        assertThat(restore(new Target.Latest(fixture.now()))).isEqualTo(fixture.store.currentRevision());
    }

    @Test
    void shouldBeginANewLineOnlyWhenTheKeyChanges() throws IOException {
        key = fakeKey;
        for (String id : List.of("first", "first", "second", "second")) {
            keyId = id;
            start(1, "one");
            write(UPLOAD_INTERVAL.multipliedBy(2));
            assertThat(bucket.keys(".db.enc")).hasSize(id.equals("first") ? 1 : 2);
        }
    }

    @Test
    void shouldBeginANewLineAsSoonAsAStoreThatWentBackDiffers() throws IOException {
        start(1, "one");
        write(UPLOAD_INTERVAL.multipliedBy(3));
        fixture.write(9);
        Objects.requireNonNull(members.remove(1L)).close();
        BackupFixture real = new BackupFixture(top);
        start(1, "one", BackupFixture.FOUNDING, real.store);
        idle(STEP);
        assertThat(uploads(1).revision.value()).isLessThanOrEqualTo(1);
        while (real.store.currentRevision() < fixture.store.currentRevision() - 1) {
            real.put("real", 0);
        }
        idle(STEP);
        assertThat(backups(1).archiveGaps.value()).isEqualTo(1);
    }

    /** Runs a member on another store and directory, as after a machine was put back to its snapshot. */
    private BackupFixture rollBack(boolean reachable) throws IOException {
        start(1, "machine");
        fixture.put("base", 0);
        idle(UPLOAD_INTERVAL.multipliedBy(2));
        Objects.requireNonNull(members.remove(1L)).close();
        try (Stream<Path> files = Files.walk(top.resolve("machine"))) {
            for (Path file : files.toList()) {
                Files.copy(
                        file,
                        top.resolve("snapshot").resolve(top.resolve("machine").relativize(file)));
            }
        }
        start(1, "machine");
        write(UPLOAD_INTERVAL.multipliedBy(2));
        Objects.requireNonNull(members.remove(1L)).close();

        BackupFixture real = new BackupFixture(top);
        real.put("base", 0);
        bucket.failing = request -> !reachable;
        start(1, "snapshot", BackupFixture.FOUNDING, real.store);
        while (real.store.currentRevision() <= fixture.store.currentRevision()) {
            real.put("real-" + real.store.currentRevision(), 0);
            idle(STEP);
        }
        bucket.failing = request -> false;
        return real;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldBeginANewLineAfterTheMachineWasPutBack(boolean reachable) throws IOException {
        BackupFixture real = rollBack(reachable);
        idle(UPLOAD_INTERVAL.multipliedBy(4));

        long revision = real.store.currentRevision();
        PointInTime found = find(URL, new Target.Latest(fixture.now()));
        assertThat(found.revision()).isEqualTo(revision);
        assertThat(fixture.restored(found).at(revision))
                .isEqualTo(real.history().at(revision));
        assertThat(backups(1).archiveGaps.value()).isEqualTo(1);
    }

    @Test
    void shouldRefuseSegmentsOfOneLineThatDisagree() throws IOException {
        rollBack(false);
        Objects.requireNonNull(members.remove(1L)).close();
        // An earlier release uploads them regardless.
        BackupDirectory directory =
                BackupDirectory.of(top.resolve("snapshot"), BackupFixture.CLUSTER, BackupFixture.FOUNDING);
        for (BackupDirectory.Segment segment : directory.segments()) {
            bucket.objects.put(URL.key(directory.relative(segment.file())), Files.readAllBytes(segment.file()));
        }

        assertThatThrownBy(() -> find(URL, new Target.Latest(fixture.now())))
                .hasMessageContaining("has another revision 3 than an earlier segment");
        assertThat(restore(new Target.AtRevision(2))).isEqualTo(2);
    }

    @Test
    void shouldReportOnlyWhatSurvivesDamageToTheNewestFullBackup() throws IOException {
        start(1, "one");
        write(FULL_INTERVAL.dividedBy(2));
        bucket.failing = request -> request.endsWith(".log");
        write(FULL_INTERVAL);
        bucket.failing = request -> false;
        List<String> fulls = bucket.keys(".db");
        assertThat(fulls).hasSize(2);
        bucket.content(fulls.get(1))[5000] ^= 1;

        long reported = (long) uploads(1).revision.value();
        assertThat(restore(new Target.AtRevision(reported))).isEqualTo(reported);
        assertThatThrownBy(() -> find(URL, new Target.Latest(fixture.now())))
                .hasMessageContainingAll("is unusable", "ends at revision " + reported);
    }

    @Test
    void shouldRestoreEachTimeFromTheLineOfTheMemberThatLedThen() throws IOException {
        retention = 0;
        start(1, "own-1");
        start(2, "own-2");
        Map<Instant, Long> seen = new TreeMap<>();
        for (long next : List.of(1L, 2L, 1L, 2L)) {
            leader = next;
            write(Duration.ofSeconds(40));
            seen.put(fixture.now(), fixture.store.currentRevision());
            write(Duration.ofSeconds(20));
        }
        idle(Duration.ofMinutes(1));

        for (Map.Entry<Instant, Long> point : seen.entrySet()) {
            assertThat(restore(new Target.AtTime(point.getKey()))).isEqualTo(point.getValue());
            assertThat(restore(new Target.AtRevision(point.getValue()))).isEqualTo(point.getValue());
        }
    }

    @Test
    void shouldUploadEachFileOnceAndKeepOnlyWhatTheNewestBackupsNeed() throws IOException {
        List<String> foreign = List.of(
                "etcd/00000000000000c1-00000000000000f1/notes.txt",
                "etcd/00000000000000c1-00000000000000f1/archive/a.log",
                "x.db2");
        foreign.forEach(name -> bucket.objects.put(name, new byte[1]));
        start(1, "all");
        start(2, "all");
        write(Duration.ofMinutes(23));

        assertThat(bucket.requests.stream().filter(request -> request.startsWith("put")))
                .doesNotHaveDuplicates();
        assertThat(bucket.objects).containsKeys(foreign.toArray(String[]::new));
        assertThat(bucket.keys(".db")).hasSize(2);
        // Eight minutes since the older one.
        assertThat(bucket.keys(".log")).hasSizeBetween(16, 22);
        long oldest = fixture.store.currentRevision() - Duration.ofMinutes(7).dividedBy(STEP);
        assertThat(restore(new Target.AtRevision(oldest))).isEqualTo(oldest);
        assertThatThrownBy(() -> restore(new Target.AtRevision(oldest - 12)))
                .hasMessageStartingWith(
                        "the oldest full backup in s3://bucket/etcd/00000000000000c1-00000000000000f1 is from");

        bucket.requests.clear();
        latest();
        assertThat(bucket.requests)
                .filteredOn(request -> request.startsWith("get"))
                .hasSizeLessThan(11);
    }

    @Test
    void shouldRemoveNothingAndReportItWhileUploadsFail() throws IOException {
        start(1, "all");
        write(Duration.ofMinutes(7));
        List<String> before = bucket.keys("");
        bucket.failing = request -> request.startsWith("put");
        write(Duration.ofMinutes(20));

        assertThat(bucket.keys("")).isEqualTo(before);
        assertThat(uploads(1).failing.value()).isEqualTo(1);
        assertThat(uploads(1).ageSeconds.value()).isBetween(20 * 60.0, 21 * 60.0);
        // Each of the two threads tries once a minute.
        assertThat(uploads(1).failures.value()).isBetween(20L, 55L);
        assertThat(backups(1).taken.value()).isEqualTo(6);

        bucket.failing = request -> false;
        idle(Duration.ofMinutes(2));
        assertThat(uploads(1).failing.value()).isZero();
        assertThat(latest()).isEqualTo(fixture.store.currentRevision());
    }

    @Test
    void shouldRefillAnEmptiedBucketWithoutAnArchive() throws IOException {
        archive = false;
        start(1, "all");
        write(Duration.ofMinutes(6));
        bucket.objects.clear();
        idle(Duration.ofMinutes(5));

        assertThat(bucket.keys("")).hasSize(2);
        assertThat(latest()).isEqualTo(fixture.store.currentRevision());
        assertThat(uploads(1).ageSeconds.value()).isLessThan(60);
        assertThat(uploads(1).windowSeconds.value()).isEqualTo(FULL_INTERVAL.toSeconds());
    }

    @Test
    void shouldUploadASegmentAgainThatWasStillGrowing() throws IOException {
        start(1, "all");
        write(Duration.ofMinutes(2));
        String early = bucket.keys(".log").get(1);
        byte[] whole = bucket.content(early);
        bucket.objects.put(early, Arrays.copyOf(whole, whole.length / 2));
        idle(Duration.ofMinutes(1));

        assertThat(bucket.content(early)).isEqualTo(whole);
    }

    @Test
    void shouldKeepTheBackupsOfAStoreThatWentBack() throws IOException {
        start(1, "lost");
        write(Duration.ofMinutes(7));
        idle(Duration.ofMinutes(1));
        long last = fixture.store.currentRevision();
        start(1, "new", BackupFixture.FOUNDING, new BackupFixture(top).store);
        idle(Duration.ofMinutes(20));

        assertThatThrownBy(this::latest).hasMessageContainingAll("the newest state is unclear", "--to-revision");
        assertThat(restore(new Target.AtRevision(last))).isEqualTo(last);
    }

    @Test
    void shouldUploadTheLastRevisionsWhenItStops() throws IOException {
        start(1, "all");
        write(Duration.ofMinutes(1));
        fixture.put("last", 0);
        members.values().forEach(ScheduledBackups::close);

        assertThat(latest()).isEqualTo(fixture.store.currentRevision());
    }

    @Test
    void shouldUseItsDirectoryIdWhileThereIsNoFoundingId() throws IOException {
        start(1, "all", 0, fixture.store);
        write(Duration.ofSeconds(20));
        assertThat(bucket.objects).isEmpty();
        write(Duration.ofMinutes(1));

        assertThat(bucket.keys(".db")).singleElement().asString().contains("00000000000000c1-0000000000000001/");
    }

    @Test
    void shouldKeepClustersApartAndLetTheOperatorChoose() throws Exception {
        start(1, "all");
        write(Duration.ofMinutes(2));
        idle(Duration.ofMinutes(1));
        List<String> first = bucket.keys("");
        start(1, "all", 0xf2, fixture.store);
        idle(Duration.ofMinutes(16));

        assertThat(bucket.keys("")).containsAll(first);
        assertThatThrownBy(this::latest)
                .hasMessageContainingAll(
                        "has backups of 2 clusters",
                        "s3://bucket/etcd/00000000000000c1-00000000000000f1  from 2026-11-22T03:00:10Z",
                        "s3://bucket/etcd/00000000000000c1-00000000000000f2  from");
        assertThat(find(
                                BucketUrl.parse("s3://bucket/etcd/00000000000000c1-00000000000000f1/"),
                                new Target.Latest(fixture.now()))
                        .revision())
                .isEqualTo(fixture.store.currentRevision());
    }

    @Test
    void shouldNotPassOffAnEarlierStateAsTheNewest() throws IOException {
        start(1, "all");
        write(Duration.ofMinutes(3));
        List<String> segments = bucket.keys(".log");
        String last = segments.get(segments.size() - 1);

        bucket.content(last)[130] ^= 1;
        assertThatThrownBy(this::latest).hasMessageContainingAll("s3://bucket/" + last, "checksum mismatch");
        bucket.content(last)[130] ^= 1;

        bucket.objects.remove(segments.get(2));
        assertThatThrownBy(this::latest).hasMessageContaining("but other backups reach at least revision");
    }

    @Test
    void shouldChangeToEncryptedObjects() throws IOException {
        start(1, "all");
        write(Duration.ofMinutes(2));
        key = fakeKey;
        assertThatThrownBy(this::latest).hasMessageContaining("are not encrypted");

        start(1, "all");
        write(Duration.ofMinutes(2));
        idle(Duration.ofMinutes(1));
        assertThat(latest()).isEqualTo(fixture.store.currentRevision());
        key = null;
        assertThatThrownBy(this::latest).hasMessageContaining("are encrypted; specify the key");

        idle(Duration.ofMinutes(11));
        assertThat(bucket.keys("")).allMatch(name -> name.endsWith(".enc"));
    }
}
