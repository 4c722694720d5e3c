package dev.cairn.clientcore.kv;

import dev.cairn.client.KeyRange;
import dev.cairn.client.NestedTxn;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.TxnStep;
import java.util.Arrays;
import java.util.List;

/**
 * Decides which reads of a transaction can be continued after it. A read before the first write sees the previous
 * revision. A read whose keys no later step changes sees the new revision. Any other read sees a state that no revision
 * has, so all its keys must come in the transaction's own response. Stateless.
 */
public final class TxnReads {
    private static final byte[] NO_END = {0};

    private TxnReads() {}

    public static boolean isWrite(TxnStep leaf) {
        return leaf instanceof Op.Put || leaf instanceof Op.Delete;
    }

    /** Makes the reads without a limit that cannot be continued ask for all their keys at once. */
    public static NestedTxn prepare(NestedTxn txn, List<TxnStep> leaves) {
        return TxnTrees.mapLeaves(
                txn,
                leaf -> leaf instanceof Op.Get get && needsOneResponse(get, leaves)
                        ? Op.get(get.query().limit(Integer.MAX_VALUE))
                        : leaf);
    }

    private static boolean needsOneResponse(Op.Get get, List<TxnStep> leaves) {
        KeyRange keys = get.query().keys();
        return get.query().limit() == Query.NO_LIMIT
                && keys.end().length > 0
                && leaves.stream().limit(leaves.lastIndexOf(get)).anyMatch(TxnReads::isWrite)
                && leaves.stream().skip(leaves.indexOf(get)).anyMatch(later -> changes(later, keys));
    }

    private static boolean changes(TxnStep leaf, KeyRange keys) {
        return (leaf instanceof Op.Put put && overlap(KeyRange.key(put.key()), keys))
                || (leaf instanceof Op.Delete delete && overlap(delete.keys(), keys));
    }

    private static boolean overlap(KeyRange one, KeyRange other) {
        return reaches(one, other.start()) && reaches(other, one.start());
    }

    /** Returns whether the range ends after this key. */
    private static boolean reaches(KeyRange range, byte[] key) {
        byte[] end = range.end();
        return end.length == 0
                ? Arrays.compareUnsigned(key, range.start()) <= 0
                : Arrays.equals(end, NO_END) || Arrays.compareUnsigned(key, end) < 0;
    }
}
