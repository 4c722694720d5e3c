package dev.cairn.rpc;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;

/**
 * A response that is encoded while it is sent, because its key-values may still be in the store. Must be closed if it
 * is not sent.
 */
interface EncodedResponse extends AutoCloseable {
    /** Leaves room for the message's prefix, so that the whole length fits into an int. */
    int BYTES_MAX = Integer.MAX_VALUE - 64;

    /** The length of the encoded response, which may exceed the maximum of a message. */
    long encodedSize();

    /** Whether the response is short enough for one message. */
    default boolean fits() {
        return encodedSize() <= BYTES_MAX;
    }

    /** etcd's error for a response that is too long. */
    default StatusRuntimeException tooLong() {
        return Status.RESOURCE_EXHAUSTED
                .withDescription("grpc: trying to send message larger than max (" + encodedSize() + " vs. "
                        + Integer.MAX_VALUE + ")")
                .asRuntimeException();
    }

    /** Releases the parts of the store that it holds. Idempotent. */
    @Override
    void close();

    /** Only encodes. */
    interface Encoder<R> extends MethodDescriptor.Marshaller<R> {
        @Override
        default R parse(InputStream stream) {
            throw new IllegalStateException("a server does not decode responses");
        }
    }
}
