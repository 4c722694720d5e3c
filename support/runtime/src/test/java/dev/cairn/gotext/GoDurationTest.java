package dev.cairn.gotext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.testing.Seed;
import java.text.ParseException;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GoDurationTest {
    @ParameterizedTest
    @CsvSource({
        "0, 0s",
        "1h, 1h0m0s",
        "1m, 1m0s",
        "90s, 1m30s",
        "1.5s, 1.5s",
        "100ms, 100ms",
        "1h2m3.5s, 1h2m3.5s",
        "-1s, -1s",
        "10us, 10\u00b5s",
        "1500\u00b5s, 1.5ms",
        "7ns, 7ns",
        ".5h, 30m0s",
        "1.h, 1h0m0s",
        "1.000000001s, 1.000000001s",
        "0.1ms, 100\u00b5s",
        "0.9ns0.9ns, 0s",
        "2h, 2h0m0s"
    })
    void shouldReadAndPrintDurations(String text, String printed) throws ParseException {
        assertThat(GoDuration.format(GoDuration.parse(text))).isEqualTo(printed);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "5", "s", "1x", "1..2s", ".s", "+", "-", "1s2", "3000000h", "1 s", "--1s"})
    void shouldRefuseInvalidDurations(String text) {
        assertThatThrownBy(() -> GoDuration.parse(text)).isInstanceOf(ParseException.class);
    }

    @Test
    void shouldReadBackWhatItPrints() throws ParseException {
        long seed = Seed.choose();
        Random random = new Random(seed);
        for (int i = 0; i < 2_000; i++) {
            Duration duration = Duration.ofNanos(random.nextLong() >> random.nextInt(63));
            assertThat(GoDuration.parse(GoDuration.format(duration)))
                    .as("seed %d", seed)
                    .isEqualTo(duration);
        }
    }
}
