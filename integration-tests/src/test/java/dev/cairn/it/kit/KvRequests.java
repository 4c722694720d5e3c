package dev.cairn.it.kit;

import static dev.cairn.testing.history.Messages.bytes;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import java.util.stream.Stream;

/** The common requests, as builders to which a test adds what is particular to it. Stateless. */
public final class KvRequests {
    private KvRequests() {}

    public static PutRequest.Builder putOf(String key, String value) {
        return putOf(key, bytes(value));
    }

    public static PutRequest.Builder putOf(String key, ByteString value) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(value);
    }

    public static RangeRequest.Builder rangeOf(String key) {
        return RangeRequest.newBuilder().setKey(bytes(key));
    }

    /** Reads the keys with this prefix; all keys if it is empty. */
    public static RangeRequest.Builder prefixOf(String prefix) {
        if (prefix.isEmpty()) {
            return rangeOf("\0").setRangeEnd(bytes("\0"));
        }
        return rangeOf(prefix).setRangeEnd(KeyRange.ofPrefix(bytes(prefix)).rangeEnd());
    }

    /** Makes these puts at one revision. */
    public static TxnRequest.Builder txnOf(Stream<PutRequest.Builder> puts) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        puts.forEachOrdered(put -> txn.addSuccessBuilder().setRequestPut(put));
        return txn;
    }

    /** Creates a watcher. The key is that of {@code create}. */
    public static WatchRequest watchOf(WatchCreateRequest.Builder create) {
        return WatchRequest.newBuilder().setCreateRequest(create).build();
    }

    public static WatchRequest watchOf(String key) {
        return watchOf(WatchCreateRequest.newBuilder().setKey(bytes(key)));
    }
}
