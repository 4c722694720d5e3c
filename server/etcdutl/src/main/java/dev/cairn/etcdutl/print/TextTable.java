package dev.cairn.etcdutl.print;

import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Prints rows with their column titles, in the frame of etcd's tools. Stateless. */
public final class TextTable {
    private TextTable() {}

    public static void print(PrintWriter out, List<String> titles, List<String> row) {
        print(out, titles, List.of(row), 0);
    }

    /** @param textColumns how many of the first columns are aligned left */
    public static void print(PrintWriter out, List<String> titles, List<List<String>> rows, int textColumns) {
        int[] widths = IntStream.range(0, titles.size())
                .map(i -> rows.stream()
                        .mapToInt(row -> row.get(i).length())
                        .reduce(titles.get(i).length(), Math::max))
                .toArray();
        out.println(line(widths, "┌", "┬", "┐"));
        out.println(IntStream.range(0, widths.length)
                .mapToObj(i -> centred(titles.get(i), widths[i]))
                .collect(Collectors.joining(" │ ", "│ ", " │")));
        out.println(line(widths, "├", "┼", "┤"));
        for (List<String> row : rows) {
            out.println(IntStream.range(0, widths.length)
                    .mapToObj(i -> String.format("%" + (i < textColumns ? "-" : "") + widths[i] + "s", row.get(i)))
                    .collect(Collectors.joining(" │ ", "│ ", " │")));
        }
        out.println(line(widths, "└", "┴", "┘"));
    }

    private static String line(int[] widths, String left, String middle, String right) {
        return IntStream.of(widths)
                .mapToObj(width -> "─".repeat(width + 2))
                .collect(Collectors.joining(middle, left, right));
    }

    private static String centred(String text, int width) {
        int before = (width - text.length()) / 2;
        return " ".repeat(before) + text + " ".repeat(width - text.length() - before);
    }
}
