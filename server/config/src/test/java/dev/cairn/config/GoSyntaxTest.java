package dev.cairn.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GoSyntaxTest {
    @ParameterizedTest
    @ValueSource(strings = {"", "x", "0x", "0xg", "08", "_1", "1_", "1__2", "0b2", "--1", "+-1", "1e3", " 1"})
    void shouldRefuseInvalidNumbers(String text) {
        assertThatThrownBy(() -> GoSyntax.signed(text)).hasMessage("parse error");
    }

    @Test
    void shouldCheckTheRangeOfNumbers() throws ConfigException {
        assertThat(GoSyntax.signed("-9223372036854775808")).isEqualTo(Long.MIN_VALUE);
        assertThat(GoSyntax.unsigned("18446744073709551615")).isEqualTo(Long.MAX_VALUE);
        assertThatThrownBy(() -> GoSyntax.unsigned("18446744073709551616")).hasMessage("value out of range");
        assertThatThrownBy(() -> GoSyntax.signed("9".repeat(1_000_000))).hasMessage("value out of range");
        assertThat(GoSyntax.signed("0b101")).isEqualTo(5);
        assertThat(GoSyntax.signed("0o17")).isEqualTo(15);
        assertThat(GoSyntax.signed("0x_ff")).isEqualTo(255);
    }
}
