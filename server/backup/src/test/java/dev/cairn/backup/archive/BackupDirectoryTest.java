package dev.cairn.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.backup.destination.ListedFiles;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Goal: file names can be parsed and sort by their content, and other files are ignored. */
class BackupDirectoryTest {
    @TempDir
    Path top;

    @Test
    void shouldFindItsFilesInOrder() throws IOException {
        BackupDirectory directory = BackupDirectory.of(top, 0xabc, 5);
        assertThat(ListedFiles.in(directory).fulls()).isEmpty();
        assertThat(ListedFiles.in(directory).segments()).isEmpty();
        directory.prepare();
        directory.prepare();
        Instant time = Instant.parse("2026-11-22T03:15:00Z");
        List<Path> files = List.of(
                directory.path().resolve("20261122T031500Z-0000000000000000009.db"),
                directory
                        .path()
                        .resolve("20261122T031500Z-0000000000000000010-0000000000000000004-ffffffffffffffff.db"),
                directory.full(time.plusSeconds(1), 10, 5, 7));
        for (Path file : files) {
            Files.createFile(file);
        }
        for (String foreign : List.of(
                "notes.txt",
                "20261122T031500Z-0000000000000000009.db.old",
                "20269922T031500Z-0000000000000000009.db",
                "20261122T031500Z-9999999999999999999.db",
                "20261122T031500Z-9.db")) {
            Files.createFile(directory.path().resolve(foreign));
        }
        assertThat(ListedFiles.in(directory).fulls())
                .containsExactly(
                        new BackupDirectory.Full(files.get(0), time, 9, 0, OptionalLong.empty(), 0),
                        new BackupDirectory.Full(files.get(1), time, 10, 4, OptionalLong.of(-1), 0),
                        new BackupDirectory.Full(files.get(2), time.plusSeconds(1), 10, 5, OptionalLong.of(0), 7));
        assertThat(files).isSorted();
        SegmentHeader header = new SegmentHeader(0xabc, -2, -3, 11, 17);
        Files.createFile(directory.segment(header));
        Files.createFile(directory.archive().resolve("0000000000000000000-0000000000000001-0000000000000001-1.log"));
        Segment segment = new Segment(directory.segment(header), 11, 0, -3, -2, 17, null, Position.OPEN);
        assertThat(ListedFiles.in(directory).segments()).containsExactly(segment);
        Segment uploaded = segment.uploaded(new Position(40, 20));
        assertThat(directory.segmentNamed(uploaded.file().getFileName().toString()))
                .isEqualTo(uploaded);

        List<Marker> markers = List.of(
                new Marker.Edge(-1, 2, new Position(3, 4)), new Marker.Conflict(5, -6), new Marker.Abandoned(-7));
        for (Marker marker : markers) {
            directory.mark(marker.name());
        }
        directory.mark("timeline-0000000000000001-0000000000000002-9999999999999999999-1");
        assertThat(ListedFiles.in(directory).markers()).hasSameElementsAs(markers);
    }

    @Test
    void shouldNotCreateTheBackupDirectory() {
        BackupDirectory directory = BackupDirectory.of(top.resolve("not-mounted"), 1, 5);
        assertThatThrownBy(directory::prepare).isInstanceOf(NoSuchFileException.class);
        assertThat(top.resolve("not-mounted")).doesNotExist();
    }

    private static BranchChoice find(Path directory) throws IOException {
        return BackupSource.of(directory, null).open(directory, WorkProgress.UNSEEN);
    }

    @Test
    void shouldFindTheClusterInADirectory() throws IOException {
        assertThatThrownBy(() -> find(top)).hasMessage(top + " has no full backup");
        BackupDirectory one = BackupDirectory.of(top, 1, 5);
        one.prepare();
        Files.createFile(one.full(Instant.EPOCH, 1, 1, 7));
        assertThat(find(top).placeOf(find(top).branchOf(7)))
                .isEqualTo(one.path().toString());
        assertThat(find(one.path()).branchOf(7).files().fulls()).hasSize(1);
        BackupDirectory other = BackupDirectory.of(top, 1, 2);
        other.prepare();
        Files.createFile(other.full(Instant.EPOCH, 1, 1, 8));
        assertThatThrownBy(() -> find(top).find(new Target.AtRevision(1), OptionalLong.empty(), false))
                .isInstanceOf(ArchiveException.class)
                .hasMessageContaining("has backups of 2 clusters; specify one of them")
                .hasMessageContaining("0000000000000002");
        Path file = Files.createFile(top.resolve("file"));
        assertThatThrownBy(() -> find(file)).hasMessage(file + " is not a backup directory");
    }
}
