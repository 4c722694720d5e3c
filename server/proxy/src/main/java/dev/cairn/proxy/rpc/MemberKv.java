package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;

/** Forwards the key-value calls to the members. */
class MemberKv implements Kv {
    private static final MethodDescriptor<RangeRequest, ByteString> RANGE =
            RawResponses.method(KVGrpc.getRangeMethod());
    private static final MethodDescriptor<PutRequest, ByteString> PUT = RawResponses.method(KVGrpc.getPutMethod());
    private static final MethodDescriptor<DeleteRangeRequest, ByteString> DELETE_RANGE =
            RawResponses.method(KVGrpc.getDeleteRangeMethod());
    private static final MethodDescriptor<TxnRequest, ByteString> TXN = RawResponses.method(KVGrpc.getTxnMethod());
    private static final MethodDescriptor<CompactionRequest, ByteString> COMPACT =
            RawResponses.method(KVGrpc.getCompactMethod());

    private final Channel members;

    MemberKv(Channel members) {
        this.members = members;
    }

    private <Q> void call(MethodDescriptor<Q, ByteString> method, Q request, StreamObserver<ByteString> response) {
        ClientCalls.asyncUnaryCall(members.newCall(method, CallOptions.DEFAULT), request, response);
    }

    @Override
    public void range(RangeRequest request, StreamObserver<ByteString> response) {
        call(RANGE, request, response);
    }

    @Override
    public void put(PutRequest request, StreamObserver<ByteString> response) {
        call(PUT, request, response);
    }

    @Override
    public void deleteRange(DeleteRangeRequest request, StreamObserver<ByteString> response) {
        call(DELETE_RANGE, request, response);
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<ByteString> response) {
        call(TXN, request, response);
    }

    @Override
    public void compact(CompactionRequest request, StreamObserver<ByteString> response) {
        call(COMPACT, request, response);
    }
}
