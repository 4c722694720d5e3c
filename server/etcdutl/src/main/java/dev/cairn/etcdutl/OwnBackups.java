package dev.cairn.etcdutl;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.BucketUrl;
import dev.cairn.config.ConfigException;
import dev.cairn.config.UploadSettings;
import dev.cairn.files.Directories;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The place to which a member writes its backups: its bucket if it has one, and otherwise its directory. Immutable.
 */
record OwnBackups(BackupSettings settings) {
    /** Whether a restore from this source reads the place that the restored cluster will write. */
    boolean isAt(BackupPlace source) throws IOException, ConfigException {
        UploadSettings upload = settings.upload();
        if (upload == null) {
            return !source.isBucket()
                    && Files.isDirectory(settings.directory())
                    && Files.exists(Path.of(source.argument()))
                    && Files.isSameFile(settings.directory(), Path.of(source.argument()));
        }
        if (!source.isBucket()) {
            return false;
        }
        BucketUrl url = BucketUrl.parse(source.argument());
        return url.bucket().equals(upload.url().bucket())
                && url.path().equals(upload.url().path())
                && Objects.equals(url.endpoint(), upload.url().endpoint());
    }

    /** Empty if the directory does not exist yet. */
    Optional<BackupSource> open() throws IOException {
        UploadSettings upload = settings.upload();
        if (upload != null) {
            return Optional.of(BackupSource.of(BackupBucket.open(upload.url(), upload.keyFile())));
        }
        return Files.exists(settings.directory())
                ? Optional.of(BackupSource.of(settings.directory(), null))
                : Optional.empty();
    }

    /** The bucket, and the directory too, which is ahead of it if the members share it. */
    List<BackupSource> openAll() throws IOException {
        List<BackupSource> all = new ArrayList<>();
        if (settings.upload() != null) {
            all.add(open().orElseThrow());
        }
        if (settings.upload() == null || Files.exists(settings.directory())) {
            all.add(BackupSource.of(settings.directory(), null));
        }
        return all;
    }

    /** The branches that are not abandoned, the newest last; empty if nothing can be restored from here. */
    List<Branch> liveBranches(Path scratch) throws IOException {
        Optional<BackupSource> backups = open();
        if (backups.isEmpty()) {
            return List.of();
        }
        try {
            return backups.get().open(scratch, WorkProgress.UNSEEN).live();
        } catch (ArchiveException e) {
            // Missing or damaged backups must not prevent a restore from another place.
            return List.of();
        }
    }

    /** The sources that an old cluster's branch may be in. */
    interface Places {
        List<BackupSource> open() throws IOException, ConfigException;
    }

    /**
     * Marks the branch with this timeline as {@code backup choose} would, wherever it is. The new cluster takes the
     * place of that one, and of no other. A failure only leaves the choice to the operator.
     *
     * <p>Call this before the new files are put in place, because the repetition of a killed command only completes
     * that. If they never are, the branch is still restored by default, and its cluster removes the mark when it runs.
     */
    static void abandon(Places places, long timeline, PrintWriter out, PrintWriter err) {
        try {
            Set<String> marked = new TreeSet<>();
            for (BackupSource place : places.open()) {
                abandon(place, timeline).ifPresent(marked::add);
            }
            marked.forEach(id -> out.println(
                    "Marked branch " + id + " as abandoned. You can still restore from it with --branch=" + id + "."));
        } catch (IOException | ConfigException e) {
            err.println("Warning: cannot mark the backups of the old cluster as abandoned (" + Main.reason(e)
                    + "); run 'etcdutl backup choose' when the cluster serves.");
        }
    }

    private static Optional<String> abandon(BackupSource place, long timeline) throws IOException {
        Path scratch = Files.createTempDirectory("cairn-backup-");
        try {
            Optional<BranchChoice> choice =
                    place.openUnlessEmpty(scratch, WorkProgress.UNSEEN).filter(branches -> branches.knows(timeline));
            if (choice.isEmpty()) {
                return Optional.empty();
            }
            Branch branch = choice.get().branchOf(timeline);
            choice.get().abandon(branch);
            return Optional.of(BackupDirectory.hex(branch.id()));
        } finally {
            Directories.deleteTree(scratch);
        }
    }
}
