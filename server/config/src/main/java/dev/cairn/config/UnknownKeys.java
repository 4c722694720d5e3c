package dev.cairn.config;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Warns of the keys of a configuration file that have no effect. etcd ignores them in silence, so a misspelled key
 * leaves its option at the default. A key that spells a protection, in the wrong place or nearly right, is judged by
 * {@link IgnoredSettings}. Confined to one call.
 */
final class UnknownKeys {
    private static final String MESSAGE = "ignored unknown key in the configuration file";
    static final int WARNINGS_MAX = 32;

    /** Longer than every known key. */
    private static final int KEY_LENGTH_MAX = 100;

    /** A name counts as a misspelling if at most one in this many of its letters is wrong. */
    private static final int LETTERS_PER_MISTAKE = 6;

    /** @param prefix the keys of the enclosing sections, each followed by a dot */
    private record Entry(String prefix, String name, Object value) {}

    private final List<Entry> unknown = new ArrayList<>();

    /** Aliases can make a section appear many times, or inside itself. */
    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

    private final List<String> known = Options.all().stream()
            .map(option -> option.fileKey)
            .filter(Objects::nonNull)
            .toList();
    private final String path;
    private final IgnoredSettings ignored;

    private UnknownKeys(String path, IgnoredSettings ignored) {
        this.path = path;
        this.ignored = ignored;
    }

    /** @param dropped the parts of the file that are not in the document */
    static void check(
            String path,
            Map<?, ?> document,
            List<Map<?, ?>> dropped,
            IgnoredSettings ignored,
            List<ConfigNotice> notices)
            throws ConfigException {
        UnknownKeys keys = new UnknownKeys(path, ignored);
        keys.collect("", document);
        keys.unknown.stream()
                .limit(WARNINGS_MAX)
                .forEach(entry -> notices.add(keys.warning(entry.prefix + entry.name)));
        for (Entry entry : keys.unknown) {
            keys.judge(entry, " is unknown, and has no effect");
        }
        for (Map<?, ?> part : dropped) {
            keys.judgeAll("", part, " has no effect in a second document, or in a section that is repeated later");
        }
    }

    private void collect(String prefix, Map<?, ?> section) {
        visited.add(section);
        for (Map.Entry<?, ?> entry : section.entrySet()) {
            String name = String.valueOf(entry.getKey());
            String key = prefix + name.toLowerCase(Locale.ROOT);
            // A dot in a name does not select a section.
            boolean plain = !name.contains(".");
            if (entry.getValue() == null || plain && known.contains(key)) {
                continue;
            }
            if (plain && entry.getValue() instanceof Map<?, ?> nested && isSection(key)) {
                collect(key + ".", nested);
            } else {
                unknown.add(new Entry(prefix, name, entry.getValue()));
            }
        }
    }

    private void judgeAll(String prefix, Map<?, ?> section, String problem) throws ConfigException {
        if (!visited.add(section)) {
            return;
        }
        for (Map.Entry<?, ?> entry : section.entrySet()) {
            if (entry.getValue() != null) {
                judge(new Entry(prefix, String.valueOf(entry.getKey()), entry.getValue()), problem);
            }
        }
    }

    private void judge(Entry entry, String problem) throws ConfigException {
        String key = shortened(entry.prefix + entry.name);
        if (entry.value instanceof Map<?, ?> section) {
            judgeAll(key + ".", section, problem);
            return;
        }
        // The sections for clients and for peers have keys of the same names.
        boolean forPeers = letters(key).contains("peer");
        Option<?> meant = misspelt(entry.name, forPeers)
                .or(() -> abbreviated(entry.name, forPeers))
                .orElse(null);
        if (meant != null && IgnoredSettings.GUARDS.contains(meant)) {
            ignored.checkText(meant, textOf(entry.value), "the key " + key + problem);
        }
    }

    /** The option whose flag, variable or key is nearly this name. */
    static Optional<Option<?>> misspelt(String written, boolean forPeers) {
        String name = lastLetters(written);
        Option<?> nearest = Collections.min(
                Options.all(),
                Comparator.<Option<?>>comparingInt(option -> mistakes(name, option))
                        .thenComparing(option -> option.name.startsWith("peer") != forPeers));
        return mistakes(name, nearest) <= name.length() / LETTERS_PER_MISTAKE ? Optional.of(nearest) : Optional.empty();
    }

    /** The protection whose flag has all of the name's several words, such as {@code ca-file} of etcd 3.3. */
    private static Optional<Option<?>> abbreviated(String written, boolean forPeers) {
        List<String> words = words(written);
        return IgnoredSettings.GUARDS.stream()
                .filter(option -> words.size() > 1 && words(flagOf(option)).containsAll(words))
                .min(Comparator.comparing(option -> option.name.startsWith("peer") != forPeers));
    }

    /** The allowed names of clients have only a key, which lacks a word that the flag for peers has. */
    private static String flagOf(Option<?> option) {
        return option == Options.CLIENT_CERT_ALLOWED_CN ? "client-cert-allowed-cn" : option.name;
    }

    private static List<String> words(String name) {
        return List.of(shortened(name).toLowerCase(Locale.ROOT).split("[-_]", -1));
    }

    /** The first element stands for a list. Nested lists are not expanded, because aliases can make them huge. */
    private static String textOf(Object value) {
        if (value instanceof List<?> list) {
            return !list.isEmpty() && list.get(0) instanceof String first ? first : "";
        }
        return value instanceof String || value instanceof Boolean ? value.toString() : "";
    }

    /** How far a name is from the option's flag, variable or key, whichever is nearest. */
    private static int mistakes(String name, Option<?> option) {
        return Math.min(
                Spelling.distance(
                        name.startsWith("etcd") ? name.substring("etcd".length()) : name, lastLetters(option.name)),
                Spelling.distance(name, lastLetters(Objects.requireNonNullElse(option.fileKey, option.name))));
    }

    private static String lastLetters(String key) {
        return letters(shortened(key.substring(key.lastIndexOf('.') + 1)));
    }

    private static String letters(String name) {
        return name.toLowerCase(Locale.ROOT).replace("-", "").replace("_", "");
    }

    private static String shortened(String key) {
        return key.substring(0, Math.min(key.length(), KEY_LENGTH_MAX));
    }

    private boolean isSection(String key) {
        return known.stream().anyMatch(each -> each.startsWith(key + "."));
    }

    private ConfigNotice warning(String written) {
        String key = shortened(written);
        return nearest(key.toLowerCase(Locale.ROOT).replace('_', '-'))
                .map(nearest -> ConfigNotice.warn(MESSAGE, "path", path, "key", key, "nearest-known-key", nearest))
                .orElseGet(() -> ConfigNotice.warn(MESSAGE, "path", path, "key", key));
    }

    /** The key of the flag with this name, or else a key that differs in half of the characters at most. */
    private Optional<String> nearest(String key) {
        Option<?> flag = Options.byName(key.replaceFirst("^experimental-", ""));
        if (flag != null && flag.fileKey != null) {
            return Optional.of(flag.fileKey);
        }
        return known.stream()
                .min(Comparator.comparingInt(each -> Spelling.distance(key, each)))
                .filter(each -> Spelling.distance(key, each) <= key.length() / 2);
    }
}
