package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.gotext.GoErrors;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets a member that writes no backups see whether it could, and whether its directory is the writer's. It writes
 * nothing. One thread at a time runs it; any thread reads.
 */
final class StandbyCheck {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private boolean hasRun;
    private long lastNanos;
    private volatile String problem = "";
    private volatile long newestSeconds;

    /** Why this member could not write to the directory; empty if it knows no reason. */
    String problem() {
        return problem;
    }

    /** The time of the newest full backup in the directory; -1 if there is none, and 0 if that is unknown. */
    long newestSeconds() {
        return newestSeconds;
    }

    void run(BackupDirectory directory, long nowNanos) {
        if (hasRun && nowNanos - lastNanos < INTERVAL_NANOS) {
            return;
        }
        hasRun = true;
        lastNanos = nowNanos;
        try {
            directory.requireTop();
            for (Path level : List.of(directory.top(), directory.path(), directory.archive())) {
                if (Files.exists(level) && !(Files.isWritable(level) && Files.isReadable(level))) {
                    throw new AccessDeniedException(level.toString());
                }
            }
            AtomicLong newest = new AtomicLong(-1);
            BackupDirectory.forEachName(directory.path(), name -> {
                Full full = directory.fullNamed(name);
                if (full != null) {
                    newest.accumulateAndGet(full.time().getEpochSecond(), Math::max);
                }
            });
            newestSeconds = newest.get();
            problem = "";
        } catch (IOException e) {
            newestSeconds = 0;
            problem = GoErrors.text(e);
        }
    }

    /** The member writes, so what it has seen is out of date when it stands by again. */
    void forget() {
        hasRun = false;
        newestSeconds = 0;
        problem = "";
    }
}
