package dev.cairn.etcdutl;

import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.remote.SnapshotDownload;
import dev.cairn.config.BucketUrl;
import dev.cairn.config.ConfigException;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The argument of a command that reads backups: a path or a URL.
 *
 * @param keyFile null if the backups are not encrypted
 */
record BackupPlace(String argument, @Nullable Path keyFile) {
    static final String KEY_FILE_HELP = "Path to the keys of encrypted backups.";

    boolean isBucket() {
        return BucketUrl.isUrl(argument);
    }

    /** Without the parameters of a URL. */
    String text() throws ConfigException {
        return isBucket() ? BucketUrl.parse(argument).toString() : argument;
    }

    /** Whether the place has the backups of a cluster, and is not one snapshot. */
    boolean isPointInTime(PointOptions point) throws CommandException, ConfigException {
        if (isBucket()) {
            boolean snapshot = SnapshotDownload.isSnapshot(BucketUrl.parse(argument));
            if (snapshot && point.given()) {
                throw new CommandException(
                        text() + " is one snapshot; --to-revision and --to-time require the --backup-url",
                        CommandException.BAD_ARGUMENTS);
            }
            return !snapshot;
        }
        Path file = Path.of(argument);
        if (BackupSource.isSelector(file)) {
            return true;
        }
        if (!Files.exists(file)) {
            throw new CommandException("open " + file + ": no such file or directory", CommandException.FAILURE);
        }
        if (point.given() && !Files.isDirectory(file)) {
            throw new CommandException(
                    file + " is not a backup directory; --to-revision and --to-time require one",
                    CommandException.BAD_ARGUMENTS);
        }
        return Files.isDirectory(file);
    }

    BackupSource backups() throws IOException, ConfigException {
        return isBucket()
                ? BackupSource.of(BackupBucket.open(BucketUrl.parse(argument), keyFile))
                : BackupSource.of(Path.of(argument), keyFile == null ? null : BackupBucket.encryption(keyFile));
    }

    /** The place as one snapshot. */
    RestoredDirectory.Source snapshot(boolean skipHashCheck, WorkProgress progress)
            throws IOException, ConfigException {
        BackupBucket bucket = isBucket() ? BackupBucket.open(BucketUrl.parse(argument), keyFile) : null;
        return new RestoredDirectory.Source() {
            private @Nullable DatabaseFile opened;

            @Override
            public TableSource open(Path scratch) throws IOException {
                Path file;
                if (bucket != null) {
                    file = SnapshotDownload.fetch(bucket, scratch);
                } else if (keyFile != null) {
                    file = SnapshotDownload.decrypt(Path.of(argument), BackupBucket.encryption(keyFile), scratch);
                } else if (argument.endsWith(".db.enc")) {
                    throw new IOException(argument + " is encrypted; specify the key with --backup-key-file");
                } else {
                    file = Path.of(argument);
                }
                DatabaseFile content = DatabaseFile.open(file, skipHashCheck, progress);
                opened = content;
                return content;
            }

            @Override
            public void close() throws IOException {
                if (opened != null) {
                    opened.close();
                }
            }
        };
    }
}
