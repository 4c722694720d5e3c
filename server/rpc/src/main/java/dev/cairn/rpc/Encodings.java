package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.proto.etcdserverpb.SnapshotResponse;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.serving.WireMessage;
import dev.cairn.watch.EncodedResponse;
import io.grpc.MethodDescriptor;
import java.util.AbstractList;
import java.util.List;

/** Encodes long responses of other services than {@code KV}, without the copies of the generated classes. Stateless. */
final class Encodings {
    static final MethodDescriptor<SnapshotRequest, SnapshotResponse> SNAPSHOT =
            MaintenanceGrpc.getSnapshotMethod().toBuilder(
                            MaintenanceGrpc.getSnapshotMethod().getRequestMarshaller(),
                            WireMessage.marshaller(Encodings::snapshotChunk))
                    .build();
    static final MethodDescriptor<LeaseTimeToLiveRequest, WireMessage> TIME_TO_LIVE =
            WireMessage.method(LeaseGrpc.getLeaseTimeToLiveMethod());
    static final MethodDescriptor.Marshaller<EncodedResponse> WATCH_RESPONSES =
            WireMessage.marshaller(Encodings::watchResponse);

    /** For fewer keys of a lease, the generated classes are cheaper. */
    private static final int KEYS_MIN = 1000;

    private Encodings() {}

    /** The fields are in the order of their numbers. No chunk is empty. */
    private static WireMessage snapshotChunk(SnapshotResponse chunk) {
        int size = chunk.getSerializedSize();
        ByteString blob = chunk.getBlob();
        SnapshotResponse outline = chunk.toBuilder().clearBlob().clearVersion().build();
        ByteString tail = SnapshotResponse.newBuilder()
                .setVersionBytes(chunk.getVersionBytes())
                .build()
                .toByteString();
        ByteString head = WireMessage.encode(size - blob.size() - tail.size(), out -> {
            outline.writeTo(out);
            out.writeTag(SnapshotResponse.BLOB_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            out.writeUInt32NoTag(blob.size());
        });
        return WireMessage.ofParts(outline, List.of(head, blob, tail), size, size, ResponseReservation.UNCOUNTED);
    }

    /** A lease may have a million keys, which are encoded one by one. The reservation has counted them. */
    static WireMessage timeToLive(LeaseTimeToLiveResponse response, ResponseReservation memory) {
        List<ByteString> keys = response.getKeysList();
        if (keys.size() < KEYS_MIN) {
            return WireMessage.of(response, memory);
        }
        LeaseTimeToLiveResponse outline = response.toBuilder().clearKeys().build();
        List<ByteString> parts = new AbstractList<>() {
            @Override
            public ByteString get(int index) {
                return index == 0 ? outline.toByteString() : keyField(keys.get(index - 1));
            }

            @Override
            public int size() {
                return 1 + keys.size();
            }
        };
        return WireMessage.ofParts(outline, parts, response.getSerializedSize(), 0, memory);
    }

    private static ByteString keyField(ByteString key) {
        int field = LeaseTimeToLiveResponse.KEYS_FIELD_NUMBER;
        return WireMessage.encode(CodedOutputStream.computeBytesSize(field, key), out -> out.writeBytes(field, key));
    }

    private static WireMessage watchResponse(EncodedResponse response) {
        return withParts(response, response.parts()).sharing(new WireMessage.Sharing() {
            @Override
            public long retain() {
                return response.retain();
            }

            @Override
            public long release() {
                return response.release();
            }

            @Override
            public WireMessage preview() {
                return withParts(response, response.preview());
            }
        });
    }

    private static WireMessage withParts(EncodedResponse response, List<ByteString> parts) {
        return WireMessage.ofParts(
                WatchResponse.getDefaultInstance(),
                parts,
                response.size(),
                response.bufferBytes(),
                ResponseReservation.UNCOUNTED);
    }
}
