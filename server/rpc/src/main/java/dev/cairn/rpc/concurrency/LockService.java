package dev.cairn.rpc.concurrency;

import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.v3lockpb.LockGrpc;
import dev.cairn.proto.v3lockpb.LockRequest;
import dev.cairn.proto.v3lockpb.LockResponse;
import dev.cairn.proto.v3lockpb.UnlockRequest;
import dev.cairn.proto.v3lockpb.UnlockResponse;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;
import java.util.function.Supplier;

/** {@code v3lockpb.Lock}. Thread-safe. No call blocks a thread, however long it waits. */
public final class LockService extends LockGrpc.LockImplBase {
    private final Supplier<MemberCalls> calls;

    /** @param calls creates inner calls for the current caller */
    public LockService(Supplier<MemberCalls> calls) {
        this.calls = calls;
    }

    @Override
    public void lock(LockRequest request, StreamObserver<LockResponse> call) {
        ClientCalls.start(call, new LockCall(calls.get(), request, ClientCalls.answering(call, Function.identity())));
    }

    /** Deletes the given key without checking that the caller holds the lock, as in etcd. */
    @Override
    public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> call) {
        InnerCallListener<DeleteRangeResponse> reply = ClientCalls.answering(
                call,
                deleted -> UnlockResponse.newBuilder()
                        .setHeader(deleted.getHeader())
                        .build());
        calls.get().call(KVGrpc.getDeleteRangeMethod(), ContenderKeys.deletion(request.getKey()), reply);
    }
}
