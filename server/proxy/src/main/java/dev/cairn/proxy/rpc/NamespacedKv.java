package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import io.grpc.stub.StreamObserver;
import java.util.function.UnaryOperator;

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

    private static <A extends MessageLite> StreamObserver<ByteString> converting(
            Parser<A> parser, UnaryOperator<A> conversion, StreamObserver<ByteString> reply) {
        return UnaryResponse.to(
                reply,
                response -> reply.onNext(
                        conversion.apply(RawResponses.parse(response, parser)).toByteString()));
    }

    @Override
    public void range(RangeRequest request, StreamObserver<ByteString> reply) {
        if (!refused(request.getKey(), reply)) {
            members.range(namespace.inside(request), converting(RangeResponse.parser(), namespace::outside, reply));
        }
    }

    @Override
    public void put(PutRequest request, StreamObserver<ByteString> reply) {
        if (!refused(request.getKey(), reply)) {
            members.put(namespace.inside(request), converting(PutResponse.parser(), namespace::outside, reply));
        }
    }

    @Override
    public void deleteRange(DeleteRangeRequest request, StreamObserver<ByteString> reply) {
        if (!refused(request.getKey(), reply)) {
            members.deleteRange(
                    namespace.inside(request), converting(DeleteRangeResponse.parser(), namespace::outside, reply));
        }
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<ByteString> reply) {
        members.txn(namespace.inside(request), converting(TxnResponse.parser(), namespace::outside, reply));
    }

    @Override
    public void compact(CompactionRequest request, StreamObserver<ByteString> reply) {
        members.compact(request, reply);
    }
}
