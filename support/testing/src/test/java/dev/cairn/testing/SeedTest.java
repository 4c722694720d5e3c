package dev.cairn.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SeedTest {
    private final Properties original = (Properties) System.getProperties().clone();

    @BeforeEach
    void fixTheSource() {
        System.clearProperty("cairn.seed");
        System.clearProperty("cairn.fresh");
        System.setProperty("cairn.seeds", "one");
    }

    @AfterEach
    void restore() {
        System.setProperties(original);
    }

    @Test
    void shouldDeriveSeedsFromTheText() {
        long[] seeds = Seed.of(List.of(7L), 3).toArray();
        assertThat(seeds).hasSize(4).startsWith(7, Seed.choose()).doesNotHaveDuplicates();
        assertThat(Seed.of(List.of(7L), 3).toArray()).isEqualTo(seeds);

        System.setProperty("cairn.fresh", "2");
        assertThat(Seed.of(List.of(7L), 3).toArray()).hasSize(6).startsWith(seeds);
        System.setProperty("cairn.seeds", "two");
        assertThat(Seed.choose()).isNotEqualTo(seeds[1]);
    }

    @Test
    void shouldRepeatTheSeedsOfARunWithoutAText() {
        System.clearProperty("cairn.seeds");
        long seed = Seed.choose();
        System.setProperty("cairn.seeds", Seed.text());
        assertThat(Seed.choose()).isEqualTo(seed);
    }

    @Test
    void shouldGoOnUntilBothTheTimeAndTheCountAreReached() {
        assertThat(Seed.during(Duration.ZERO, 3).toArray())
                .isEqualTo(Seed.of(List.of(), 3).toArray());
        assertThat(Seed.during(Duration.ofDays(1), 3).limit(10).toArray()).hasSize(10);
    }

    @Test
    void shouldUseOnlyTheGivenSeed() {
        System.setProperty("cairn.seed", "-5");
        assertThat(Seed.choose()).isEqualTo(-5);
        assertThat(Seed.of(List.of(7L), 3).toArray()).containsExactly(-5);
        assertThat(Seed.during(Duration.ofDays(1), 3).toArray()).containsExactly(-5);
    }

    @Test
    void shouldNameTheSeedThatFails() {
        assertThatThrownBy(() -> Seed.forEach(3, random -> {
                    throw new IOException("broken");
                }))
                .hasMessage("failed with -Dcairn.seed=" + Seed.choose() + ": broken");
    }
}
