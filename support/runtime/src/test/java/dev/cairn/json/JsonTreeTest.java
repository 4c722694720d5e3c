package dev.cairn.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The error messages were observed on {@code json.Unmarshal} of Go 1.26. */
class JsonTreeTest {
    private static @Nullable Object parse(String json) throws IOException {
        return JsonTree.parse(json, IOException::new);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "``|unexpected end of JSON input",
                "[1|unexpected end of JSON input",
                "tru|invalid character ' ' in literal true (expecting 'e')",
                "{\"a\":nul|invalid character ' ' in literal null (expecting 'l')",
                "-|invalid character ' ' in numeric literal",
                "1x|invalid character 'x' after top-level value",
            })
    void shouldReportACutOffTextLikeGo(String json, String message) {
        assertThatThrownBy(() -> parse(json)).isInstanceOf(IOException.class).hasMessage(message);
    }

    @Test
    void shouldAcceptUnpairedSurrogates() throws IOException {
        assertThat(parse("\"\\ud800 \\ud83d\\ude00\"")).isEqualTo("\ud800 \ud83d\ude00");
    }

    @Test
    void shouldLimitTheDepth() throws IOException {
        assertThat(parse("[".repeat(100) + "1" + "]".repeat(100))).isNotNull();
        assertThatThrownBy(() -> parse("[".repeat(101) + "]".repeat(101)))
                .isInstanceOf(IOException.class)
                .hasMessage("exceeded max depth");
    }
}
