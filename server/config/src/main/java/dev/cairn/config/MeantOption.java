package dev.cairn.config;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/**
 * Finds the option that an unknown key or variable stands for. The result can refuse a start, so it allows fewer
 * mistakes than the hints of {@link Spelling}. Stateless.
 */
final class MeantOption {
    /** Longer than every known key. */
    private static final int KEY_LENGTH_MAX = 100;

    /** A name counts as a misspelling if at most one in this many of its letters is wrong. */
    private static final int LETTERS_PER_MISTAKE = 6;

    private MeantOption() {}

    /** @param key the name with its sections */
    static Optional<Option<?>> ofKey(String key, String name) {
        // The sections for clients and for peers have keys of the same names.
        boolean forPeers = letters(key).contains("peer");
        return misspelt(name, forPeers).or(() -> abbreviated(name, forPeers));
    }

    static Optional<Option<?>> ofVariable(String name) {
        return misspelt(name.substring(CommandLine.PREFIX.length()), name.contains("PEER"));
    }

    /** The option whose flag, variable or key is nearly this name. */
    private static Optional<Option<?>> misspelt(String written, boolean forPeers) {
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

    static String shortened(String key) {
        return key.substring(0, Math.min(key.length(), KEY_LENGTH_MAX));
    }
}
