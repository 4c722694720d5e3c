package dev.cairn.config;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Finds the name that a misspelt word stands for. Stateless. */
public final class Spelling {
    private static final int LETTERS_PER_MISTAKE = 3;

    /** Longer than every name. It bounds the cost of a comparison. */
    private static final int WORD_LENGTH_MAX = 100;

    private Spelling() {}

    /** The name with the fewest differences if those are few, or else the shortest one that contains the word. */
    public static Optional<String> nearest(String written, Collection<String> names) {
        String word = normalized(written);
        if (word.length() < LETTERS_PER_MISTAKE || word.length() > WORD_LENGTH_MAX) {
            return Optional.empty();
        }
        return names.stream()
                .sorted()
                .min(Comparator.comparingInt(name -> distance(word, normalized(name))))
                .filter(name -> distance(word, normalized(name)) <= word.length() / LETTERS_PER_MISTAKE)
                .or(() -> names.stream()
                        .sorted()
                        .filter(name -> normalized(name).contains(word))
                        .min(Comparator.comparingInt(String::length)));
    }

    private static String normalized(String name) {
        return name.toLowerCase(Locale.ROOT).replace('_', '-').replaceFirst("^-+", "");
    }

    /** The optimal string alignment distance: Levenshtein's, in which a swap of two neighbours is one mistake too. */
    static int distance(String from, String to) {
        int[][] cost = new int[from.length() + 1][to.length() + 1];
        for (int i = 0; i <= from.length(); i++) {
            for (int j = 0; j <= to.length(); j++) {
                if (i == 0 || j == 0) {
                    cost[i][j] = i + j;
                    continue;
                }
                int replaced = cost[i - 1][j - 1] + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
                cost[i][j] = Math.min(replaced, Math.min(cost[i - 1][j], cost[i][j - 1]) + 1);
                if (i > 1
                        && j > 1
                        && from.charAt(i - 1) == to.charAt(j - 2)
                        && from.charAt(i - 2) == to.charAt(j - 1)) {
                    cost[i][j] = Math.min(cost[i][j], cost[i - 2][j - 2] + 1);
                }
            }
        }
        return cost[from.length()][to.length()];
    }
}
