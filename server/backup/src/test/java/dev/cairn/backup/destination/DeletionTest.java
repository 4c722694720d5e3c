package dev.cairn.backup.destination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.config.BucketUrl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: each condition for a deletion protects expired backups by itself. Method: a bucket of empty objects, whose ten
 * full backups would expire down to two.
 */
class DeletionTest {
    private static final long TIMELINE = 7;
    private static final Instant START = Instant.parse("2026-11-22T03:00:00Z");
    private static final Retention RETENTION = new Retention(2, Duration.ofHours(1), START.plus(Duration.ofDays(1)));

    @TempDir
    Path top;

    private BackupDirectory directory;
    private BucketIndex index;
    private long revision = 10;
    private boolean isWriter = true;

    @BeforeEach
    void open() throws IOException {
        directory = BackupDirectory.of(top, 1, 2);
        directory.prepare();
        for (int i = 1; i <= 10; i++) {
            Files.createFile(full(i, TIMELINE));
        }
        DestinationHost host = new DestinationHost(
                timeline -> List.of(new Marker.Edge(timeline, 0, Position.ZERO)),
                () -> revision,
                new SegmentEnds(),
                ListingLimits.DEFAULT,
                () -> 0);
        BackupBucket bucket =
                new BackupBucket(new DirectoryBucket(top), new BucketUrl("bucket", "", null, null, false, null), null);
        index = new BucketIndex(bucket, directory, new DirectoryIndex(() -> directory, host), () -> isWriter);
    }

    private Path full(long at, long timeline) {
        return directory.full(START.plus(Duration.ofHours(at)), at, at, timeline);
    }

    private void scan() throws IOException {
        assertThat(index.beginScan(index.list(TIMELINE), false)).isTrue();
        assertThat(index.continueScan()).isTrue();
    }

    private Optional<Deletion> deletion() throws IOException {
        return index.list(TIMELINE).beginDeletion(RETENTION);
    }

    private List<Full> fullsAfterDeletion() throws IOException {
        deletion().orElseThrow().deleteExpired();
        return ListedFiles.in(directory).fulls();
    }

    @Test
    void shouldDeleteOnlyAfterAllNamesHaveBeenRead() throws IOException {
        assertThat(deletion()).isEmpty();
        scan();
        assertThat(fullsAfterDeletion()).map(Full::revision).containsExactly(9L, 10L);
    }

    @Test
    void shouldDeleteNothingBesideAnotherBranchUntilThatIsAbandoned() throws IOException {
        Files.createFile(full(5, 8));
        scan();
        assertThat(deletion()).isEmpty();
        directory.mark(new Marker.Abandoned(8).name());
        assertThat(fullsAfterDeletion()).map(Full::revision).containsExactly(5L, 9L, 10L);
    }

    @Test
    void shouldDeleteNothingIfTheNewestFullBackupNeedsAnotherKey() throws IOException {
        Files.move(full(10, TIMELINE), Path.of(full(10, TIMELINE) + ".enc"));
        scan();
        assertThat(deletion()).isEmpty();
    }

    @Test
    void shouldDeleteNothingWhileTheFilesAreAheadOfTheStore() throws IOException {
        revision = 9;
        scan();
        assertThat(fullsAfterDeletion()).hasSize(10);
    }

    @Test
    void shouldDeleteNothingOnceTheMemberHasCeasedToWrite() throws IOException {
        scan();
        isWriter = false;
        assertThat(fullsAfterDeletion()).hasSize(10);
    }
}
