package dev.cairn.config;

import dev.cairn.gotext.GoText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Immutable after class initialisation. One row of the option table: the names of a setting on the command line, in the
 * environment and in the file, how its text is parsed, and whether it has an effect.
 *
 * @param <T> the type of the value
 */
final class Option<T> {
    /** How the text of a value is parsed, and the type name in errors of the configuration file. */
    enum Kind {
        STRING("string"),
        BOOL("bool"),
        UNSIGNED("uint"),
        UNSIGNED_32("uint32"),
        SIGNED("int"),
        DURATION("time.Duration"),
        URLS("string"),
        /** URLs, or a star for all. */
        ORIGINS("string"),
        /** A comma-separated set in one text. */
        HOSTS("string"),
        /** A comma-separated list on the command line, a list in the file. */
        STRINGS("[]string"),
        CHOICE("string"),
        GATES("string"),
        /** An old flag that is parsed as a boolean and ignored. */
        IGNORED("bool");

        final String typeName;

        Kind(String typeName) {
            this.typeName = typeName;
        }

        /** Whether the flag takes a value only after an equals sign. */
        boolean standsAlone() {
            return this == BOOL || this == IGNORED;
        }
    }

    /** The headings of the help text. */
    enum Section {
        MEMBER("Member:"),
        CLUSTERING("Clustering:"),
        SECURITY("Security:"),
        AUTH("Auth:"),
        MONITORING("Profiling and Monitoring:"),
        LOGGING("Logging:"),
        TRACING("Distributed tracing:"),
        FEATURES("Features:"),
        /** Options that etcd does not have. */
        BACKUPS("Backups (not in etcd):"),
        OPERATIONS("Console, accounting and audit (not in etcd):"),
        UNSAFE("Unsafe feature:"),
        /** Parsed, but not listed. */
        UNLISTED("");

        final String heading;

        Section(String heading) {
            this.heading = heading;
        }
    }

    final String name;
    final Kind kind;
    final String defaultText;
    final Section section;
    final String help;
    private final List<String> choices;
    private final T defaultValue;

    @Nullable
    String fileKey;

    /** Why the option has no effect; empty if it has one. */
    String reason = "";

    @SuppressWarnings("unchecked") // The factory methods of Options pair each kind with its type.
    Option(String name, Kind kind, String defaultText, Section section, String help, String... choices) {
        this.name = name;
        this.kind = kind;
        this.defaultText = defaultText;
        this.section = section;
        this.help = help;
        this.choices = List.of(choices);
        this.fileKey = section == Section.UNLISTED ? null : name;
        try {
            this.defaultValue = (T) (defaultText.isEmpty() ? empty() : parse(defaultText));
        } catch (ConfigException e) {
            throw new IllegalStateException("default of --" + name + ": " + e.getMessage(), e);
        }
    }

    /**
     * Sets the key of the configuration file if it differs from the flag's name. Dots separate nested keys; null means
     * that files cannot set the option.
     */
    Option<T> key(@Nullable String key) {
        fileKey = key;
        return this;
    }

    /** The option is accepted. The help text and the log say that it has no effect, and why. */
    Option<T> withoutEffect(String why) {
        reason = why;
        return this;
    }

    boolean hasEffect() {
        return reason.isEmpty();
    }

    T defaultValue() {
        return defaultValue;
    }

    String environmentName() {
        return "ETCD_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    private Object empty() throws ConfigException {
        return switch (kind) {
            case STRING, CHOICE, IGNORED -> "";
            case GATES -> Map.of();
            default -> List.of();
        };
    }

    /** Parses a value from the command line or a variable. The exception's message does not name the option. */
    Object parse(String text) throws ConfigException {
        try {
            return parseKind(text);
        } catch (ConfigException e) {
            throw new ConfigException(e.getMessage(), e.getMessage().endsWith(GoSyntax.RANGE) ? e.hint() : hint());
        }
    }

    /** Says which values the option accepts. */
    String hint() {
        return switch (kind) {
            case STRING -> "expected text, which may need quotes in a file";
            case BOOL, IGNORED -> GoSyntax.BOOL_HINT;
            case UNSIGNED, UNSIGNED_32 -> numberHint("a whole number from 0");
            case SIGNED -> numberHint("a whole number");
            case DURATION -> GoSyntax.DURATION_HINT;
            case URLS, ORIGINS ->
                "expected URLs with a scheme and a port, separated by commas, such as "
                        + (defaultText.isEmpty() ? "http://localhost:2379" : defaultText);
            case HOSTS -> "expected one text with names separated by commas";
            case STRINGS -> "expected a list of texts, such as [a, b]";
            case CHOICE -> "expected one of " + String.join(", ", choices);
            case GATES ->
                "expected NAME=true or NAME=false, separated by commas; the names are "
                        + String.join(", ", FeatureGate.names());
        };
    }

    /** The help text has the unit. */
    private String numberHint(String number) {
        return "expected " + number + " without a unit. " + help
                + (name.contains("bytes") ? " 1 MiB is 1048576, and 1 GiB is 1073741824." : "");
    }

    private Object parseKind(String text) throws ConfigException {
        return switch (kind) {
            case STRING, IGNORED -> text;
            case BOOL -> GoSyntax.bool(text);
            case UNSIGNED -> GoSyntax.unsigned(text);
            case UNSIGNED_32 -> unsigned32(text);
            case SIGNED -> GoSyntax.signed(text);
            case DURATION -> duration(text);
            case URLS -> text.isEmpty() ? List.of() : List.copyOf(new TreeSet<>(EtcdUrl.parseList(text)));
            case ORIGINS -> text.isEmpty() ? List.of() : origins(text);
            case HOSTS, STRINGS -> text.isEmpty() ? List.of() : List.of(text.split(",", -1));
            case CHOICE -> choice(text);
            case GATES -> gates(text);
        };
    }

    private static Long unsigned32(String text) throws ConfigException {
        try {
            return GoSyntax.unsigned32(text);
        } catch (ConfigException e) {
            throw GoSyntax.strconvError("ParseUint", text, e);
        }
    }

    private static Duration duration(String text) throws ConfigException {
        try {
            return GoSyntax.duration(text);
        } catch (ConfigException e) {
            throw new ConfigException(GoSyntax.SYNTAX);
        }
    }

    private static List<String> origins(String text) throws ConfigException {
        if (text.equals("*")) {
            return List.of("*");
        }
        List<String> origins = new ArrayList<>();
        for (String part : text.split(",", -1)) {
            // Browsers leave out the default port, which the URL of a member must have.
            boolean lacksPort = part.trim().matches("[a-zA-Z][a-zA-Z0-9+.-]*://([\\w.-]+|\\[[0-9a-fA-F:.]+])");
            origins.add(lacksPort ? part.trim() : EtcdUrl.parse(part).text());
        }
        origins.sort(null);
        return origins;
    }

    private String choice(String text) throws ConfigException {
        if (choices.contains(text)) {
            return text;
        }
        if (this != Options.V2_DEPRECATION) {
            throw new ConfigException("invalid value");
        }
        // etcd parses the value as a list and names the first invalid part.
        for (String part : text.split(",", -1)) {
            if (!choices.contains(part)) {
                throw new ConfigException("invalid value " + GoText.quote(part));
            }
        }
        return text;
    }

    private static Map<String, Boolean> gates(String text) throws ConfigException {
        Map<String, Boolean> gates = new LinkedHashMap<>();
        for (String part : text.split(",", -1)) {
            if (part.isEmpty()) {
                continue;
            }
            String pair = part.trim();
            int equals = pair.indexOf('=');
            if (equals < 0) {
                throw new ConfigException("missing bool value for " + pair);
            }
            String gate = pair.substring(0, equals).trim();
            String value = pair.substring(equals + 1).trim();
            boolean on;
            try {
                on = GoSyntax.bool(value);
            } catch (ConfigException e) {
                throw new ConfigException("invalid value of " + gate + "=" + value
                        + ", err: strconv.ParseBool: parsing " + GoText.quote(value) + ": invalid syntax");
            }
            gates.put(gate, on);
        }
        // As in etcd, names are checked after all parts have been parsed.
        for (String gate : gates.keySet()) {
            if (!FeatureGate.names().contains(gate)) {
                throw new ConfigException("unrecognized feature gate: " + gate);
            }
        }
        return Map.copyOf(gates);
    }
}
