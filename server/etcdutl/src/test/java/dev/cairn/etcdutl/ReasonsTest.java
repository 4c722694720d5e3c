package dev.cairn.etcdutl;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.io.EOFException;
import java.io.IOException;
import java.net.NoRouteToHostException;
import org.junit.jupiter.api.Test;

/** Goal: an exception without a text never shows as "null". */
class ReasonsTest {
    @Test
    void shouldSayThatAHostHasNoRoute() {
        // This is what Netty's native transport throws.
        IOException annotated = new IOException("null: /127.0.1.3:2379", new NoRouteToHostException());
        assertThat(Main.reason(Status.UNAVAILABLE.withCause(annotated).asRuntimeException()))
                .isEqualTo("dial tcp 127.0.1.3:2379: connect: no route to host");
    }

    @Test
    void shouldNameTheTypeOfAnExceptionWithoutAText() {
        assertThat(Main.reason(new EOFException())).isEqualTo("EOFException");
    }
}
