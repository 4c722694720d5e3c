package dev.cairn.localclient;

import dev.cairn.client.EtcdException;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberPromoteRequest;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.proto.etcdserverpb.SnapshotResponse;
import dev.cairn.transport.inprocess.ClientStream;
import dev.cairn.transport.inprocess.Response;
import io.grpc.Status;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Changes the membership and takes snapshots, through the services and with the client's permissions. Immutable. */
public final class LocalAdmin {
    private final Caller caller;

    LocalAdmin(Caller caller) {
        this.caller = caller;
    }

    /** Returns the ID of the new member. */
    public long addLearner(String peerUrl) {
        MemberAddRequest request = MemberAddRequest.newBuilder()
                .addPeerURLs(peerUrl)
                .setIsLearner(true)
                .build();
        return caller.write(ClusterGrpc.getMemberAddMethod(), request)
                .await()
                .getMember()
                .getID();
    }

    public void promote(long id) {
        caller.write(
                        ClusterGrpc.getMemberPromoteMethod(),
                        MemberPromoteRequest.newBuilder().setID(id).build())
                .await();
    }

    public void remove(long id) {
        caller.write(
                        ClusterGrpc.getMemberRemoveMethod(),
                        MemberRemoveRequest.newBuilder().setID(id).build())
                .await();
    }

    /** Writes a snapshot with every write that was acknowledged before this call. The timeout applies to each chunk. */
    public void snapshot(WritableByteChannel target) throws IOException, InterruptedException {
        // This call catches up with the leader, and renews the login.
        caller.repeatable(
                        ClusterGrpc.getMemberListMethod(),
                        MemberListRequest.newBuilder().setLinearizable(true).build())
                .await();
        // Holds a chunk and the end, because the next chunk is asked for after this one is written.
        BlockingQueue<Supplier<Optional<SnapshotResponse>>> chunks = new LinkedBlockingQueue<>();
        ClientStream<SnapshotRequest> stream = caller.connection()
                .port()
                .orElseThrow(() -> new EtcdException(EtcdException.Reason.UNAVAILABLE, ClientStream.NOT_SERVING))
                .start(
                        MaintenanceGrpc.getSnapshotMethod(),
                        Caller.headers(Objects.requireNonNullElse(caller.login().token(), ""), false),
                        SnapshotRequest.getDefaultInstance(),
                        new ClientStream.Listener<>() {
                            @Override
                            public void onResponse(Response<SnapshotResponse> chunk) {
                                chunks.add(() -> Optional.of(chunk.read(Long.MAX_VALUE)));
                            }

                            @Override
                            public void onClose(Status status) {
                                chunks.add(() -> endOf(status));
                            }
                        });
        try {
            for (Optional<SnapshotResponse> chunk = take(chunks); chunk.isPresent(); chunk = take(chunks)) {
                for (ByteBuffer bytes : chunk.get().getBlob().asReadOnlyByteBufferList()) {
                    while (bytes.hasRemaining()) {
                        target.write(bytes);
                    }
                }
                stream.next();
            }
        } finally {
            stream.cancel();
        }
    }

    private <T> T take(BlockingQueue<Supplier<T>> queue) throws InterruptedException {
        Supplier<T> next = queue.poll(Caller.nanosOf(caller.timeout()), TimeUnit.NANOSECONDS);
        if (next == null) {
            throw new EtcdException(EtcdException.Reason.UNAVAILABLE, "timed out while waiting for the snapshot");
        }
        return next.get();
    }

    private static Optional<SnapshotResponse> endOf(Status status) {
        if (status.isOk()) {
            return Optional.empty();
        }
        throw new EtcdException(Errors.reasonOfRead(status), Errors.textOf(status));
    }
}
