package dev.cairn.backup.schedule;

import static dev.cairn.backup.schedule.TestCluster.STEP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.ListedFiles;
import dev.cairn.backup.remote.Encryption;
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
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: the bucket alone restores what the store held, up to the stated window, whoever led and whatever failed.
 * Method: members run on the test's thread with a manually set clock; restores are compared with a store that has all
 * history.
 */
@Timeout(120)
class UploadsTest {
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

    private final MemoryBucket bucket = new MemoryBucket();
    private String keyId = "first";

    @TempDir
    Path top;

    private TestCluster cluster;

    @BeforeEach
    void open() throws IOException {
        cluster = new TestCluster(top);
        cluster.bucket = bucket;
    }

    private UploadMetrics uploads() {
        return cluster.leading().uploads();
    }

    private void startThree(boolean shared) throws IOException {
        for (long id = 1; id <= 3; id++) {
            cluster.start(id, shared ? "all" : "own-" + id);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldRestoreWhatItsMetricsPromiseAcrossLeadersRestartsAndFailures(boolean shared) throws IOException {
        Random random = cluster.fixture.random;
        cluster.bucketRetention = 1L + random.nextInt(2);
        startThree(shared);
        cluster.write(Duration.ofMinutes(1));
        for (int round = 0; round < 8; round++) {
            bucket.failing = request -> random.nextInt(4) == 0;
            for (int change = 0; change < 2; change++) {
                cluster.elect(1 + random.nextInt(3));
                cluster.write(STEP.multipliedBy(1 + random.nextInt(6)));
            }
            long restarted = 1 + random.nextInt(3);
            cluster.start(restarted, shared ? "all" : "own-" + restarted);
            bucket.failing = request -> false;
            cluster.write(Duration.ofMinutes(1));
            // A leader that has given way writes again after its probation.
            for (int step = 0; step < 15 && !cluster.leading().status().getWriting(); step++) {
                cluster.write(STEP);
            }
            cluster.write(Duration.ofMinutes(1));
            long window = UPLOAD_INTERVAL.plus(STEP.multipliedBy(2)).toSeconds();
            assertThat(uploads().ageSeconds.value())
                    .as("seed %d", cluster.fixture.seed)
                    .isBetween(0.0, (double) window);
            assertThat(cluster.restoreLatest())
                    .as("seed %d", cluster.fixture.seed)
                    .isGreaterThanOrEqualTo((long) uploads().revision.value())
                    .isGreaterThanOrEqualTo(cluster.revision() - window / STEP.toSeconds());
        }
        cluster.idle(FULL_INTERVAL.multipliedBy(3));
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
        // The oldest full backup is removed in the round after the newest was uploaded.
        if (bucket.keys(".db").size() > cluster.bucketRetention) {
            cluster.tick();
        }
        assertThat(bucket.keys(".db")).hasSize((int) cluster.bucketRetention);
        assertThat(cluster.members.values())
                .allMatch(member -> member.uploads().failing.value() == 0);
    }

    @Test
    void shouldContinueOneHistoryAcrossLeadersWithSeparateDirectories() throws IOException {
        cluster.interval = Duration.ofHours(6);
        startThree(false);
        Map<Instant, Long> seen = new TreeMap<>();
        for (int term = 1; term <= 9; term++) {
            cluster.write(Duration.ofSeconds(40));
            seen.put(cluster.fixture.now(), cluster.revision());
            cluster.write(Duration.ofSeconds(20));
            cluster.fixture.compact();
            cluster.elect(1 + term % 3);
        }
        cluster.idle(Duration.ofMinutes(1));
        assertThat(bucket.keys(".db")).hasSize(1);
        for (Map.Entry<Instant, Long> point : seen.entrySet()) {
            assertThat(cluster.restore(new Target.AtTime(point.getKey()))).isEqualTo(point.getValue());
            assertThat(cluster.restore(new Target.AtRevision(point.getValue()))).isEqualTo(point.getValue());
        }
        // The directory of the leader restores the newest state by itself.
        assertThat(cluster.restore(
                        BackupSource.of(cluster.leading().directory(), null), cluster.latest(), OptionalLong.empty()))
                .isEqualTo(cluster.revision());
    }

    @Test
    void shouldUploadWhatALostLeaderHadOnlyInItsDirectory() throws IOException {
        startThree(false);
        cluster.write(Duration.ofSeconds(110));
        assertThat(uploads().revision.value()).isLessThan(cluster.revision());
        cluster.kill(1);
        cluster.elect(2);
        cluster.write(Duration.ofMinutes(1));
        cluster.idle(Duration.ofMinutes(1));
        assertThat(bucket.keys(".db")).hasSize(1);
        for (long revision = 2; revision <= cluster.revision(); revision++) {
            assertThat(cluster.restore(new Target.AtRevision(revision))).isEqualTo(revision);
        }
    }

    @Test
    void shouldUploadAgainWhatTheBucketHasLost() throws IOException {
        cluster.start(1, "one");
        cluster.write(UPLOAD_INTERVAL.multipliedBy(2));
        bucket.objects.clear();
        cluster.idle(UPLOAD_INTERVAL.multipliedBy(2));
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @Test
    void shouldTakeAFullBackupAfterADamagedSegment() throws IOException {
        cluster.interval = Duration.ofHours(6);
        cluster.start(1, "one");
        cluster.write(UPLOAD_INTERVAL);
        bucket.failing = request -> true;
        cluster.write(UPLOAD_INTERVAL.multipliedBy(3));
        List<Segment> segments = ListedFiles.in(cluster.directoryOf(1)).segments();
        Path waiting = segments.get(segments.size() - 2).file();
        byte[] content = Files.readAllBytes(waiting);
        content[content.length / 2] ^= 1;
        Files.write(waiting, content);
        cluster.fixture.compact();
        bucket.failing = request -> false;
        cluster.idle(UPLOAD_INTERVAL.multipliedBy(5));
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
        assertThat(bucket.keys(".db")).hasSize(2);
    }

    @Test
    void shouldUploadTheReplacementOfTheFirstFullBackupWithANewKey() throws IOException {
        cluster.key = fakeKey;
        cluster.start(1, "one");
        cluster.write(UPLOAD_INTERVAL);
        keyId = "second";
        cluster.start(1, "one");
        bucket.failing = request -> true;
        cluster.write(UPLOAD_INTERVAL);
        Files.write(ListedFiles.in(cluster.directoryOf(1)).fulls().get(1).file(), new byte[1]);
        bucket.failing = request -> false;
        cluster.idle(UPLOAD_INTERVAL.multipliedBy(2));
        assertThat(bucket.keys(".db.enc")).hasSize(2);
    }

    @Test
    void shouldUploadAFullBackupOnlyWhenTheKeyChanges() throws IOException {
        cluster.key = fakeKey;
        for (String id : List.of("first", "first", "second", "second")) {
            keyId = id;
            cluster.start(1, "one");
            cluster.write(UPLOAD_INTERVAL.multipliedBy(2));
            assertThat(bucket.keys(".db.enc")).hasSize(id.equals("first") ? 1 : 2);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldLetAMemberStandInForALeaderThatLacksTheBucketOrTheArchive(boolean lacksBucket) throws IOException {
        cluster.bucket = lacksBucket ? null : bucket;
        cluster.archive = lacksBucket;
        cluster.start(1, "own-1");
        cluster.bucket = bucket;
        cluster.archive = true;
        cluster.start(2, "own-2");
        cluster.write(Duration.ofMinutes(2));
        cluster.idle(Duration.ofMinutes(1));
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
        assertThat(cluster.leading().status().getWriting()).isFalse();
    }

    @Test
    void shouldLetAMemberWithTheKeyStandInForALeaderWithout() throws IOException {
        TestCluster.Member forgotten = cluster.start(1, "own-1");
        cluster.key = fakeKey;
        cluster.start(2, "own-2");
        cluster.write(Duration.ofMinutes(2));
        cluster.idle(Duration.ofMinutes(1));
        assertThat(bucket.keys(".db")).isEmpty();
        assertThat(bucket.keys(".log")).isEmpty();
        assertThat(forgotten.status().getKeyMissing()).isTrue();
        assertThat(forgotten.uploads().failing.value()).isEqualTo(1);
        assertThat(forgotten.uploads().revision.value()).isEqualTo(cluster.revision());
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldUploadNoPlainTextToAPrefixWithEncryptedBackups(boolean restored) throws IOException {
        cluster.key = fakeKey;
        cluster.start(1, "one");
        cluster.write(Duration.ofMinutes(2));
        cluster.stop();
        List<String> before = bucket.keys("");
        cluster.key = null;
        if (restored) {
            cluster.rebootstrap(0xf2);
        }
        TestCluster.Member member = cluster.start(1, "one");
        cluster.write(FULL_INTERVAL.multipliedBy(2));
        assertThat(bucket.keys("")).isEqualTo(before);
        assertThat(member.status().getKeyMissing()).isTrue();
        assertThat(member.metrics().taken.value())
                .as("backups in the directory")
                .isPositive();
    }

    @Test
    void shouldUploadEachFileOnceAndKeepOnlyWhatTheNewestBackupsNeed() throws IOException {
        List<String> foreign = List.of(
                "etcd/00000000000000c1-00000000000000f1/notes.txt",
                "etcd/00000000000000c1-00000000000000f1/archive/a.log",
                "x.db2");
        foreign.forEach(name -> bucket.objects.put(name, new byte[1]));
        cluster.start(1, "all");
        cluster.start(2, "all");
        cluster.write(Duration.ofMinutes(23));

        assertThat(bucket.requests.stream().filter(request -> request.startsWith("put")))
                .doesNotHaveDuplicates();
        assertThat(bucket.objects).containsKeys(foreign.toArray(String[]::new));
        assertThat(bucket.keys(".db")).hasSize(2);
        // Eight minutes since the older one.
        assertThat(bucket.keys(".log")).hasSizeBetween(16, 22);
        long oldest = cluster.revision() - Duration.ofMinutes(7).dividedBy(STEP);
        assertThat(cluster.restore(new Target.AtRevision(oldest))).isEqualTo(oldest);
        assertThatThrownBy(() -> cluster.restore(new Target.AtRevision(oldest - 12)))
                .hasMessageStartingWith(
                        "the oldest full backup in s3://bucket/etcd/00000000000000c1-00000000000000f1 is from");
        bucket.requests.clear();
        cluster.restoreLatest();
        assertThat(bucket.requests)
                .filteredOn(request -> request.startsWith("get"))
                .hasSizeLessThan(11);
    }

    /** An upload takes as long as the interval here, so a newer full backup always waits when it ends. */
    @Test
    void shouldRemoveOldBackupsWhileUploadsNeverCatchUp() throws IOException {
        cluster.interval = STEP;
        cluster.bucketRetention = 2;
        cluster.start(1, "all");

        cluster.write(STEP.multipliedBy(40));

        assertThat(bucket.keys(".db")).hasSizeBetween(2, 3);
        assertThat(cluster.restoreLatest()).isGreaterThanOrEqualTo(cluster.revision() - 3);
    }

    @Test
    void shouldUploadEachFileOnceIfTheBucketKeepsAll() throws IOException {
        cluster.bucketRetention = 0;
        cluster.retention = 0;
        cluster.interval = Duration.ofMinutes(1);
        cluster.start(1, "all");
        cluster.write(Duration.ofMinutes(12));
        cluster.idle(Duration.ofMinutes(1));
        assertThat(bucket.requests.stream().filter(request -> request.startsWith("put")))
                .doesNotHaveDuplicates();
        for (long revision = 2; revision <= cluster.revision(); revision += 5) {
            assertThat(cluster.restore(new Target.AtRevision(revision))).isEqualTo(revision);
        }
    }

    @Test
    void shouldRemoveNothingAndReportItWhileUploadsFail() throws IOException {
        cluster.start(1, "all");
        cluster.write(Duration.ofMinutes(7));
        List<String> before = bucket.keys("");
        bucket.failing = request -> request.startsWith("put");
        cluster.write(Duration.ofMinutes(20));
        assertThat(bucket.keys("")).isEqualTo(before);
        assertThat(uploads().failing.value()).isEqualTo(1);
        assertThat(uploads().ageSeconds.value()).isBetween(20 * 60.0, 21 * 60.0);
        // Each of the two threads tries once a minute.
        assertThat(uploads().failures.value()).isBetween(20L, 55L);
        assertThat(cluster.leading().metrics().taken.value()).isEqualTo(6);

        bucket.failing = request -> false;
        cluster.idle(Duration.ofMinutes(2));
        assertThat(uploads().failing.value()).isZero();
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @Test
    void shouldRefillAnEmptiedBucketWithoutAnArchive() throws IOException {
        cluster.archive = false;
        cluster.start(1, "all");
        cluster.write(Duration.ofMinutes(6));
        bucket.objects.clear();
        cluster.idle(Duration.ofMinutes(5));
        assertThat(bucket.keys(".db")).hasSize(2);
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
        assertThat(uploads().ageSeconds.value()).isLessThan(60);
        assertThat(uploads().windowSeconds.value()).isEqualTo(FULL_INTERVAL.toSeconds());
    }

    @Test
    void shouldUploadASegmentAgainThatWasStillGrowing() throws IOException {
        cluster.start(1, "all");
        cluster.write(Duration.ofMinutes(2));
        String early = bucket.keys(".log").get(1);
        byte[] whole = bucket.content(early);
        bucket.objects.put(early, Arrays.copyOf(whole, whole.length / 2));
        cluster.idle(Duration.ofMinutes(1));
        assertThat(bucket.content(early)).isEqualTo(whole);
    }

    @Test
    void shouldUploadTheLastRevisionsWhenItStops() throws IOException {
        cluster.start(1, "all");
        cluster.write(Duration.ofMinutes(1));
        cluster.fixture.put("last", 0);
        cluster.stop();
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @Test
    void shouldUseItsDirectoryIdWhileThereIsNoBootstrapId() throws IOException {
        cluster.bootstrapId = 0;
        cluster.start(1, "all");
        cluster.write(Duration.ofSeconds(20));
        assertThat(bucket.objects).isEmpty();
        cluster.write(Duration.ofMinutes(1));
        assertThat(bucket.keys(".db")).singleElement().asString().contains("00000000000000c1-00000000000003e9/");
    }

    @Test
    void shouldNotPassOffAnEarlierStateAsTheNewest() throws IOException {
        cluster.start(1, "all");
        cluster.write(Duration.ofMinutes(3));
        List<String> segments = bucket.keys(".log");
        String last = segments.get(segments.size() - 1);
        bucket.content(last)[130] ^= 1;
        assertThatThrownBy(cluster::restoreLatest).hasMessageContainingAll("s3://bucket/" + last, "checksum mismatch");
        bucket.content(last)[130] ^= 1;
        bucket.objects.remove(segments.get(2));
        assertThatThrownBy(cluster::restoreLatest).hasMessageContaining("but other backups reach at least revision");
    }

    @Test
    void shouldChangeToEncryptedObjects() throws IOException {
        cluster.start(1, "all");
        cluster.write(Duration.ofMinutes(2));
        cluster.key = fakeKey;
        assertThatThrownBy(cluster::restoreLatest).hasMessageContaining("are not encrypted");
        cluster.start(1, "all");
        cluster.write(Duration.ofMinutes(2));
        cluster.idle(Duration.ofMinutes(1));
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
        cluster.key = null;
        assertThatThrownBy(cluster::restoreLatest).hasMessageContaining("are encrypted; specify the key");
        cluster.idle(Duration.ofMinutes(11));
        assertThat(bucket.keys(".db")).isEmpty();
        assertThat(bucket.keys(".log")).isEmpty();
    }
}
