package dev.cairn.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of scheduled backups. Immutable.
 *
 * @param directory must exist; each cluster has its own subdirectory
 * @param interval between two full backups
 * @param retention the number of full backups to keep; 0 for all
 * @param bytesPerSecond the rate limit of a full backup; 0 for none
 * @param archive whether the revisions between full backups are kept too
 * @param upload null if backups stay in the directory
 */
public record BackupSettings(
        Path directory,
        Duration interval,
        long retention,
        long bytesPerSecond,
        boolean archive,
        @Nullable UploadSettings upload) {
    /** Empty without {@code --backup-dir}. The values must have been validated. */
    static Optional<BackupSettings> of(Values values) {
        String directory = values.get(Options.BACKUP_DIR);
        try {
            return directory.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new BackupSettings(
                            Path.of(directory),
                            values.get(Options.BACKUP_INTERVAL),
                            values.get(Options.BACKUP_RETENTION),
                            values.get(Options.BACKUP_RATE_LIMIT),
                            values.get(Options.BACKUP_ARCHIVE),
                            UploadSettings.of(values)));
        } catch (ConfigException e) {
            throw new IllegalStateException(e);
        }
    }
}
