package dev.cairn.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CobraFlagsTest {
    private static final Set<String> WITH_VALUE = Set.of("--name", "-n");

    /** Returns each flag with its value, and then the arguments. */
    private static String read(String... words) {
        CobraFlags line = new CobraFlags(List.of(words));
        List<String> flags = new ArrayList<>();
        while (line.next()) {
            flags.add(line.name() + ":" + (WITH_VALUE.contains(line.name()) ? line.value() : line.attached()));
        }
        return flags + " " + line.arguments();
    }

    @Test
    void shouldReadEachFormOfAValue() {
        assertThat(read("--name=a=b", "--name", "c", "--name=", "-n=d", "-n", "e", "-nf", "-n="))
                .isEqualTo("[--name:a=b, --name:c, --name:, -n:d, -n:e, -n:f, -n:=] []");
        assertThat(read("--name")).isEqualTo("[--name:null] []");
    }

    @Test
    void shouldTakeAValueThatLooksLikeAFlag() {
        assertThat(read("--name", "--", "-n", "--all")).isEqualTo("[--name:--, -n:--all] []");
    }

    @Test
    void shouldGiveABooleanOnlyAnAttachedValue() {
        assertThat(read("--all", "false", "--all=false", "-ab=0", "-anx"))
                .isEqualTo("[--all:null, --all:false, -a:null, -b:0, -a:null, -n:x] [false]");
    }

    @Test
    void shouldCollectArgumentsBetweenAndAfterFlags() {
        assertThat(read("one", "-a", "-", "--", "--name", "--")).isEqualTo("[-a:null] [one, -, --name, --]");
    }
}
