package dev.cairn.mvcc.range;

import com.google.protobuf.ByteString;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.view.RangeCursor;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Collects the keys of a range in sort order: the first {@code limit} ones, or all of them if the limit is 0. Ties are
 * broken by key order. Confined to the thread of its view; must not be used after the view is closed.
 *
 * <p><b>Memory</b> grows with the number of keys, not with the size of their values. Only the first
 * {@code sortedPrefixBytes} bytes of a value are kept; if these are equal, the stored values are compared.
 */
final class SortedKeys implements AutoCloseable {
    /** Estimated memory overhead of a key besides its bytes: the record, its revisions and the list slot. */
    private static final int KEY_OVERHEAD_BYTES = 160;

    private final ReadView view;
    private final SortTarget target;
    private final long limit;
    private final ResponseReservation memory;
    private final Comparator<Key> best;
    private final PriorityQueue<Key> worstFirst;
    private final List<Key> all = new ArrayList<>();
    private long takenBytes;

    /** @param memory accounts for the keys that are kept while they are sorted */
    SortedKeys(ReadView view, SortTarget target, SortOrder order, long limit, ResponseReservation memory) {
        this.view = view;
        this.target = target;
        this.limit = limit;
        this.memory = memory;
        this.best = order(order).thenComparing(Comparator.comparingLong(Key::number));
        this.worstFirst = new PriorityQueue<>(best.reversed());
    }

    /**
     * A key that may be part of the result.
     *
     * @param rank the sort value for numeric targets
     * @param value the first bytes of the value, if the target is VALUE
     * @param valueBytes the length of the whole value in that case
     * @param number the position in key order
     * @param id the id of the key
     * @param bytes the length of the encoded key-value; 0 if it is returned without its value
     * @param keyOnly the encoded key-value without its value, if it is returned in this form
     */
    record Key(
            long rank,
            ByteString value,
            int valueBytes,
            long number,
            Revision revision,
            Revision id,
            int bytes,
            @Nullable ByteString keyOnly) {
        private boolean isValueWhole() {
            return value.size() == valueBytes;
        }
    }

    /**
     * Adds the current key of the cursor.
     *
     * @param number its position in key order
     * @param keyOnly the key-value without its value; null if it is returned with its value
     */
    void offer(RangeCursor cursor, long number, @Nullable ByteString keyOnly) throws KvException {
        ByteString value = ByteString.EMPTY;
        int valueBytes = 0;
        if (target == SortTarget.VALUE) {
            ByteBuffer whole = KeyValues.valueOf(cursor.keyValueBuffer());
            valueBytes = whole.remaining();
            value = ByteString.copyFrom(
                    whole, Math.min(valueBytes, view.limits().sortedPrefixBytes()));
        }
        long rank = switch (target) {
            case VERSION -> cursor.versionNumber();
            case CREATE -> cursor.create();
            case MOD -> cursor.mod();
            case KEY, VALUE, UNRECOGNIZED -> 0;
        };
        int bytes = keyOnly == null ? cursor.keyValueBytes() : 0;
        Key key = new Key(rank, value, valueBytes, number, cursor.revision(), cursor.id(), bytes, keyOnly);
        if (limit > 0 && worstFirst.size() == limit) {
            if (best.compare(key, worstFirst.element()) < 0) {
                worstFirst.remove();
                worstFirst.add(key);
            }
            return;
        }
        int keyBytes = KEY_OVERHEAD_BYTES + value.size() + (keyOnly == null ? 0 : keyOnly.size());
        KvException.takeOrThrow(memory, keyBytes);
        takenBytes += keyBytes;
        if (limit > 0) {
            worstFirst.add(key);
        } else {
            all.add(key);
        }
    }

    /** The collected keys in sort order. */
    List<Key> sorted() {
        List<Key> kept = limit == 0 ? all : new ArrayList<>(worstFirst);
        kept.sort(best);
        return kept;
    }

    /** Returns the memory of the keys. Called once. */
    @Override
    public void close() {
        memory.release(takenBytes);
    }

    private Comparator<Key> order(SortOrder order) {
        Comparator<Key> ascending = target == SortTarget.KEY
                ? Comparator.comparingLong(Key::number)
                : Comparator.comparingLong(Key::rank).thenComparing(this::compareValues);
        return switch (order) {
            case DESCEND -> ascending.reversed();
            case ASCEND -> ascending;
            case NONE, UNRECOGNIZED -> Comparator.comparingLong(Key::number);
        };
    }

    private int compareValues(Key one, Key other) {
        int order = KeyRange.KEY_ORDER.compare(one.value(), other.value());
        if (order != 0 || one.isValueWhole() || other.isValueWhole()) {
            return order != 0 ? order : Integer.compare(one.valueBytes(), other.valueBytes());
        }
        ByteBuffer value = stored(one);
        ByteBuffer otherValue = stored(other);
        int at = value.mismatch(otherValue);
        if (at < 0) {
            return 0;
        }
        if (at == value.remaining() || at == otherValue.remaining()) {
            return Integer.compare(value.remaining(), otherValue.remaining());
        }
        return Byte.compareUnsigned(value.get(value.position() + at), otherValue.get(otherValue.position() + at));
    }

    private ByteBuffer stored(Key key) {
        return KeyValues.valueOf(view.keyValueBuffer(key.revision(), key.id()));
    }
}
