package dev.cairn.gotext;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class GoTextTest {
    /** The expected text is from etcd's message for an invalid flag value. */
    @Test
    void shouldQuoteStringsAndBytesAsGoDoes() {
        String text = "a\"\\\u0001\u0007\b\f\n\r\t\u000b\u007f\u00a0\u00e9'";
        String quoted = "\"a\\\"\\\\\\x01\\a\\b\\f\\n\\r\\t\\v\\x7f\\u00a0\u00e9'\"";
        assertThat(GoText.quote(text)).isEqualTo(quoted);
        assertThat(GoText.quote(text.getBytes(StandardCharsets.UTF_8))).isEqualTo(quoted);
    }

    @Test
    void shouldShowInvalidUtf8AsNumbers() {
        assertThat(GoText.quote(new byte[] {'a', (byte) 0xff})).isEqualTo("\"a\\xff\"");
    }
}
