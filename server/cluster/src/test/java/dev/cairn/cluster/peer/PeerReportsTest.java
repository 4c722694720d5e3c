package dev.cairn.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletionException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class PeerReportsTest {
    @Test
    void shouldDescribeFailuresWithoutNamesOfClasses() {
        assertThat(PeerReports.reason(new CompletionException(new ClosedChannelException())))
                .isEqualTo("the other side has closed the connection");
        assertThat(PeerReports.reason(new CompletionException(new IOException(new SSLHandshakeException("expired")))))
                .isEqualTo("expired");
    }

    @Test
    void shouldNotTakeATimeoutOrAClosedPortForARefusedCertificate() {
        Throwable closed = new CompletionException(new ClosedChannelException());
        assertThat(PeerReports.mayBeRefusedCertificate(closed, false)).isTrue();
        assertThat(PeerReports.mayBeRefusedCertificate(closed, true)).isFalse();
        assertThat(PeerReports.mayBeRefusedCertificate(new CompletionException(new ConnectException()), false))
                .isFalse();
    }
}
