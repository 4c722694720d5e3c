package dev.cairn.backup.schedule;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.backup.destination.Coverage;
import dev.cairn.backup.destination.ListingLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: neither memory nor the requests of a round grow with the age of a destination, and old files still restore,
 * expire and show forks. Method: a computed past, or limits that make a destination old within minutes.
 */
@Tag("slow")
@Timeout(900)
class OldDestinationTest {
    private final MemoryBucket bucket = new MemoryBucket();

    @TempDir
    Path top;

    private TestCluster cluster;

    @BeforeEach
    void open() throws IOException {
        cluster = new TestCluster(top);
        cluster.bucket = bucket;
        cluster.limits = new ListingLimits(6, 12);
        cluster.interval = ofMinutes(1);
        cluster.uploadInterval = Duration.ofSeconds(20);
        cluster.retention = 0;
        cluster.bucketRetention = 0;
        bucket.pageNames = 10;
    }

    @Test
    void shouldWorkWithTwoWeeksOfObjects() throws IOException {
        workWithPast(14, new ListingLimits(30, 1100));
    }

    @Test
    @Tag("long")
    @Tag("scale")
    void shouldWorkWithThreeYearsOfObjects() throws IOException {
        workWithPast(3 * 365, ListingLimits.DEFAULT);
    }

    private void workWithPast(int days, ListingLimits limits) throws IOException {
        cluster.limits = limits;
        cluster.interval = Duration.ofHours(6);
        cluster.uploadInterval = ofMinutes(1);
        cluster.bucketRetention = 4L * days;
        cluster.start(1, "one");
        cluster.idle(ofMinutes(1));
        cluster.stop();
        Instant early = cluster.fixture.now().minus(Duration.ofDays(days - 3)).plus(ofMinutes(5));
        AgedBucket aged = new AgedBucket(bucket, days);
        cluster.bucket = aged;
        TestCluster.Member member = cluster.start(1, "one");
        cluster.tick();
        assertThat(member.uploads().revision.value())
                .as("before the old objects are read")
                .isEqualTo(1);

        // The oldest full backup has expired, but is removed only when all names have been read.
        for (int step = 0; step < 100 + days / 2 && aged.pastSegments() > days * 1440 - 359; step++) {
            aged.requests.clear();
            cluster.tick();
            assertThat(aged.requests)
                    .filteredOn(request -> request.startsWith("list"))
                    .hasSizeLessThan(20);
        }
        assertThat(aged.pastSegments()).isEqualTo(days * 1440 - 359);
        assertThat(aged.keys(".db")).hasSize(4 * days);
        cluster.write(ofMinutes(1));
        cluster.stop();

        BranchChoice selection = cluster.open(cluster.source());
        Branch branch = selection.branchOf(cluster.timeline());
        assertThat(branch.files().segments()).hasSizeLessThan(2 * limits.segments());
        aged.requests.clear();
        assertThat(selection.coverage(branch).ranges())
                .map(Coverage.Range::last)
                .containsExactly(7L);
        PointInTime latest =
                selection.find(cluster.latest(), OptionalLong.empty(), false).point();
        assertThat(cluster.fixture.restored(latest).at(7))
                .isEqualTo(cluster.fixture.history().at(7));
        assertThat(selection
                        .find(new Target.AtTime(early), OptionalLong.empty(), false)
                        .point()
                        .time())
                .isBetween(early.minusSeconds(60), early);
        assertThat(aged.requests)
                .filteredOn(request -> request.startsWith("get"))
                .hasSizeLessThan(2 * limits.segments());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldRestoreAndExpireFilesThatListingsFold(boolean inBucket) throws IOException {
        cluster.bucket = inBucket ? bucket : null;
        cluster.retention = 20;
        cluster.bucketRetention = 20;
        cluster.start(1, "one");
        Map<Instant, Long> seen = new TreeMap<>();
        for (int term = 0; term < 5; term++) {
            cluster.elect(1);
            cluster.write(Duration.ofSeconds(290));
            seen.put(cluster.fixture.now(), cluster.revision());
        }
        cluster.idle(Duration.ofSeconds(110));
        List<Full> fulls =
                cluster.open(cluster.source()).branches().get(0).files().fulls();
        assertThat(fulls).hasSizeBetween(20, 21);
        assertThat(cluster.restorable()).containsExactly(fulls.get(0).revision() + "-" + cluster.revision());
        seen.values().removeIf(revision -> revision < fulls.get(0).revision());
        assertThat(seen).hasSize(4);
        for (Map.Entry<Instant, Long> point : seen.entrySet()) {
            assertThat(cluster.restore(new Target.AtTime(point.getKey()))).isEqualTo(point.getValue());
            assertThat(cluster.restore(new Target.AtRevision(point.getValue()))).isEqualTo(point.getValue());
        }
        assertThat(bucket.requests.stream().filter(request -> request.startsWith("put")))
                .doesNotHaveDuplicates();
    }

    @Test
    void shouldFindAnOldGapAndUploadTheBacklogThatClosesIt() throws IOException {
        cluster.interval = Duration.ofHours(6);
        cluster.start(1, "one");
        cluster.write(ofMinutes(15));
        cluster.fixture.compact();
        cluster.stop();
        bucket.keys(".log").subList(8, 28).forEach(bucket.objects::remove);
        assertThatThrownBy(cluster::restoreLatest).hasMessageContaining("but other backups reach at least");

        cluster.start(1, "one");
        cluster.idle(ofMinutes(2));
        assertThat(cluster.restorable()).containsExactly("2-" + cluster.revision());
        assertThat(cluster.leading().status().getGap()).isEmpty();
    }

    @Test
    void shouldDeleteNothingWhileAnOldSegmentShowsAFork() throws IOException {
        cluster.bucketRetention = 2;
        cluster.start(1, "one");
        cluster.write(Duration.ofSeconds(20));
        TestCluster rolledBack = cluster.cloneOf(cluster.copy());
        cluster.fixture.put("lost", 0);
        cluster.stop();
        for (int minutes : List.of(11, 2)) {
            rolledBack.start(1, "other");
            rolledBack.write(ofMinutes(minutes));
        }
        assertThat(rolledBack.leading().status().getFork()).isNotEmpty();
        assertThat(bucket.requests).noneMatch(request -> request.startsWith("delete"));
    }

    @Test
    void shouldUploadWhileTheBucketForbidsDeletesAndThrottles() throws IOException {
        cluster.bucketRetention = 2;
        cluster.start(1, "one");
        cluster.start(2, "two");
        bucket.failing = request -> request.startsWith("delete") || bucket.requests.size() % 50 == 0;
        cluster.write(ofMinutes(10));
        bucket.failing = request -> request.startsWith("delete");
        cluster.idle(ofMinutes(1));
        assertThat(top.resolve("two")).isEmptyDirectory();
        assertThat(cluster.leading().status().getFailure()).contains("--backup-upload-retention=0");
        assertThat(cluster.restorable()).containsExactly("2-" + cluster.revision());

        bucket.failing = request -> false;
        cluster.write(ofMinutes(10));
        assertThat(cluster.leading().status().getFailing()).isFalse();
        assertThat(bucket.keys(".db")).hasSize(2);
        assertThat(bucket.keys(".log")).hasSizeLessThan(12);
    }
}
