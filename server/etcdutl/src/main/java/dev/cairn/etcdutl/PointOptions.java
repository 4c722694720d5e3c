package dev.cairn.etcdutl;

import dev.cairn.backup.WorkProgress;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options that select a point in time to restore. */
final class PointOptions {
    /**
     * More revisions than a cluster writes while clients still remember old ones. The Kubernetes documentation
     * recommends this value.
     */
    static final long BUMP_DEFAULT = 1_000_000_000;

    private static final String LATEST = "latest";

    @Option(
            names = "--to-revision",
            paramLabel = "N",
            description = {
                "Restores the store as of revision N. FILE must be the --backup-dir or the --backup-url of a server.",
                "Without --bump-revision and --mark-compacted, bumps the revision by " + BUMP_DEFAULT + " and marks it",
                "as compacted."
            })
    private Optional<Long> revision = Optional.empty();

    @Option(
            names = "--to-time",
            paramLabel = "TIME",
            description = {
                "Like --to-revision, but as of a time in RFC 3339 format, such as 2026-11-22T03:15:00Z, or '" + LATEST
                        + "'.",
                "That is the default for a --backup-url."
            })
    private Optional<String> time = Optional.empty();

    /** Whether a point in time was requested. */
    boolean given() {
        return revision.isPresent() || time.isPresent();
    }

    /** Finds the full backup and the archived revisions that lead to the requested point. Reads the archive. */
    PointInTime find(Path directory, WorkProgress progress) throws IOException, CommandException {
        Target target = target();
        if (!Files.isDirectory(directory)) {
            throw new CommandException(
                    directory + " is not a backup directory; --to-revision and --to-time require one",
                    CommandException.BAD_ARGUMENTS);
        }
        return PointInTime.find(BackupDirectory.find(directory), target, progress);
    }

    /** The requested point; the newest state if there is none. */
    Target target() throws CommandException {
        if (revision.isPresent() && time.isPresent()) {
            throw new CommandException(
                    "--to-revision and --to-time are mutually exclusive", CommandException.BAD_ARGUMENTS);
        }
        if (revision.isPresent()) {
            if (revision.get() < 1) {
                throw new CommandException("--to-revision must be at least 1", CommandException.BAD_ARGUMENTS);
            }
            return new Target.AtRevision(revision.get());
        }
        String text = time.orElse(LATEST);
        if (text.equals(LATEST)) {
            return new Target.Latest();
        }
        try {
            Instant instant = OffsetDateTime.parse(text).toInstant();
            return new Target.AtTime(instant);
        } catch (DateTimeParseException e) {
            throw new CommandException(
                    "invalid --to-time " + text + ", expected a time such as 2026-11-22T03:15:00Z",
                    CommandException.BAD_ARGUMENTS);
        }
    }
}
