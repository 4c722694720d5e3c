package dev.cairn.etcdutl;

import dev.cairn.backup.archive.Target;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select a point in time to restore. */
final class PointOptions {
    private static final String LATEST = "latest";

    @Option(
            names = "--to-revision",
            paramLabel = "N",
            description = "Restores the store as of revision N, from the --backup-dir or the --backup-url of a server.")
    private Optional<Long> revision = Optional.empty();

    @Option(
            names = "--to-time",
            paramLabel = "TIME",
            description = {
                "Like --to-revision, but as of a time in RFC 3339 format, such as 2026-11-22T03:15:00Z, or '" + LATEST
                        + "'.",
                "That is the default."
            })
    private Optional<String> time = Optional.empty();

    @Option(
            names = "--branch",
            paramLabel = "ID",
            description = "The cluster to restore, where several have written backups. 'backup list' shows them.")
    private Optional<String> branch = Optional.empty();

    /** Whose users and roles a restored cluster gets. */
    enum Users {
        THEN,
        NOW
    }

    @Option(
            names = "--users",
            paramLabel = "then|now",
            description =
                    "Restores the users and roles of the point, or keeps the newest. Needed if access was taken away.")
    private Optional<String> users = Optional.empty();

    /** Null if the operator has not chosen. */
    @Nullable
    Users users() throws CommandException {
        return switch (users.orElse(null)) {
            case null -> null;
            case "then" -> Users.THEN;
            case "now" -> Users.NOW;
            default -> throw new CommandException("--users must be 'then' or 'now'", CommandException.BAD_ARGUMENTS);
        };
    }

    OptionalLong branch() throws CommandException {
        return branch.isEmpty() ? OptionalLong.empty() : OptionalLong.of(branchId(branch.get()));
    }

    static long branchId(String text) throws CommandException {
        if (!text.matches("[0-9a-f]{16}")) {
            throw new CommandException("--branch must have 16 hex digits", CommandException.BAD_ARGUMENTS);
        }
        return Long.parseUnsignedLong(text, 16);
    }

    /** Whether a point in time was requested. */
    boolean given() {
        return revision.isPresent() || time.isPresent() || branch.isPresent() || users.isPresent();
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
            return new Target.Latest(Instant.now());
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
