package dev.cairn.transport.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonFramerTest {
    private final JsonFramer framer = new JsonFramer(Long.MAX_VALUE);

    @Test
    void shouldSplitObjects() throws JsonFormatException {
        framer.add(" {\"a\":[1,{}]}{}\r\n{\"}\\\\\":\"[\"}\t".getBytes(UTF_8));
        assertThat(framer.next(true)).asString(UTF_8).isEqualTo("{\"a\":[1,{}]}");
        assertThat(framer.next(true)).asString(UTF_8).isEqualTo("{}");
        assertThat(framer.next(true)).asString(UTF_8).isEqualTo("{\"}\\\\\":\"[\"}");
        assertThat(framer.next(true)).isNull();
        assertThat(framer.held()).isZero();
    }

    @Test
    void shouldWaitForTheRest() throws JsonFormatException {
        framer.add("{\"a\":\"\\".getBytes(UTF_8));
        assertThat(framer.next(false)).isNull();
        framer.add("\"}\"}{".getBytes(UTF_8));
        assertThat(framer.next(false)).asString(UTF_8).isEqualTo("{\"a\":\"\\\"}\"}");
        assertThat(framer.next(false)).isNull();
        assertThat(framer.held()).isEqualTo(1);
        assertThatThrownBy(() -> framer.next(true)).hasMessage("unexpected EOF");
    }

    @ParameterizedTest
    @ValueSource(strings = {"x", "[", "}", "1", "{\"a:1}\n"})
    void shouldRefuseWithoutWaitingForMore(String text) {
        framer.add(text.getBytes(UTF_8));
        assertThatThrownBy(() -> framer.next(false)).hasMessageStartingWith("malformed JSON");
    }
}
