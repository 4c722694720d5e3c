package dev.cairn.gotext;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.net.NoRouteToHostException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GoErrorsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "Connection refused: /127.0.0.1:2380 | dial tcp 127.0.0.1:2380: connect: connection refused",
                "finishConnect(..) failed with error(-111): Connection refused: m1/127.0.0.1:2380"
                        + " | dial tcp 127.0.0.1:2380: connect: connection refused",
                "No route to host: /[0:0:0:0:0:0:0:1]:2380"
                        + " | dial tcp [0:0:0:0:0:0:0:1]:2380: connect: no route to host",
                "connection timed out after 2000 ms: /127.0.0.1:2380 | dial tcp 127.0.0.1:2380: i/o timeout",
                "recvAddress(..) failed: Connection reset by peer | Connection reset by peer",
                "No such file or directory: /run/etcd/m1:2380 | No such file or directory: /run/etcd/m1:2380",
                "Invalid line: conf/etcd.yml:12 | Invalid line: conf/etcd.yml:12",
                "no response from: http://127.0.0.1:2380 | no response from: http://127.0.0.1:2380"
            })
    void shouldWordErrorsOfConnectionsAsGoDoes(String message, String expected) {
        assertThat(GoErrors.text(new IOException(message))).isEqualTo(expected);
    }

    @Test
    void shouldDescribeACauseWithoutAMessageInPlaceOfNull() {
        assertThat(GoErrors.text(new IOException("null: /127.0.1.3:2379", new NoRouteToHostException())))
                .isEqualTo("dial tcp 127.0.1.3:2379: connect: no route to host");
        assertThat(GoErrors.text(new IOException("cannot read a: null", new EOFException())))
                .isEqualTo("cannot read a: EOFException");
        assertThat(GoErrors.text(new IOException("cannot read /dev/null", new EOFException())))
                .isEqualTo("cannot read /dev/null");
    }

    @Test
    void shouldAddTheReasonToTheNameOfAFile() {
        assertThat(GoErrors.text(new NoSuchFileException("m1/wal"))).isEqualTo("m1/wal: no such file or directory");
    }

    @Test
    void shouldDescribeTheCauseOfAFailedFutureByItsTypeIfItHasNoMessage() {
        assertThat(GoErrors.text(new CompletionException(new EOFException()))).isEqualTo("EOFException");
    }
}
