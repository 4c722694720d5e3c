package dev.cairn.proxy.rpc;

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

/**
 * The key-value calls, implemented by the members or by a layer in front of them. Thread-safe; each call ends with one
 * response or one error.
 */
interface Kv {
    void range(RangeRequest request, StreamObserver<RangeResponse> response);

    void put(PutRequest request, StreamObserver<PutResponse> response);

    void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> response);

    void txn(TxnRequest request, StreamObserver<TxnResponse> response);

    void compact(CompactionRequest request, StreamObserver<CompactionResponse> response);
}
