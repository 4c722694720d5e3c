package dev.cairn.proxy.rpc;

import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.CompactionResponse;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;

/** Forwards the key-value calls to the members. */
class MemberKv implements Kv {
    private final KVGrpc.KVStub members;

    MemberKv(Channel channel) {
        members = KVGrpc.newStub(channel);
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> response) {
        members.range(request, response);
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> response) {
        members.put(request, response);
    }

    @Override
    public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> response) {
        members.deleteRange(request, response);
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> response) {
        members.txn(request, response);
    }

    @Override
    public void compact(CompactionRequest request, StreamObserver<CompactionResponse> response) {
        members.compact(request, response);
    }
}
