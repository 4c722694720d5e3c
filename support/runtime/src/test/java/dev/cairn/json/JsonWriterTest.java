package dev.cairn.json;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class JsonWriterTest {
    @Test
    void shouldSeparateValuesAtEveryDepth() {
        JsonWriter json = new JsonWriter().beginObject().field("a", "<").field("b", 0);
        json.name("c").beginArray().beginObject().endObject().beginArray().endArray();
        json.unsigned(-1).strings(null).strings(List.of("x", "y")).endArray();
        assertThat(json.field("d", false).endObject())
                .hasToString("{\"a\":\"\\u003c\",\"b\":0,\"c\":[{},[],18446744073709551615,null,[\"x\",\"y\"]],"
                        + "\"d\":false}");
    }

    @Test
    void shouldOmitOnlyEmptyOptionalFields() {
        JsonWriter json = new JsonWriter().beginObject();
        json.optional("a", "").optional("b", 0).optional("c", false).optional("d", List.of());
        json.optional("e", "x").optional("f", -1).optional("g", true).optional("h", List.of(""));
        assertThat(json.endObject()).hasToString("{\"e\":\"x\",\"f\":-1,\"g\":true,\"h\":[\"\"]}");
    }

    @Test
    void shouldContinueAfterADrain() {
        JsonWriter json = new JsonWriter().beginArray().value(1);
        assertThat(json.drain()).isEqualTo("[1");
        assertThat(json.length()).isZero();
        assertThat(json.value(2).endArray().drain()).isEqualTo(",2]");
    }

    /** In the expected texts, a percent sign stands for a backslash. */
    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '`',
            value = {
                "HTML_SAFE, %u0008%u000c%u003c%u003e%u0026='%u2028%u2029\ufffd\ud800",
                "V2_KEYS, %u0008%u000c%u003c%u003e%u0026='%u2028%u2029%ufffd\ud800",
                "LOG, %u0008%u000c<>&='\u2028\u2029\ufffd%ufffd",
                "PLAIN, %b%f<>&='%u2028%u2029\ufffd\ud800",
                "MEMBERS, %b%f%u003c%u003e%u0026%u003d%u0027%u2028%u2029\ufffd\ud800"
            })
    void shouldKeepTheBytesOfEachVariant(JsonEscapes escapes, String expected) {
        assertThat(escapes.quote("\"\\\n\r\t\u001f\u007f\ud83d\ude00" + "\b\f<>&='\u2028\u2029\ufffd\ud800"))
                .isEqualTo(("\"%\"%%%n%r%t%u001f\u007f\ud83d\ude00" + expected + '"').replace('%', '\\'));
    }

    @ParameterizedTest
    @EnumSource
    void shouldReadBackEveryCharacter(JsonEscapes escapes) throws IOException {
        StringBuilder all = new StringBuilder();
        for (int c = 0; c < 0x11000; c++) {
            all.appendCodePoint(c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE ? 'x' : c);
        }
        assertThat(JsonTree.parse(escapes.quote(all.toString()), IOException::new))
                .isEqualTo(all.toString());
    }
}
