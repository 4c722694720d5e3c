package dev.cairn.etcdutl.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.EtcdUrl;
import dev.cairn.proto.cairnpb.Diagnosis;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.AbstractStub;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Goal: a command says what it waits for while it waits, and says nothing if it does not wait. */
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RetriesTest {
    private final StringWriter err = new StringWriter();
    private final Retries retries =
            new Retries(new TwoEndpoints(), new Waiting(Duration.ofMinutes(1), new PrintWriter(err, true)));

    @Test
    void shouldReportASlowAttemptWhileItRunsAndItsFailureBeforeTheNextOne() throws IOException, InterruptedException {
        String printed = retries.run(endpoint -> {
            if (endpoint.equals("second")) {
                return err.toString();
            }
            while (!err.toString().endsWith("\n")) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
            }
            throw Retries.notYet("no leader");
        });
        assertThat(printed.lines()).containsExactly("Waiting: first: no response yet", "Waiting: first: no leader");
    }

    @Test
    void shouldPassOverAStoppedEndpointInSilence() throws IOException, InterruptedException {
        String printed = retries.run(endpoint -> {
            if (endpoint.equals("second")) {
                return err.toString();
            }
            throw Retries.notYet("connection refused");
        });
        assertThat(printed).isEmpty();
    }

    private static final class TwoEndpoints implements ClusterEndpoints {
        @Override
        public List<String> all() {
            return List.of("first", "second");
        }

        @Override
        public <S extends AbstractStub<S>, R> R call(
                String endpoint, Function<Channel, S> service, Function<S, R> request) {
            throw new UnsupportedOperationException();
        }

        @Override
        public EtcdUrl url(String endpoint) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Diagnosis diagnose(String endpoint) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String reason(Status status) {
            return String.valueOf(status.getDescription());
        }
    }
}
