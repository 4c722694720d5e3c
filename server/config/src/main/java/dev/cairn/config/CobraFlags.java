package dev.cairn.config;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Splits a command line into flags and arguments as Cobra does, the library of etcd's tools and proxies. The caller
 * knows the flags: after each {@link #next}, it looks the {@link #name} up, and asks for the {@link #value} unless the
 * flag is a boolean. Confined to one call.
 *
 * <pre>
 * --name=value   --name value   -n=value   -n value   -nvalue    a flag with a value
 * --name         --name=false   -n         -n=false   -abc       booleans, of which several may share a dash
 * </pre>
 *
 * <p>Flags and arguments may stand in any order. All words after {@code --} are arguments.
 */
public final class CobraFlags {
    private final Deque<String> words;
    private final List<String> arguments = new ArrayList<>();

    private boolean isLong;
    private String name = "";
    private String text = "";
    private @Nullable String attached;

    /** The rest of a word after a short flag: its value if it needs one, and otherwise more short flags. */
    private String letters = "";

    public CobraFlags(List<String> words) {
        this.words = new ArrayDeque<>(words);
    }

    /**
     * Finds the word that may name a subcommand. Returns -1 if there is none before {@code --}.
     *
     * @param isBoolean tests the name of a flag, with its dashes; every other flag is taken to have a value
     */
    public static int firstArgument(List<String> words, Predicate<String> isBoolean) {
        int at = 0;
        while (at < words.size() && !words.get(at).equals("--")) {
            String word = words.get(at);
            if (!word.isEmpty() && !word.startsWith("-")) {
                return at;
            }
            boolean bare = !word.contains("=") && (word.startsWith("--") || word.length() == 2);
            at += bare && !isBoolean.test(word) ? 2 : 1;
        }
        return -1;
    }

    /** Advances to the next flag. Returns false if there is none. */
    public boolean next() {
        if (!letters.isEmpty()) {
            readShort("-" + letters);
            return true;
        }
        while (!words.isEmpty()) {
            String word = words.remove();
            if (word.equals("--")) {
                arguments.addAll(words);
                words.clear();
            } else if (word.startsWith("--")) {
                readLong(word);
                return true;
            } else if (word.startsWith("-") && word.length() > 1) {
                readShort(word);
                return true;
            } else {
                arguments.add(word);
            }
        }
        return false;
    }

    private void readLong(String word) {
        int equals = word.indexOf('=');
        isLong = true;
        text = word;
        name = equals < 0 ? word : word.substring(0, equals);
        attached = equals < 0 ? null : word.substring(equals + 1);
    }

    private void readShort(String word) {
        String rest = word.substring(2);
        isLong = false;
        text = word;
        name = word.substring(0, 2);
        attached = rest.length() > 1 && rest.startsWith("=") ? rest.substring(1) : null;
        letters = attached == null ? rest : "";
    }

    /** The name of the flag, with its dashes. */
    public String name() {
        return name;
    }

    /** Whether the flag has two dashes and a name, and not one dash and a letter. */
    public boolean isLong() {
        return isLong;
    }

    /** The flag and the rest of its word, for messages. */
    public String text() {
        return text;
    }

    /** The value after an equals sign, which is the only way to give one to a boolean; null if there is none. */
    public @Nullable String attached() {
        return attached;
    }

    /** Takes the value of a flag that needs one, even if it looks like a flag. Returns null at the end of the line. */
    public @Nullable String value() {
        if (attached != null) {
            return attached;
        }
        String rest = letters;
        letters = "";
        return rest.isEmpty() ? words.poll() : rest;
    }

    /** The words that are neither flags nor values. They are complete once {@link #next} has returned false. */
    public List<String> arguments() {
        return List.copyOf(arguments);
    }
}
