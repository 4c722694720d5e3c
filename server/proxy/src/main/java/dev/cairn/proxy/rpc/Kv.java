package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import io.grpc.stub.StreamObserver;

/**
 * The key-value calls, implemented by the members or by a layer in front of them. Thread-safe; each call ends with one
 * error or one response, which stays {@linkplain RawResponses encoded}.
 */
interface Kv {
    void range(RangeRequest request, StreamObserver<ByteString> response);

    void put(PutRequest request, StreamObserver<ByteString> response);

    void deleteRange(DeleteRangeRequest request, StreamObserver<ByteString> response);

    void txn(TxnRequest request, StreamObserver<ByteString> response);

    void compact(CompactionRequest request, StreamObserver<ByteString> response);
}
