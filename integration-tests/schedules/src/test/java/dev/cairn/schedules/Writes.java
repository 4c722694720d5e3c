package dev.cairn.schedules;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.snapshot.StoreLoader;
import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.Arrays;

/** Log entries for a store. Stateless. */
final class Writes {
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

    /** What a member builds from the snapshot of this store. */
    static StoreReplacement copy(MvccStore from, StoreOptions into) throws InvalidContentException {
        try (StoreLoader loader = StoreLoader.open(into)) {
            from.export(new BucketVisitor() {
                /** Null for the revisions. */
                private Table table;

                @Override
                public void bucket(String name) {
                    table = Arrays.stream(Table.values())
                            .filter(each -> each.bucket().equals(name))
                            .findAny()
                            .orElse(null);
                }

                @Override
                public void pair(ByteString key, ByteString value) {
                    try {
                        if (table == null) {
                            loader.revision(key.toByteArray(), value.toByteArray());
                        } else {
                            loader.pair(table, key.toByteArray(), value.toByteArray());
                        }
                    } catch (InvalidContentException e) {
                        throw new AssertionError(e);
                    }
                }
            });
            loader.finish();
        }
        return StoreReplacement.open(into);
    }
}
