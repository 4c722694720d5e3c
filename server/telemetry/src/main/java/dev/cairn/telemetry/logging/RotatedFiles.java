package dev.cairn.telemetry.logging;

import dev.cairn.config.LogRotation;
import dev.cairn.threads.ThreadPools;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rotated files of a {@link RotatingFile}: {@code etcd.log} becomes {@code etcd-2026-11-21T10-20-30.000.log} and,
 * if compression is enabled, {@code ...log.gz}. A separate thread, which ends when it is idle, compresses the files and
 * removes those that are too old or too many. Thread-safe.
 */
final class RotatedFiles {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH-mm-ss.SSS");
    private static final String COMPRESSED = ".gz";

    /** Maximum number of attempts to find an unused name, each with a time stamp one millisecond later. */
    private static final int NAME_ATTEMPTS_MAX = 1000;

    private final Path directory;
    private final String prefix;
    private final String extension;
    private final LogRotation rotation;
    private final Clock clock;
    private final ThreadPoolExecutor cleaner;

    /** @param timestamp the time in the name, always read as UTC, like etcd does, even if it is local time */
    private record Backup(Path file, String plainName, Instant timestamp) {
        boolean isCompressed() {
            return file.toString().endsWith(COMPRESSED);
        }
    }

    RotatedFiles(Path log, LogRotation rotation, Clock clock) {
        Path absolute = log.toAbsolutePath();
        String name = String.valueOf(absolute.getFileName());
        int dot = name.lastIndexOf('.');
        this.directory = absolute.resolveSibling("");
        this.extension = dot < 0 ? "" : name.substring(dot);
        this.prefix = name.substring(0, name.length() - extension.length()) + "-";
        this.rotation = rotation;
        this.clock = clock;
        // One pending run is enough, because each run checks all files.
        this.cleaner = ThreadPools.create("etcd-log-files", 1, 1);
        cleaner.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    }

    /** Returns an unused name for the log file that is full now. */
    Path nameFor(Instant now) throws IOException {
        ZoneId zone = rotation.localTime() ? clock.getZone() : ZoneOffset.UTC;
        for (int later = 0; later < NAME_ATTEMPTS_MAX; later++) {
            String time = TIME.format(now.plusMillis(later).atZone(zone));
            Path name = directory.resolve(prefix + time + extension);
            if (!Files.exists(name) && !Files.exists(Path.of(name + COMPRESSED))) {
                return name;
            }
        }
        throw new IOException("can't rename log file: too many files of this moment");
    }

    void tidyLater() {
        if (rotation.backupsMax() > 0 || rotation.daysMax() > 0 || rotation.compress()) {
            cleaner.execute(this::tidy);
        }
    }

    private void tidy() {
        for (Backup backup : tooManyOrTooOld()) {
            try {
                Files.deleteIfExists(backup.file());
            } catch (IOException e) {
                // The next run tries again. Logging continues even if old files cannot be removed.
            }
        }
        if (rotation.compress()) {
            for (Backup backup : backups()) {
                compress(backup);
            }
        }
    }

    private List<Backup> tooManyOrTooOld() {
        List<Backup> remove = new ArrayList<>();
        Instant oldest = clock.instant().minus(Duration.ofDays(rotation.daysMax()));
        Set<String> kept = new HashSet<>();
        for (Backup backup : backups()) {
            // A file and its partly written compressed copy count as one.
            boolean within = rotation.backupsMax() == 0
                    || kept.contains(backup.plainName())
                    || kept.size() < rotation.backupsMax();
            boolean young = rotation.daysMax() == 0 || !backup.timestamp().isBefore(oldest);
            if (within && young) {
                kept.add(backup.plainName());
            } else {
                remove.add(backup);
            }
        }
        return remove;
    }

    /** Sorted from newest to oldest. */
    private List<Backup> backups() {
        List<Backup> backups = new ArrayList<>();
        try (Stream<Path> files = Files.list(directory)) {
            files.filter(Files::isRegularFile).forEach(file -> {
                Backup backup = backup(file);
                if (backup != null) {
                    backups.add(backup);
                }
            });
        } catch (IOException e) {
            return List.of();
        }
        backups.sort(Comparator.comparing(Backup::timestamp).reversed());
        return backups;
    }

    private @Nullable Backup backup(Path file) {
        String name = String.valueOf(file.getFileName());
        String plain = name.endsWith(COMPRESSED) ? name.substring(0, name.length() - COMPRESSED.length()) : name;
        if (!plain.startsWith(prefix)
                || !plain.endsWith(extension)
                || plain.length() < prefix.length() + extension.length()) {
            return null;
        }
        String time = plain.substring(prefix.length(), plain.length() - extension.length());
        try {
            return new Backup(file, plain, LocalDateTime.parse(time, TIME).toInstant(ZoneOffset.UTC));
        } catch (DateTimeParseException e) {
            return null;
        }
    }

    private void compress(Backup backup) {
        if (backup.isCompressed()) {
            return;
        }
        Path target = Path.of(backup.file() + COMPRESSED);
        try {
            // Replace an incomplete file that a killed process has left.
            Files.deleteIfExists(target);
            Files.createFile(
                    target, PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(backup.file())));
            try (InputStream from = Files.newInputStream(backup.file());
                    OutputStream to = new java.util.zip.GZIPOutputStream(Files.newOutputStream(target))) {
                from.transferTo(to);
            }
            Files.delete(backup.file());
        } catch (IOException e) {
            try {
                Files.deleteIfExists(target);
            } catch (IOException again) {
                e.addSuppressed(again);
            }
        }
    }
}
