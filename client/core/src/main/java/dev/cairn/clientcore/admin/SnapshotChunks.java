package dev.cairn.clientcore.admin;

import dev.cairn.client.EtcdException;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.Errors;
import dev.cairn.clientcore.watch.StreamSource;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.proto.etcdserverpb.SnapshotResponse;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.util.Optional;

/** The chunks of a snapshot. The last item is empty. */
final class SnapshotChunks extends StreamSource<SnapshotRequest, SnapshotResponse, Optional<ByteBuffer>> {
    SnapshotChunks(ClientContext caller) {
        super(caller, MaintenanceGrpc.getSnapshotMethod(), false);
    }

    @Override
    public SnapshotRequest request() {
        return SnapshotRequest.getDefaultInstance();
    }

    @Override
    public void onResponse(SnapshotResponse chunk) {
        received.add(Optional.of(ByteBuffer.wrap(chunk.getBlob().toByteArray())));
        serve();
    }

    @Override
    public void onEnd(Status status) {
        if (status.isOk()) {
            received.add(Optional.empty());
            serve();
        } else {
            fail(new EtcdException(Errors.reasonOfRead(status), exchange.describe(Errors.textOf(status))));
        }
    }
}
