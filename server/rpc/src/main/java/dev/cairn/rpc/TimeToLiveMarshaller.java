package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.AbstractList;
import java.util.List;

/**
 * Encodes responses to {@code LeaseTimeToLive}, the keys one by one. A lease may have a million keys, and the generated
 * classes would copy all of them for each caller.
 */
final class TimeToLiveMarshaller implements MethodDescriptor.Marshaller<LeaseTimeToLiveResponse> {
    /** For fewer keys the generated classes are cheaper. */
    private static final int KEYS_MIN = 1000;

    private static final MethodDescriptor<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse> GENERATED =
            LeaseGrpc.getLeaseTimeToLiveMethod();

    static final MethodDescriptor<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse> METHOD = GENERATED.toBuilder(
                    GENERATED.getRequestMarshaller(), new TimeToLiveMarshaller())
            .build();

    private TimeToLiveMarshaller() {}

    @Override
    public InputStream stream(LeaseTimeToLiveResponse response) {
        return response.getKeysCount() < KEYS_MIN
                ? GENERATED.streamResponse(response)
                : new ConcatenatedStream(new Parts(response), response.getSerializedSize());
    }

    @Override
    public LeaseTimeToLiveResponse parse(InputStream stream) {
        return GENERATED.parseResponse(stream);
    }

    /** The part of the message before the keys, followed by each key as a field. */
    private static final class Parts extends AbstractList<ByteString> {
        private final List<ByteString> keys;
        private final ByteString head;

        Parts(LeaseTimeToLiveResponse response) {
            this.keys = response.getKeysList();
            this.head = response.toBuilder().clearKeys().build().toByteString();
        }

        @Override
        public ByteString get(int index) {
            return index == 0 ? head : field(keys.get(index - 1));
        }

        private static ByteString field(ByteString key) {
            byte[] field = new byte[CodedOutputStream.computeBytesSize(LeaseTimeToLiveResponse.KEYS_FIELD_NUMBER, key)];
            try {
                CodedOutputStream.newInstance(field).writeBytes(LeaseTimeToLiveResponse.KEYS_FIELD_NUMBER, key);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return UnsafeByteOperations.unsafeWrap(field);
        }

        @Override
        public int size() {
            return 1 + keys.size();
        }
    }
}
