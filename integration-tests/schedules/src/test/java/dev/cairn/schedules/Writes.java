package dev.cairn.schedules;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;

/** Log entries for a store. Stateless. */
final class Writes {
    /** The keys of a scenario, one for each character. */
    static final String KEYS = "abc";

    /** Reads all of {@link #KEYS}. */
    static final RangeRequest ALL =
            RangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("z")).build();

    private Writes() {}

    static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    /** Applies the entry with this index: it writes the keys, one for each character, in revision {@code index + 1}. */
    static void put(MvccStore store, long index, String keys) throws KvException {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (String key : keys.split("")) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes("entry " + index))));
        }
        store.txnWithoutResponse(txn.build());
        store.applied(index, 1);
    }
}
