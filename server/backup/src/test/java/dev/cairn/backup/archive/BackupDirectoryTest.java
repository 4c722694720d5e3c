package dev.cairn.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.backup.remote.BackupSource;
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
        assertThat(directory.fulls()).isEmpty();
        assertThat(directory.segments()).isEmpty();
        directory.prepare();
        directory.prepare();
        Instant time = Instant.parse("2026-11-22T03:15:00Z");
        List<Path> files = List.of(
                directory.full(time, 9, 3, OptionalLong.empty()),
                directory.full(time, 10, 4, OptionalLong.of(-1)),
                directory.full(time.plusSeconds(1), 10, 5, OptionalLong.of(7)));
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
        assertThat(directory.fulls())
                .containsExactly(
                        new BackupDirectory.Full(files.get(0), time, 9, 3, OptionalLong.empty()),
                        new BackupDirectory.Full(files.get(1), time, 10, 4, OptionalLong.of(-1)),
                        new BackupDirectory.Full(files.get(2), time.plusSeconds(1), 10, 5, OptionalLong.of(7)));
        assertThat(files).isSorted();
        SegmentHeader header = new SegmentHeader(0xabc, -2, -3, 11, 17);
        Files.createFile(directory.segment(header));
        Files.createFile(directory.archive().resolve("0000000000000000000-0000000000000001-0000000000000001-1.log"));
        assertThat(directory.segments())
                .containsExactly(new BackupDirectory.Segment(directory.segment(header), 11, -3, -2, 17));
    }

    @Test
    void shouldNotCreateTheBackupDirectory() {
        BackupDirectory directory = BackupDirectory.of(top.resolve("not-mounted"), 1, 5);
        assertThatThrownBy(directory::prepare).isInstanceOf(NoSuchFileException.class);
        assertThat(top.resolve("not-mounted")).doesNotExist();
    }

    private static BackupSource.Founding find(Path directory) throws IOException {
        return BackupSource.of(directory, null).foundings().get(0);
    }

    @Test
    void shouldFindTheClusterInADirectory() throws IOException {
        assertThatThrownBy(() -> find(top)).hasMessage(top + " has no full backup");
        BackupDirectory one = BackupDirectory.of(top, 1, 5);
        one.prepare();
        Files.createFile(one.full(Instant.EPOCH, 1, 1, OptionalLong.empty()));
        assertThat(find(top).place()).isEqualTo(one.path().toString());
        assertThat(find(one.path()).files().fulls()).hasSize(1);
        BackupDirectory other = BackupDirectory.of(top, 1, 2);
        other.prepare();
        Files.createFile(other.full(Instant.EPOCH, 1, 1, OptionalLong.empty()));
        assertThatThrownBy(() ->
                        BackupSource.of(top, null).find(new Target.AtRevision(1), false, top, WorkProgress.UNSEEN))
                .isInstanceOf(ArchiveException.class)
                .hasMessageContaining("has backups of 2 clusters; specify one of them")
                .hasMessageContaining("0000000000000002");
        Path file = Files.createFile(top.resolve("file"));
        assertThatThrownBy(() -> find(file)).hasMessage(file + " is not a backup directory");
    }
}
