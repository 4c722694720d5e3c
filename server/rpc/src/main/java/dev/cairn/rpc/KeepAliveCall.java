package dev.cairn.rpc;

import dev.cairn.auth.Operation;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.lease.KeepAliveStreams;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/**
 * The gRPC side of one of the {@link KeepAliveStreams}. Each renewal needs the current permissions of the user, but
 * only the first needs a token that has not expired. Thread-safe.
 */
final class KeepAliveCall implements StreamObserver<LeaseKeepAliveRequest>, KeepAliveStreams.Client {
    private final ResponseHeaders headers;
    private final Access access;
    private final CallerIdentity caller = Caller.current().credentials().lasting();
    private final ServerCallStreamObserver<LeaseKeepAliveResponse> call;
    private final KeepAliveStreams.KeepAliveStream stream;

    KeepAliveCall(
            KeepAliveStreams streams,
            ResponseHeaders headers,
            Access access,
            ServerCallStreamObserver<LeaseKeepAliveResponse> call) {
        this.headers = headers;
        this.access = access;
        this.call = call;
        call.disableAutoRequest();
        // Nothing to release, but without a handler late responses would throw.
        call.setOnCancelHandler(() -> {});
        stream = streams.open(this);
    }

    @Override
    public void onNext(LeaseKeepAliveRequest request) {
        access.check(Operation.LEASE_KEEP_ALIVE, request, caller, stream.receive(request.getID()));
    }

    @Override
    public void onError(Throwable cause) {
        // The renewals in progress end by themselves.
    }

    @Override
    public void onCompleted() {
        stream.halfClose();
    }

    @Override
    public void request() {
        call.request(1);
    }

    @Override
    public void respond(long lease, long ttlSeconds) {
        call.onNext(LeaseKeepAliveResponse.newBuilder()
                .setHeader(headers.current())
                .setID(lease)
                .setTTL(ttlSeconds)
                .build());
    }

    @Override
    public void fail(EtcdError error) {
        Calls.refuse(call, error);
    }

    @Override
    public void complete() {
        call.onCompleted();
    }

    @Override
    public boolean hasLeft() {
        return call.isCancelled();
    }
}
