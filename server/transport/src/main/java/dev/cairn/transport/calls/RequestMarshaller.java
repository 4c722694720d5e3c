package dev.cairn.transport.calls;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import dev.cairn.serving.DenseRequests;
import dev.cairn.threads.FairExecutor;
import io.grpc.HasByteBuffer;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Decodes requests from protobuf. It counts the fields of a long request first, and refuses one that exceeds
 * {@link RequestLimits#objectsMax}. Immutable.
 */
public final class RequestMarshaller<Q> implements PrototypeMarshaller<Q>, DenseRequests {
    /** Protobuf keeps an unknown field in this many objects. */
    private static final int UNKNOWN_FIELD_OBJECTS = 6;

    /** Counting skips the values, so it needs only a small buffer. */
    private static final int BUFFER_BYTES = 256;

    /** Protobuf refuses deeper messages itself. */
    private static final int DEPTH_MAX = 100;

    private final PrototypeMarshaller<Q> inner;
    private final Descriptor type;
    private final Parser<?> parser;
    private final FairExecutor decoders;
    private final long objectsMax;

    private RequestMarshaller(PrototypeMarshaller<Q> inner, Message prototype, FairExecutor decoders, long objectsMax) {
        this.inner = inner;
        this.type = prototype.getDescriptorForType();
        this.parser = prototype.getParserForType();
        this.decoders = decoders;
        this.objectsMax = objectsMax;
    }

    /** Wraps the marshaller of a generated message, and returns any other unchanged. */
    public static <Q> Marshaller<Q> around(Marshaller<Q> marshaller, FairExecutor decoders, long objectsMax) {
        return marshaller instanceof PrototypeMarshaller<Q> typed && typed.getMessagePrototype() instanceof Message type
                ? new RequestMarshaller<>(typed, type, decoders, objectsMax)
                : marshaller;
    }

    @Override
    public long countObjects(InputStream request) {
        return checkedCount(request, 0);
    }

    @Override
    public Executor decoder(Object connection) {
        return decoders.of(connection);
    }

    /** Checks the limit too, because grpc-java's transport does not call {@link #countObjects}. */
    @Override
    public Q parse(InputStream stream) {
        checkedCount(stream, FIELD_BYTES_MIN * objectsMax / UNKNOWN_FIELD_OBJECTS);
        ByteBuffer bytes =
                stream instanceof HasByteBuffer held && held.byteBufferSupported() ? held.getByteBuffer() : null;
        try {
            if (bytes == null || bytes.remaining() < stream.available()) {
                return inner.parse(stream);
            }
            // gRPC's marshaller would copy the bytes first, and the stream would keep them while the service
            // works. No account counts these copies, and all event loops may hold them at the same time.
            try (stream) {
                return inner.getMessageClass().cast(parser.parseFrom(bytes));
            }
        } catch (IOException e) {
            throw malformed(e);
        }
    }

    private static StatusRuntimeException malformed(IOException cause) {
        return Status.INTERNAL
                .withDescription("Invalid protobuf byte sequence")
                .withCause(cause)
                .asRuntimeException();
    }

    /** Returns the number of objects that decoding would make, or 0 if the request is not longer than given. */
    private long checkedCount(InputStream stream, long uncountedBytesMax) {
        try {
            if (stream.available() <= uncountedBytesMax || !stream.markSupported()) {
                return 0;
            }
            stream.mark(Integer.MAX_VALUE);
            long objects = objects(CodedInputStream.newInstance(stream, BUFFER_BYTES), type, 0);
            stream.reset();
            if (objects > objectsMax) {
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription(RequestLimits.TOO_MANY_OBJECTS)
                        .asRuntimeException();
            }
            return objects;
        } catch (IOException e) {
            throw malformed(e);
        }
    }

    private static long objects(CodedInputStream in, @Nullable Descriptor type, int depth) throws IOException {
        if (depth > DEPTH_MAX) {
            throw new IOException("the message is nested too deeply");
        }
        long objects = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int wireType = WireFormat.getTagWireType(tag);
            FieldDescriptor field = type == null ? null : type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            if (wireType == WireFormat.WIRETYPE_END_GROUP) {
                break;
            } else if (wireType == WireFormat.WIRETYPE_START_GROUP) {
                objects += UNKNOWN_FIELD_OBJECTS + objects(in, null, depth + 1);
            } else if (field != null
                    && field.getType() == FieldDescriptor.Type.MESSAGE
                    && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                int outer = in.pushLimit(in.readRawVarint32());
                objects += 1 + objects(in, field.getMessageType(), depth + 1);
                in.popLimit(outer);
            } else {
                objects += field == null ? UNKNOWN_FIELD_OBJECTS : 1;
                in.skipField(tag);
            }
        }
        return objects;
    }

    @Override
    public InputStream stream(Q value) {
        return inner.stream(value);
    }

    @Override
    public @Nullable Q getMessagePrototype() {
        return inner.getMessagePrototype();
    }

    @Override
    public Class<Q> getMessageClass() {
        return inner.getMessageClass();
    }
}
