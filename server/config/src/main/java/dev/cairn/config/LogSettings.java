package dev.cairn.config;

import java.util.List;
import java.util.Optional;

/**
 * Immutable. The configuration of the log.
 *
 * @param level debug, info, warn, error, panic or fatal
 * @param format json or console
 * @param outputs stderr, stdout, file paths, or {@link #JOURNAL} alone
 * @param rotation when files are rotated; empty for never
 */
public record LogSettings(String level, String format, List<String> outputs, Optional<LogRotation> rotation) {
    /** The output that selects the systemd journal. */
    public static final String JOURNAL = "systemd/journal";

    /** Discards everything. If it is among the outputs, the others are ignored. */
    static final String NOWHERE = "/dev/null";

    private static final List<String> LEVELS =
            List.of("", "debug", "info", "warn", "warning", "error", "dpanic", "panic", "fatal");

    /** Used until the configuration has been read, and when it is invalid. */
    public static final LogSettings DEFAULT = new LogSettings("info", "json", List.of("stderr"), Optional.empty());

    public LogSettings {
        outputs = List.copyOf(outputs);
    }

    static boolean isLevel(String level) {
        return LEVELS.contains(level) || LEVELS.contains(level.toLowerCase(java.util.Locale.ROOT));
    }
}
