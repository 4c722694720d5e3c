package dev.cairn.backup.schedule;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.backup.destination.ListedFiles;
import dev.cairn.mvcc.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Goal: a backup that was damaged after it had been written is reported, and can be replaced. */
@Timeout(120)
class DamagedBackupTest {
    private final MemoryBucket bucket = new MemoryBucket();

    @TempDir
    Path top;

    private TestCluster cluster;

    @BeforeEach
    void open() throws IOException {
        cluster = new TestCluster(top);
        cluster.bucket = bucket;
        cluster.interval = Duration.ofHours(1);
    }

    @Test
    void shouldFailUntilAFullBackupThatWasDamagedBeforeItsUploadIsReplaced() throws IOException {
        bucket.failing = request -> true;
        TestCluster.Member member = cluster.start(1, "one");
        cluster.write(Duration.ofSeconds(20));
        Path full = ListedFiles.in(cluster.directoryOf(1)).fulls().get(0).file();
        byte[] content = Files.readAllBytes(full);
        content[content.length / 2] ^= 1;
        Files.write(full, content);
        cluster.volumeBytes = 0;
        bucket.failing = request -> false;
        cluster.idle(ofMinutes(1));
        assertThat(member.status().getUploadFailing()).isTrue();

        cluster.volumeBytes = Long.MAX_VALUE;
        cluster.idle(ofMinutes(3));
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
        assertThat(member.metrics().taken.value()).isEqualTo(2);
        assertThat(member.status().getFailing()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void shouldReportAnObjectThatEndsBeforeItsNameSays(boolean losesRevision, boolean withinGroup) throws IOException {
        cluster.uploadInterval = ofMinutes(10);
        cluster.start(1, "one");
        cluster.write(Duration.ofSeconds(40));
        List<BackupDirectory.Segment> segments =
                ListedFiles.in(cluster.directoryOf(1)).segments();
        int kept = (int) Files.size(segments.get(segments.size() - 1).file());
        if (losesRevision) {
            cluster.fixture.put("last", 0);
        } else {
            cluster.fixture.set(Table.AUTH_USERS, "last", "hash");
        }
        cluster.stop();
        String last = Collections.max(bucket.keys(".log"));
        byte[] whole = bucket.content(last);

        // A crash of the writer leaves such an end, which the name does not count.
        bucket.objects.put(last, Arrays.copyOf(whole, whole.length + 5));
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
        assertThat(listedDamage()).isEmpty();

        bucket.objects.put(last, Arrays.copyOf(whole, withinGroup ? kept + 5 : kept));
        assertThatThrownBy(cluster::restoreLatest).hasMessageContainingAll(last, "is truncated");
        assertThat(listedDamage()).singleElement().asString().contains("is truncated");
        assertThat(cluster.restore(new Target.AtRevision(4))).isEqualTo(4);
    }

    private List<String> listedDamage() throws IOException {
        BranchChoice selection = cluster.open(cluster.source());
        return selection.coverage(selection.branchOf(cluster.timeline())).damage();
    }

    /** The manual tells operators to move a damaged file away. */
    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void shouldMakeUpForAFileThatWasMovedAway(boolean inBucket, boolean full) throws IOException {
        cluster.bucket = inBucket ? bucket : null;
        cluster.start(1, "one");
        cluster.write(ofMinutes(1));
        cluster.start(1, "one");
        cluster.write(Duration.ofSeconds(20));
        if (inBucket) {
            bucket.objects.remove(
                    full ? bucket.keys(".db").get(0) : bucket.keys(".log").get(1));
        } else {
            BackupDirectory directory = cluster.directoryOf(1);
            Files.delete(
                    full
                            ? ListedFiles.in(directory).fulls().get(0).file()
                            : ListedFiles.in(directory).segments().get(1).file());
        }
        assertThatThrownBy(cluster::restoreLatest).isInstanceOf(ArchiveException.class);
        cluster.idle(ofMinutes(1));
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }
}
