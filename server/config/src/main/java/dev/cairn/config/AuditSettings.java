package dev.cairn.config;

import dev.cairn.gotext.GoText;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Immutable. The options of the audit.
 *
 * @param enabled whether there is {@code --audit-log}; without it, only the console's changes are recorded
 * @param file null for the server's log
 * @param filesMax the number of rotated files to keep; 0 for all
 */
public record AuditSettings(
        boolean enabled, @Nullable Path file, List<Rule> rules, boolean sync, long bytesMax, long filesMax) {
    /** The logger of lines that go to the server's log. They are never sampled. */
    public static final String LOGGER = "audit";

    private static final String TO_LOG = "log";
    private static final long MEGABYTES_MAX = 1 << 20;

    /** The kinds of calls. */
    public enum Kind {
        READ,
        WRITE,
        LOGIN,
        ADMIN;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Conditions that are null hold for every call. Prefix and user may contain {@code %XX}. */
    public record Rule(
            boolean records,
            @Nullable Kind kind,
            @Nullable String user,
            @Nullable String prefix) {
        /** Reads {@code record} or {@code skip}, followed by conditions. */
        public static Rule parse(String text) throws ConfigException {
            List<String> words = List.of(text.strip().split("\\s+"));
            if (!List.of("record", "skip").contains(words.getFirst())) {
                throw invalid(text, "it must begin with record or skip");
            }
            Map<String, String> conditions = new HashMap<>();
            for (String word : words.subList(1, words.size())) {
                String[] pair = word.split("=", 2);
                if (pair.length < 2
                        || !List.of("kind", "user", "prefix").contains(pair[0])
                        || conditions.put(pair[0], pair[1]) != null) {
                    throw invalid(text, "conditions are kind=, user= and prefix=, once each; write a blank as %20");
                }
            }
            String named = conditions.get("kind");
            Kind kind = named == null
                    ? null
                    : Arrays.stream(Kind.values())
                            .filter(each -> each.text().equals(named))
                            .findAny()
                            .orElseThrow(() -> invalid(text, "kinds are read, write, login and admin"));
            return new Rule(words.getFirst().equals("record"), kind, conditions.get("user"), conditions.get("prefix"));
        }

        private static ConfigException invalid(String rule, String reason) {
            return new ConfigException("invalid rule " + GoText.quote(rule) + " in --audit-rules: " + reason);
        }
    }

    static AuditSettings of(Values values) throws ConfigException {
        String output = values.get(Options.AUDIT_LOG);
        boolean toFile = !output.isEmpty() && !output.equals(TO_LOG);
        List<Rule> rules = new ArrayList<>();
        for (String rule : values.get(Options.AUDIT_RULES)) {
            if (!rule.isBlank()) {
                rules.add(Rule.parse(rule));
            }
        }
        if (!rules.isEmpty() && output.isEmpty()) {
            throw new ConfigException("--audit-rules requires --audit-log");
        }
        for (Option<?> option : List.of(Options.AUDIT_SYNC, Options.AUDIT_MAX_MEGABYTES, Options.AUDIT_MAX_FILES)) {
            if (!toFile && !values.get(option).equals(option.defaultValue())) {
                throw new ConfigException("--" + option.name + " requires a file as --audit-log");
            }
        }
        if (output.equals(TO_LOG) && !values.get(Options.LOG_LEVEL).matches("(?i)|info|debug")) {
            throw new ConfigException("--audit-log=log requires --log-level=info or debug");
        }
        long megabytes = values.get(Options.AUDIT_MAX_MEGABYTES);
        if (megabytes < 1 || megabytes > MEGABYTES_MAX) {
            throw new ConfigException("--audit-max-megabytes must be from 1 to " + MEGABYTES_MAX);
        }
        try {
            return new AuditSettings(
                    !output.isEmpty(),
                    toFile ? Path.of(output) : null,
                    List.copyOf(rules),
                    values.get(Options.AUDIT_SYNC),
                    megabytes << 20,
                    values.get(Options.AUDIT_MAX_FILES));
        } catch (InvalidPathException e) {
            throw new ConfigException("invalid --audit-log: " + e.getMessage());
        }
    }
}
