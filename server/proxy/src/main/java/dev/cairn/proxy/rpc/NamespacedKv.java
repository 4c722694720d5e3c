package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.CompactionResponse;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import io.grpc.stub.StreamObserver;

/** Adds a prefix to all keys, which clients do not see. Thread-safe. */
final class NamespacedKv implements Kv {
    private final Kv members;
    private final Namespace namespace;

    NamespacedKv(Kv members, Namespace namespace) {
        this.members = members;
        this.namespace = namespace;
    }

    /** Rejects an empty key, which would become valid with the prefix. */
    private static boolean refused(ByteString key, StreamObserver<?> reply) {
        if (key.isEmpty()) {
            reply.onError(EtcdError.EMPTY_KEY.asException());
        }
        return key.isEmpty();
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> reply) {
        if (!refused(request.getKey(), reply)) {
            members.range(
                    namespace.inside(request),
                    UnaryResponse.to(reply, (RangeResponse response) -> reply.onNext(namespace.outside(response))));
        }
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> reply) {
        if (!refused(request.getKey(), reply)) {
            members.put(
                    namespace.inside(request),
                    UnaryResponse.to(reply, (PutResponse response) -> reply.onNext(namespace.outside(response))));
        }
    }

    @Override
    public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> reply) {
        if (!refused(request.getKey(), reply)) {
            members.deleteRange(
                    namespace.inside(request),
                    UnaryResponse.to(
                            reply, (DeleteRangeResponse response) -> reply.onNext(namespace.outside(response))));
        }
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> reply) {
        members.txn(
                namespace.inside(request),
                UnaryResponse.to(reply, (TxnResponse response) -> reply.onNext(namespace.outside(response))));
    }

    @Override
    public void compact(CompactionRequest request, StreamObserver<CompactionResponse> reply) {
        members.compact(request, reply);
    }
}
