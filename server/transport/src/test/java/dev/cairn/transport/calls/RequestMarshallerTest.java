package dev.cairn.transport.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.threads.FairExecutor;
import io.grpc.HasByteBuffer;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.ByteArrayInputStream;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class RequestMarshallerTest {
    private static final int VALUE_BYTES = 1_400_000;

    private final Marshaller<PutRequest> marshaller = RequestMarshaller.around(
            KVGrpc.getPutMethod().getRequestMarshaller(), new FairExecutor(Runnable::run), 1000);

    private static byte[] put(int valueBytes) {
        return PutRequest.newBuilder()
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build()
                .toByteArray();
    }

    /** The account of requests counts a request once, so each further copy must be brief. */
    @Test
    void shouldCopyALongRequestOnlyOnceAndThenDropItsBuffer() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        marshaller.parse(new Received(put(1)));
        Received request = new Received(put(VALUE_BYTES));

        long before = threads.getCurrentThreadAllocatedBytes();
        PutRequest parsed = marshaller.parse(request);

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(VALUE_BYTES * 3 / 2);
        assertThat(parsed.getValue().size()).isEqualTo(VALUE_BYTES);
        assertThat(request.closed).isTrue();
    }

    @Test
    void shouldRefuseATruncatedRequestAsGrpcDoes() {
        assertThatThrownBy(() -> marshaller.parse(new Received(Arrays.copyOf(put(100), 50))))
                .hasMessage("INTERNAL: Invalid protobuf byte sequence");
    }

    /** A message as the port passes it on once it has collected its parts. */
    private static final class Received extends ByteArrayInputStream implements KnownLength, HasByteBuffer {
        boolean closed;

        Received(byte[] bytes) {
            super(bytes);
        }

        @Override
        public boolean byteBufferSupported() {
            return true;
        }

        @Override
        public ByteBuffer getByteBuffer() {
            return ByteBuffer.wrap(buf);
        }

        @Override
        public void close() {
            closed = true;
        }
    }
}
