package dev.cairn.mvcc.range;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.view.RangeCursor;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import java.util.List;

/**
 * Evaluates one range request on a view.
 *
 * <p>Without filters and in key order, the response is built during the scan, and the keys beyond the limit are only
 * counted. Otherwise every key is examined, but only as many as the limit allows are kept ({@link SortedKeys}), and
 * their values are read at the end. A peculiarity of etcd is preserved: a sort target without an order sorts ascending,
 * but only the first {@code limit + 1} keys.
 */
public final class RangeQuery {
    private final RangeRequest request;
    private final KeyRange range;
    private final boolean filtered;
    private final SortTarget target;
    private final SortOrder order;

    public RangeQuery(RangeRequest request) {
        this.request = request;
        this.range = KeyRange.of(request.getKey(), request.getRangeEnd());
        this.filtered = request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0;
        this.target = request.getSortTarget();
        boolean sortedByDefault = request.getSortOrder() == SortOrder.NONE && target != SortTarget.KEY;
        this.order = sortedByDefault ? SortOrder.ASCEND : request.getSortOrder();
    }

    KeyRange range() {
        return range;
    }

    /**
     * Evaluates the range at the main revision and keeps all of the result in memory. {@code headerRevision} is the
     * revision in the response header.
     */
    public RangeResult evaluate(ReadView view, long main, long headerRevision) throws KvException {
        return evaluate(view, main, headerRevision, ResponseRetention.KEEP_ALL);
    }

    /** Evaluates the range at the main revision. {@code retention} decides how much of the result is kept in memory. */
    public RangeResult evaluate(ReadView view, long main, long headerRevision, ResponseRetention retention)
            throws KvException {
        return evaluate(view, Revision.after(main), headerRevision, collector(retention, main));
    }

    /** An empty list for the key-values of this range at the main revision. */
    KeyValueCollector collector(ResponseRetention retention, long main) {
        return new KeyValueCollector(retention, RangeResponse.KVS_FIELD_NUMBER, range, main);
    }

    /** Evaluates the range as it was just before a position in the history, and adds its key-values to the list. */
    RangeResult evaluate(ReadView view, Revision end, long headerRevision, KeyValueCollector list) throws KvException {
        RangeCursor cursor = view.range(range, end);
        long limit = Math.max(0, request.getLimit());
        if (request.getCountOnly()) {
            return new RangeResult(headerRevision, cursor.countRest(), false, List.of());
        }
        if (!selects()) {
            long passed = addInKeyOrder(cursor, limit > 0 ? limit : Long.MAX_VALUE, list);
            long uncounted = passed == limit ? cursor.countRest() : 0;
            return new RangeResult(headerRevision, passed + uncounted, uncounted > 0, list.kept(), list.deferred());
        }
        boolean sortsFirstOnly = request.getSortOrder() == SortOrder.NONE && !filtered && limit > 0;
        try (SortedKeys sorted = new SortedKeys(view, target, order, sortsFirstOnly ? 0 : limit, list.memory())) {
            long count = 0;
            long passed = 0;
            while (cursor.next()) {
                count++;
                if (passes(cursor) && (!sortsFirstOnly || passed <= limit)) {
                    passed++;
                    sorted.offer(cursor, passed, request.getKeysOnly() ? withoutValue(cursor) : null);
                }
            }
            addSorted(view, sorted, limit, list);
            return new RangeResult(headerRevision, count, limit > 0 && passed > limit, list.kept(), list.deferred());
        }
    }

    /** Whether the keys pass through {@link SortedKeys}. */
    private boolean selects() {
        return filtered || target != SortTarget.KEY || order == SortOrder.DESCEND;
    }

    /** Whether the evaluation may hold more than this number of keys in memory to sort them. */
    boolean maySortMoreThan(int keys) {
        return selects() && !request.getCountOnly() && (request.getLimit() <= 0 || request.getLimit() > keys);
    }

    /** Adds the next key-values of the cursor, at most {@code keysMax}. Returns their number. */
    private long addInKeyOrder(RangeCursor cursor, long keysMax, KeyValueCollector list) throws KvException {
        DeferredKeys keys = request.getKeysOnly() && list.joinsKeys() ? list.joinKeys() : null;
        long passed = 0;
        for (; passed < keysMax && cursor.next(); passed++) {
            if (keys != null) {
                keys.add(cursor);
            } else if (request.getKeysOnly()) {
                list.addKey(withoutValue(cursor));
            } else {
                list.add(cursor);
            }
        }
        return passed;
    }

    private static void addSorted(ReadView view, SortedKeys sorted, long limit, KeyValueCollector list)
            throws KvException {
        List<SortedKeys.Key> keys = sorted.sorted();
        int size = limit == 0 ? keys.size() : (int) Math.min(keys.size(), limit);
        for (SortedKeys.Key key : keys.subList(0, size)) {
            ByteString keyOnly = key.keyOnly();
            if (keyOnly != null) {
                list.addKey(keyOnly);
            } else if (!list.keeps(key.bytes())) {
                list.defer(key.revision(), key.id(), key.bytes());
            } else {
                list.keep(ByteString.copyFrom(view.keyValueBuffer(key.revision(), key.id())));
            }
        }
    }

    /** The next key-values in key order, at most {@code keysMax}. */
    RangeResult piece(RangeCursor cursor, long keysMax, long headerRevision, KeyValueCollector list)
            throws KvException {
        addInKeyOrder(cursor, keysMax, list);
        return new RangeResult(headerRevision, 0, false, list.kept(), list.deferred());
    }

    private boolean passes(RangeCursor cursor) {
        if (!filtered) {
            return true;
        }
        long mod = cursor.mod();
        if (!within(mod, request.getMinModRevision(), request.getMaxModRevision())) {
            return false;
        }
        if (request.getMinCreateRevision() == 0 && request.getMaxCreateRevision() == 0) {
            return true;
        }
        return within(cursor.create(), request.getMinCreateRevision(), request.getMaxCreateRevision());
    }

    private static boolean within(long revision, long min, long max) {
        return (min == 0 || revision >= min) && (max == 0 || revision <= max);
    }

    /** The key-value in the form of a keys-only response. Unlike that of etcd 3.7, it has the lease. */
    private static ByteString withoutValue(RangeCursor cursor) {
        return KeyValues.encode(
                cursor.key(), cursor.create(), cursor.mod(), cursor.versionNumber(), ByteString.EMPTY, cursor.lease());
    }
}
