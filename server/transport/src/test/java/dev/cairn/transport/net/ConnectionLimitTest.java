package dev.cairn.transport.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConnectionLimitTest {
    private double descriptors = 1024;
    private final ConnectionLimit limit = new ConnectionLimit(() -> descriptors);

    private long admitted(ConnectionLimit.Use use) {
        return IntStream.range(0, 5000).filter(attempt -> limit.admit(use)).count();
    }

    @Test
    void shouldKeepAReserveAndGiveAPartOfItToOperationalConnections() {
        assertThat(admitted(ConnectionLimit.Use.CLIENTS)).isEqualTo(768);
        limit.release();
        assertThat(admitted(ConnectionLimit.Use.CLIENTS)).isEqualTo(1);
        assertThat(admitted(ConnectionLimit.Use.OPERATION)).isEqualTo(64);
    }

    @Test
    void shouldFollowARaisedLimitAndKeepOneThatCannotBeReadAgain() {
        descriptors = 200;
        assertThat(admitted(ConnectionLimit.Use.CLIENTS)).isEqualTo(100);
        descriptors = Double.NaN;
        assertThat(admitted(ConnectionLimit.Use.CLIENTS)).isZero();
        descriptors = 1024;
        assertThat(admitted(ConnectionLimit.Use.CLIENTS)).isEqualTo(668);
    }

    @Test
    void shouldAdmitAllWithoutAKnownLimit() {
        descriptors = Double.NaN;
        assertThat(admitted(ConnectionLimit.Use.CLIENTS)).isEqualTo(5000);
    }
}
