package dev.cairn.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTreeTest {
    private static @Nullable Object parse(String json) throws IOException {
        return JsonTree.parse(json, IOException::new);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "[1", "{\"a\":"})
    void shouldReportACutOffTextLikeGo(String json) {
        assertThatThrownBy(() -> parse(json)).hasMessage("unexpected end of JSON input");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "tru",
                "TRUE",
                "-",
                "01",
                "{}{}",
                "[1,]",
                "{a:1}",
                "'a'",
                "\"\t\"",
                "\"\\'\"",
                "\"\\u12g4\"",
                "\ufeff1",
                "1//"
            })
    void shouldRefuseWhatIsNotJson(String json) {
        assertThatThrownBy(() -> parse(json)).hasMessageStartingWith("malformed JSON");
    }

    @Test
    void shouldAcceptUnpairedSurrogates() throws IOException {
        assertThat(parse("\"\\ud800 \\ud83d\\ude00\"")).isEqualTo("\ud800 \ud83d\ude00");
        assertThat(parse("\"\\uDC00 \\\\ud\"")).isEqualTo("\udc00 \\ud");
    }

    @Test
    void shouldLimitTheDepth() throws IOException {
        assertThat(parse("[".repeat(100) + "1" + "]".repeat(100))).isNotNull();
        assertThatThrownBy(() -> parse("[".repeat(101) + "]".repeat(101)))
                .isInstanceOf(IOException.class)
                .hasMessage("exceeded max depth");
    }

    @Test
    void shouldRefuseATreeThatWouldFillTheHeap() {
        assertThatThrownBy(() -> parse("[" + "{},".repeat(50_000) + "0]"))
                .hasMessage("JSON text has more than 50000 values");
    }
}
