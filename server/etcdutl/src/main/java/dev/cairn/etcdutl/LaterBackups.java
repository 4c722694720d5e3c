package dev.cairn.etcdutl;

import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.etcdutl.member.MemberRestore;
import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.files.Directories;
import dev.cairn.storage.directory.RestoreNote;
import dev.cairn.storage.install.DatabaseTables;
import dev.cairn.storage.snapshot.DatabaseFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Compares the file of a {@code member restore} with the member's own backups. The cluster may have run on since the
 * export, or have been restored meanwhile. Used once, by the main thread.
 */
final class LaterBackups implements MemberRestore.Hindsight {
    private final Optional<OwnBackups> own;
    private final PrintWriter out;
    private final PrintWriter err;
    private List<BackupSource> places = List.of();
    private long highestRevision;
    private RestoreLosses losses = RestoreLosses.NONE;
    private OptionalLong replaced = OptionalLong.empty();

    LaterBackups(Optional<OwnBackups> own, PrintWriter out, PrintWriter err) {
        this.own = own;
        this.out = out;
        this.err = err;
    }

    @Override
    public void compare(Path file, Optional<RestoreNote> note) throws IOException {
        try {
            places = own.isPresent() ? own.get().openAll() : List.of();
            for (BackupSource place : places) {
                highestRevision = Math.max(highestRevision, place.known().highestRevision());
                if (note.isPresent()) {
                    compare(place, file, note.get());
                }
            }
        } catch (IOException e) {
            // The file may be all that is left.
            err.println("Warning: the file is not compared with this member's backups: " + Main.reason(e));
        }
        if (note.isEmpty()) {
            return;
        }
        if (!losses.access().isEmpty() && !note.get().undoesAccess()) {
            throw new IOException("the restore would give access back, because after the export:"
                    + RestoreLosses.list(losses.access())
                    + "\nExport the point again with --users, and restore that file on all members");
        }
        losses.notes(note.get().revision(), PointOptions.Users.THEN).forEach(err::println);
    }

    /** Of a bucket and a directory, the one that reaches further counts. */
    private void compare(BackupSource place, Path file, RestoreNote note) throws IOException {
        Path scratch = Files.createTempDirectory("cairn-backup-");
        try (BoltFile database = DatabaseFile.openPages(file);
                ProgressLine progress = new ProgressLine(err)) {
            BranchChoice backups = place.openUnlessEmpty(scratch, progress)
                    .filter(branches -> branches.knows(note.branch()))
                    .orElse(null);
            if (backups == null) {
                return;
            }
            Branch today = RestoreLosses.successor(backups, backups.branchOf(note.branch()));
            RestoreLosses found = RestoreLosses.until(
                    backups,
                    today,
                    note.revision(),
                    new DatabaseTables(database),
                    /* skipHashCheck= */ false,
                    progress);
            if (reach(found) >= reach(losses)) {
                losses = found;
                replaced = OptionalLong.of(today.id());
            }
        } finally {
            Directories.deleteTree(scratch);
        }
    }

    private static long reach(RestoreLosses losses) {
        return losses.newest() == null ? 0 : losses.newest().index();
    }

    @Override
    public long highestRevision() {
        return highestRevision;
    }

    @Override
    public Duration leaseWait() {
        return losses.leaseWait();
    }

    @Override
    public void abandonOldBranch() {
        replaced.ifPresent(branch -> OwnBackups.abandon(() -> places, branch, out, err));
    }
}
