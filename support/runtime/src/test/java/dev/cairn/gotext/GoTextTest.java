package dev.cairn.gotext;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GoTextTest {
    /** The expected text is from etcd's message for an invalid flag value. */
    @Test
    void shouldQuoteStringsAsGoDoes() {
        String text = "a\"\\\u0001\u0007\b\f\n\r\t\u000b\u007f\u00a0\u00e9'";
        String quoted = "\"a\\\"\\\\\\x01\\a\\b\\f\\n\\r\\t\\v\\x7f\\u00a0\u00e9'\"";
        assertThat(GoText.quote(text)).isEqualTo(quoted);
    }
}
