package dev.cairn.backup.archive;

import dev.cairn.storage.directory.Link;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Two lines of one founding that were written at the same time, and so by two clusters. Like a {@link Link}, it is the
 * name of an empty file among the segments. Immutable.
 */
public record Conflict(long line, long other) {
    private static final Pattern NAME = Pattern.compile("conflict-([0-9a-f]{16})-([0-9a-f]{16})");

    /** Returns null for any other name. */
    public static @Nullable Conflict parse(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches()
                ? new Conflict(Long.parseUnsignedLong(parts.group(1), 16), Long.parseUnsignedLong(parts.group(2), 16))
                : null;
    }

    public String name() {
        return "conflict-" + BackupDirectory.hex(line) + '-' + BackupDirectory.hex(other);
    }
}
