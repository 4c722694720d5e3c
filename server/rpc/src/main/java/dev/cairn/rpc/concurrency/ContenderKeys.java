package dev.cairn.rpc.concurrency;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;

/**
 * The keys of locks and elections, and the requests about them. Client libraries that implement locks themselves use
 * the same keys, so both kinds share one queue.
 * <pre>
 * name '/' lease        the lease's ID in lower-case hexadecimal digits, as a signed number
 * </pre>
 */
final class ContenderKeys {
    private static final ByteString SEPARATOR = ByteString.copyFrom("/", US_ASCII);

    /** The smallest byte sequence greater than all that begin with the separator. */
    private static final ByteString AFTER_SEPARATOR = ByteString.copyFrom("0", US_ASCII);

    private ContenderKeys() {}

    /** The key of one contender for the name. */
    static ByteString contender(ByteString name, long lease) {
        String digits = lease < 0 ? "-" + Long.toHexString(-lease) : Long.toHexString(lease);
        return name.concat(SEPARATOR).concat(ByteString.copyFrom(digits, US_ASCII));
    }

    /** All contenders for the name. */
    static RangeRequest.Builder contenders(ByteString name) {
        return RangeRequest.newBuilder().setKey(name.concat(SEPARATOR)).setRangeEnd(name.concat(AFTER_SEPARATOR));
    }

    /** The oldest contender, which holds the lock or leads. */
    static RangeRequest first(ByteString name) {
        return contenders(name)
                .setSortTarget(SortTarget.CREATE)
                .setSortOrder(SortOrder.ASCEND)
                .setLimit(1)
                .build();
    }

    /** The newest contender that was created at or before the revision. */
    static RangeRequest lastUpTo(ByteString name, long createRevision) {
        return contenders(name)
                .setSortTarget(SortTarget.CREATE)
                .setSortOrder(SortOrder.DESCEND)
                .setMaxCreateRevision(createRevision)
                .setLimit(1)
                .build();
    }

    static RangeRequest only(ByteString key) {
        return RangeRequest.newBuilder().setKey(key).build();
    }

    static DeleteRangeRequest deletion(ByteString key) {
        return DeleteRangeRequest.newBuilder().setKey(key).build();
    }
}
