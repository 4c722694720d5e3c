package dev.cairn.etcdutl;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.config.BackupSettings;
import dev.cairn.config.BucketUrl;
import dev.cairn.config.ConfigException;
import dev.cairn.config.UploadSettings;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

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

    /** The branches that are not abandoned, the newest last; empty if nothing can be restored from here. */
    List<Branch> liveBranches(Path scratch) throws IOException {
        Optional<BackupSource> backups = open();
        if (backups.isEmpty()) {
            return List.of();
        }
        try {
            return backups.get().open(scratch, WorkProgress.UNSEEN).branches().stream()
                    .filter(branch -> !branch.abandoned())
                    .toList();
        } catch (ArchiveException e) {
            // Missing or damaged backups must not prevent a restore from another place.
            return List.of();
        }
    }

    /**
     * Marks a branch as {@code backup choose} would. No file is deleted because of that, and if the branch's cluster
     * still runs, it removes the marker.
     */
    void abandon(Branch branch) throws IOException {
        BackupDirectory directory = BackupDirectory.named(settings.directory(), branch.directory());
        String marker = new Marker.Abandoned(branch.id()).name();
        UploadSettings upload = settings.upload();
        if (upload == null) {
            directory.mark(marker);
        } else {
            BackupBucket.open(upload.url(), upload.keyFile()).mark(directory, marker);
        }
    }
}
