package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.proto.etcdserverpb.SnapshotResponse;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;

/** Encodes the chunks of a snapshot. The generated marshaller would copy each of them twice. Stateless. */
final class SnapshotMarshaller implements MethodDescriptor.Marshaller<SnapshotResponse> {
    private static final MethodDescriptor<SnapshotRequest, SnapshotResponse> GENERATED =
            MaintenanceGrpc.getSnapshotMethod();

    static final MethodDescriptor<SnapshotRequest, SnapshotResponse> METHOD = GENERATED.toBuilder(
                    GENERATED.getRequestMarshaller(), new SnapshotMarshaller())
            .build();

    private SnapshotMarshaller() {}

    /** The fields are in the order of their numbers. No chunk is empty. */
    @Override
    public InputStream stream(SnapshotResponse chunk) {
        ByteString blob = chunk.getBlob();
        ByteString tail = SnapshotResponse.newBuilder()
                .setVersionBytes(chunk.getVersionBytes())
                .build()
                .toByteString();
        byte[] head = new byte[chunk.getSerializedSize() - blob.size() - tail.size()];
        CodedOutputStream out = CodedOutputStream.newInstance(head);
        try {
            chunk.toBuilder().clearBlob().clearVersion().build().writeTo(out);
            out.writeTag(SnapshotResponse.BLOB_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            out.writeUInt32NoTag(blob.size());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new ConcatenatedStream(List.of(ByteString.copyFrom(head), blob, tail), chunk.getSerializedSize());
    }

    @Override
    public SnapshotResponse parse(InputStream stream) {
        return GENERATED.parseResponse(stream);
    }
}
