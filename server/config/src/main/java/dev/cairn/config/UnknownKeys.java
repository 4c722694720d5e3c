package dev.cairn.config;

import java.util.ArrayList;
import java.util.Collections;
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
        String key = MeantOption.shortened(entry.prefix + entry.name);
        if (entry.value instanceof Map<?, ?> section) {
            judgeAll(key + ".", section, problem);
            return;
        }
        Option<?> meant = MeantOption.ofKey(key, entry.name).orElse(null);
        if (meant != null && IgnoredSettings.GUARDS.contains(meant)) {
            ignored.checkText(meant, textOf(entry.value), "the key " + key + problem);
        }
    }

    /** The first element stands for a list. Nested lists are not expanded, because aliases can make them huge. */
    private static String textOf(Object value) {
        if (value instanceof List<?> list) {
            return !list.isEmpty() && list.getFirst() instanceof String first ? first : "";
        }
        return value instanceof String || value instanceof Boolean ? value.toString() : "";
    }

    private boolean isSection(String key) {
        return known.stream().anyMatch(each -> each.startsWith(key + "."));
    }

    private ConfigNotice warning(String written) {
        String key = MeantOption.shortened(written);
        return nearest(key.toLowerCase(Locale.ROOT).replace('_', '-'))
                .map(nearest -> ConfigNotice.warn(MESSAGE, "path", path, "key", key, "nearest-known-key", nearest))
                .orElseGet(() -> ConfigNotice.warn(MESSAGE, "path", path, "key", key));
    }

    /** The key of the flag with this name, or else a key that is nearly the same. */
    private Optional<String> nearest(String key) {
        Option<?> flag = Options.byName(key.replaceFirst("^experimental-", ""));
        if (flag != null && flag.fileKey != null) {
            return Optional.of(flag.fileKey);
        }
        return Spelling.nearest(key, known);
    }
}
