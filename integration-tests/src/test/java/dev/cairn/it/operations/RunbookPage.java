package dev.cairn.it.operations;

import dev.cairn.it.process.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The commands of {@code docs/operate/runbooks.md}, or of another page with runbooks.
 *
 * @param preamble the commands with which each shell begins
 * @param sections the blocks of commands of each section, by its anchor
 */
record RunbookPage(String preamble, Map<String, List<String>> sections) {
    static final String FROM_SURVIVORS = "from-what-has-survived";
    static final String TO_A_POINT = "to-a-point-in-time";

    private static final Pattern BLOCK = Pattern.compile("(?ms)^```sh\\n(.*?)^```$");

    /** The runbooks, with the procedures of the page to which two of them lead. */
    static RunbookPage read() throws IOException {
        RunbookPage runbooks = read("docs/operate/runbooks.md");
        runbooks.sections.putAll(read("docs/operate/restore.md").sections);
        return runbooks;
    }

    static RunbookPage read(String file) throws IOException {
        String[] parts = Files.readString(Programs.repository().resolve(file)).split("\n## ", -1);
        Map<String, List<String>> sections = new LinkedHashMap<>();
        for (int i = 1; i < parts.length; i++) {
            String title = parts[i].substring(0, parts[i].indexOf('\n'));
            sections.put(title.toLowerCase(Locale.ROOT).replace(' ', '-'), blocks(parts[i]));
        }
        return new RunbookPage(String.join("", blocks(parts[0])), sections);
    }

    /** All blocks of a section, as one script. */
    String commands(String section) {
        return String.join("", sections.get(section));
    }

    static List<String> blocks(String text) {
        return BLOCK.matcher(text).results().map(block -> block.group(1)).toList();
    }
}
