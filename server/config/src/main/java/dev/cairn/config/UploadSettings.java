package dev.cairn.config;

import dev.cairn.gotext.GoDuration;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of uploads of scheduled backups. Immutable.
 *
 * @param interval how long a segment of the archive stays open, and so is not uploaded
 * @param retention the number of full backups to keep in the bucket; 0 for all
 * @param keyFile null for uploads without encryption
 */
public record UploadSettings(
        BucketUrl url,
        Duration interval,
        long retention,
        @Nullable Path keyFile) {
    private static final long AS_IN_THE_DIRECTORY = -1;
    private static final Duration INTERVAL_MIN = Duration.ofSeconds(1);

    /** Null without {@code --backup-url}. */
    static @Nullable UploadSettings of(Values values) throws ConfigException {
        String url = values.get(Options.BACKUP_URL);
        if (url.isEmpty()) {
            for (Option<?> option :
                    List.of(Options.BACKUP_KEY_FILE, Options.BACKUP_UPLOAD_INTERVAL, Options.BACKUP_UPLOAD_RETENTION)) {
                if (!values.get(option).equals(option.defaultValue())) {
                    throw new ConfigException("--" + option.name + " requires --backup-url");
                }
            }
            return null;
        }
        if (values.get(Options.BACKUP_DIR).isEmpty()) {
            throw new ConfigException("--backup-url requires --backup-dir, where backups wait for their upload");
        }
        Duration interval = values.get(Options.BACKUP_UPLOAD_INTERVAL);
        if (interval.compareTo(INTERVAL_MIN) < 0) {
            throw new ConfigException(
                    "--backup-upload-interval must be at least 1s (set to " + GoDuration.format(interval) + ")");
        }
        if (!values.get(Options.BACKUP_ARCHIVE) && !interval.equals(Options.BACKUP_UPLOAD_INTERVAL.defaultValue())) {
            throw new ConfigException("--backup-upload-interval requires --backup-archive");
        }
        long retention = values.get(Options.BACKUP_UPLOAD_RETENTION);
        if (retention < AS_IN_THE_DIRECTORY) {
            throw new ConfigException("--backup-upload-retention must be at least -1 (set to " + retention + ")");
        }
        String keyFile = values.get(Options.BACKUP_KEY_FILE);
        try {
            return new UploadSettings(
                    BucketUrl.parse(url),
                    interval,
                    retention == AS_IN_THE_DIRECTORY ? values.get(Options.BACKUP_RETENTION) : retention,
                    keyFile.isEmpty() ? null : Path.of(keyFile));
        } catch (ConfigException e) {
            throw new ConfigException("--backup-url: " + e.getMessage());
        } catch (InvalidPathException e) {
            throw new ConfigException("invalid --backup-key-file: " + e.getMessage());
        }
    }
}
