package dev.cairn.it.backup;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The backup directory of a server with scheduled backups. */
public final class Backups {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final Path directory;

    public Backups(Path directory) {
        this.directory = directory;
    }

    /** Waits for a full backup that contains this revision; if there are several, any of them is returned. */
    public Full awaitFull(long revision, ServerProcess server) throws IOException {
        server.await(
                "a full backup of revision " + revision,
                LIMIT,
                () -> full(revision).isPresent());
        return full(revision).orElseThrow();
    }

    /** Waits until a restore to this point is possible. */
    public void awaitReached(Target target, ServerProcess server) {
        server.await(target + " in the archive", LIMIT, () -> reaches(target));
    }

    /** The full backups of the only branch. */
    public List<Full> fulls() throws IOException {
        return open().branches().get(0).files().fulls();
    }

    public BranchChoice open() throws IOException {
        return BackupSource.of(directory, null).open(directory, WorkProgress.UNSEEN);
    }

    public PointInTime find(Target target) throws IOException {
        return open().find(target, OptionalLong.empty(), false).point();
    }

    private Optional<Full> full(long revision) throws IOException {
        try {
            return fulls().stream().filter(full -> full.revision() >= revision).findFirst();
        } catch (ArchiveException notYet) {
            return Optional.empty();
        }
    }

    private boolean reaches(Target target) {
        try {
            find(target);
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }
}
