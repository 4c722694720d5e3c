package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;

/**
 * Responses as the members have encoded them. The proxy passes them on like that, because the objects of a parsed list
 * take several times its length. Stateless.
 */
final class RawResponses {
    /** A long response is held in pieces of this length, so it needs no contiguous part of the heap. */
    private static final int PIECE_BYTES_MAX = 64 << 10;

    private static final int PIECE_BYTES_MIN = 256;

    private static final MethodDescriptor.Marshaller<ByteString> MARSHALLER = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ByteString response) {
            return response.newInput();
        }

        @Override
        public ByteString parse(InputStream stream) {
            try {
                return ByteString.readFrom(stream, PIECE_BYTES_MIN, PIECE_BYTES_MAX);
            } catch (IOException e) {
                throw malformed(e);
            }
        }
    };

    private RawResponses() {}

    /** The method with its response as bytes. */
    static <Q> MethodDescriptor<Q, ByteString> method(MethodDescriptor<Q, ?> generated) {
        return generated.toBuilder(generated.getRequestMarshaller(), MARSHALLER).build();
    }

    static boolean areUsedBy(MethodDescriptor<?, ?> method) {
        return method.getResponseMarshaller() == MARSHALLER;
    }

    static <A extends MessageLite> A parse(ByteString response, Parser<A> parser) {
        try {
            return parser.parseFrom(response);
        } catch (IOException e) {
            throw malformed(e);
        }
    }

    /** Reads only the header, which has the same number in all responses of {@code KV}. */
    static long revisionOf(ByteString response) {
        try {
            CodedInputStream in = response.newCodedInput();
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (WireFormat.getTagFieldNumber(tag) == RangeResponse.HEADER_FIELD_NUMBER) {
                    return ResponseHeader.parseFrom(in.readBytes()).getRevision();
                }
                in.skipField(tag);
            }
            return 0;
        } catch (IOException e) {
            throw malformed(e);
        }
    }

    private static StatusRuntimeException malformed(IOException cause) {
        return Status.INTERNAL
                .withDescription("failed to read message")
                .withCause(cause)
                .asRuntimeException();
    }
}
