package dev.cairn.config;

import java.util.ArrayList;
import java.util.List;

/**
 * Immutable. A log line produced while the configuration is read. Notices are collected instead of logged, because the
 * configuration determines how to log.
 *
 * @param fields in the order in which they are printed
 */
public record ConfigNotice(Severity severity, String message, List<Field> fields) {
    /** The message of the line that shows the arguments. */
    public static final String RUNNING = "Running: ";

    /** The levels of a notice, named as in the log. */
    public enum Severity {
        INFO,
        WARN,
        FATAL
    }

    /** One structured value of the line: text, number, boolean or a list of texts. */
    public record Field(String key, Object value) {}

    public ConfigNotice {
        fields = List.copyOf(fields);
    }

    /** The same line with one more field. */
    public ConfigNotice with(String key, Object value) {
        List<Field> more = new ArrayList<>(fields);
        more.add(new Field(key, value));
        return new ConfigNotice(severity, message, more);
    }

    /** The line with which a member refuses to start. */
    static ConfigNotice refusal(String message, ConfigException error) {
        ConfigNotice line = fatal(message, "error", error.getMessage());
        return error.hint().isEmpty() ? line : line.with("hint", error.hint());
    }

    static ConfigNotice info(String message, Object... keysAndValues) {
        return new ConfigNotice(Severity.INFO, message, fields(keysAndValues));
    }

    static ConfigNotice warn(String message, Object... keysAndValues) {
        return new ConfigNotice(Severity.WARN, message, fields(keysAndValues));
    }

    static ConfigNotice fatal(String message, Object... keysAndValues) {
        return new ConfigNotice(Severity.FATAL, message, fields(keysAndValues));
    }

    private static List<Field> fields(Object[] keysAndValues) {
        List<Field> fields = new ArrayList<>(keysAndValues.length / 2);
        for (int i = 0; i < keysAndValues.length; i += 2) {
            fields.add(new Field((String) keysAndValues[i], keysAndValues[i + 1]));
        }
        return fields;
    }
}
