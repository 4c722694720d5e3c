package dev.cairn.transport.listen;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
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
    void shouldLetOtherHostsInWhileOneHoldsAllConnections() {
        InetSocketAddress leaker = new InetSocketAddress("127.0.0.77", 5000);
        int leaked = (int) admitted(ConnectionLimit.Use.CLIENTS);
        limit.count(leaker, leaked);
        assertThat(limit.hasFew(leaker)).isFalse();
        assertThat(limit.hasFew(new InetSocketAddress("127.0.0.1", 5000))).isTrue();
        assertThat(admitted(ConnectionLimit.Use.FIRST_OF_HOST)).isEqualTo(16);
        assertThat(admitted(ConnectionLimit.Use.OPERATION)).isEqualTo(48);
        assertThat(limit.busiestHost()).contains(new ConnectionLimit.Host(leaker.getAddress(), 768));
        limit.count(leaker, -leaked);
        assertThat(limit.busiestHost()).isEmpty();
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
