package dev.cairn.transport.calls;

import dev.cairn.serving.WireMessage;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * A response as its service has sent it: a generated message, or an encoded one. A long one is still in the store, and
 * holds back compaction until it is read or discarded. Used once, by one thread at a time.
 */
public final class SentResponse<R> {
    /** The services keep at least this much of a response in memory. */
    private static final int SHORT_BYTES_MAX = 16 << 10;

    private final MethodDescriptor<?, R> expected;
    private final @Nullable R message;
    private final InputStream encoded;

    /** @param expected the same method with the generated type of its response */
    public <S> SentResponse(MethodDescriptor<?, S> sentAs, S sent, MethodDescriptor<?, R> expected) {
        this.expected = expected;
        Object generated = WireMessage.unwrap(sent);
        this.message = expected.getResponseMarshaller() instanceof MethodDescriptor.ReflectableMarshaller<R> known
                        && known.getMessageClass().isInstance(generated)
                ? known.getMessageClass().cast(generated)
                : null;
        this.encoded = message == null ? sentAs.streamResponse(sent) : InputStream.nullInputStream();
        if (message != null) {
            // The generated message is the caller's memory from now on.
            WireMessage.discard(sent);
        }
    }

    /** Whether {@link #read} may take long or use the store. */
    public boolean isLong() {
        return length() > SHORT_BYTES_MAX;
    }

    private int length() {
        try {
            return encoded.available();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * @throws io.grpc.StatusRuntimeException RESOURCE_EXHAUSTED if decoding would take more bytes than these; with
     *     another code and the cause if the store no longer has the content
     */
    public R read(long bytesMax) {
        if (message != null) {
            return message;
        }
        int length = length();
        try (encoded) {
            if (length <= bytesMax) {
                return expected.parseResponse(encoded);
            }
        } catch (IOException | RuntimeException e) {
            throw Status.UNAVAILABLE
                    .withDescription("cannot read the response: " + e.getMessage())
                    .withCause(e)
                    .asRuntimeException();
        }
        throw Status.RESOURCE_EXHAUSTED
                .withDescription("response larger than max (" + length + " vs. " + bytesMax + ")")
                .asRuntimeException();
    }

    public void discard() {
        try {
            encoded.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
