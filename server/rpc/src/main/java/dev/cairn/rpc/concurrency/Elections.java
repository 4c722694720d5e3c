package dev.cairn.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.TxnRequest;

/** The transactions of a leader, which take effect only while the key is still the elected one. */
final class Elections {
    private Elections() {}

    static TxnRequest proclaiming(ByteString key, long revision, ByteString value, long lease) {
        return TxnRequest.newBuilder()
                .addCompare(TxnOps.created(key, revision))
                .addSuccess(TxnOps.put(key, value, lease))
                .build();
    }

    static TxnRequest resigning(ByteString key, long revision) {
        return TxnRequest.newBuilder()
                .addCompare(TxnOps.created(key, revision))
                .addSuccess(TxnOps.delete(key))
                .build();
    }
}
