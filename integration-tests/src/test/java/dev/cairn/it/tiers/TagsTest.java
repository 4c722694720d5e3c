package dev.cairn.it.tiers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Programs;
import dev.cairn.it.process.TestSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Goal: no test is left out of all tiers. Method: the annotations in the sources are compared with the script. */
@Tag("smoke")
class TagsTest {
    private static final Pattern PART = Pattern.compile("(?m)^ +tagged (\\w+)");
    private static final Pattern TAG = Pattern.compile("@Tag\\(\"(\\w+)\"\\)");
    private static final Pattern USES_NETWORK = Pattern.compile("\\bNetwork\\.(of|missing)\\(");

    /** A blank line separates the annotations of one declaration from those of the next. */
    private static final Pattern BLANK_LINE = Pattern.compile("\\R\\R");

    @Test
    void shouldRunEveryLongTestInAPartOfTheLongTier() throws IOException {
        List<String> parts =
                matches(PART, Files.readString(Programs.repository().resolve(".ci/long")));
        List<String> longTests = new ArrayList<>();
        for (Path source : TestSources.all()) {
            BLANK_LINE
                    .splitAsStream(Files.readString(source))
                    .map(declaration -> matches(TAG, declaration))
                    .filter(tags -> tags.contains("long"))
                    .forEach(tags -> {
                        assertThat(tags).as("tags in %s", source).containsAnyElementsOf(parts);
                        longTests.add(source.getFileName().toString());
                    });
        }
        assertThat(longTests).contains("SoakTest.java");
    }

    @Test
    void shouldHaveOnlyTagsThatSelectTests() throws IOException {
        List<String> known = new ArrayList<>(List.of("smoke", "slow", "timed", "generated", "suite", "long"));
        known.addAll(matches(PART, Files.readString(Programs.repository().resolve(".ci/long"))));
        for (Path source : TestSources.all()) {
            assertThat(matches(TAG, Files.readString(source)))
                    .as("tags in %s", source)
                    .isSubsetOf(known);
        }
    }

    /** {@link dev.cairn.it.process.Network} says why. */
    @Test
    void shouldChangeTheAddressesOfThisMachineOnlyInTheLongTier() throws IOException {
        List<Path> users = new ArrayList<>();
        for (Path source : TestSources.all()) {
            String text = Files.readString(source);
            if (USES_NETWORK.matcher(text).find()) {
                assertThat(text.lines()).as("tags of the class in %s", source).contains("@Tag(\"long\")");
                users.add(source);
            }
        }
        assertThat(users).isNotEmpty();
    }

    private static List<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }
}
