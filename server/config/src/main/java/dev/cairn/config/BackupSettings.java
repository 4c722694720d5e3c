package dev.cairn.config;

import java.nio.file.Path;
import java.time.Duration;

/**
 * The configuration of scheduled backups. Immutable.
 *
 * @param directory must exist; each cluster has its own subdirectory
 * @param interval between two full backups
 * @param retention the number of full backups to keep; 0 for all
 * @param bytesPerSecond the rate limit of a full backup; 0 for none
 * @param archive whether the revisions between full backups are kept too
 */
public record BackupSettings(Path directory, Duration interval, long retention, long bytesPerSecond, boolean archive) {}
