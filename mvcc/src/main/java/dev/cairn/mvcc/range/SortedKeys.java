package dev.cairn.mvcc.range;

import com.google.protobuf.ByteString;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.view.RangeCursor;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the keys of a range in sort order: the first {@code limit} ones, or all of them if the limit is 0. Ties are
 * broken by key order. Confined to the thread of its view; must not be used after the view is closed.
 *
 * <p><b>Memory</b> grows with the number of keys, up to one and a half times the limit, and not with the size of their
 * values: each key has a {@link SortValue}, with the first value as the pivot. Keys that these do not tell apart are
 * sorted again with a pivot of their own. Each such round reads a value once, and no comparison reads one.
 */
final class SortedKeys implements AutoCloseable {
    /** Estimated memory overhead of a key besides its bytes: the records, its revisions and the list slot. */
    private static final int KEY_OVERHEAD_BYTES = 160;

    private final ReadView view;
    private final SortTarget target;

    /** 1 for an ascending order, -1 for a descending one, and 0 for key order. */
    private final int direction;

    private final int limit;
    private final int windowBytes;
    private final ResponseReservation memory;
    private final List<Entry> entries = new ArrayList<>();
    private @Nullable ByteBuffer pivot;

    /** The last entry within the limit, as of the last time that the entries were sorted. */
    private @Nullable Entry last;

    private long takenBytes;

    /** @param memory accounts for the keys that are kept while they are sorted */
    SortedKeys(ReadView view, SortTarget target, SortOrder order, long limit, ResponseReservation memory) {
        this.view = view;
        this.target = target;
        this.direction = switch (order) {
            case ASCEND -> 1;
            case DESCEND -> -1;
            case NONE, UNRECOGNIZED -> 0;
        };
        this.limit = limit == 0 ? Integer.MAX_VALUE : (int) Math.min(limit, Integer.MAX_VALUE);
        this.windowBytes = view.limits().sortedValueBytes();
        this.memory = memory;
    }

    /**
     * A key that may be part of the result.
     *
     * @param number the position in key order
     * @param id the id of the key
     * @param bytes the length of the encoded key-value; 0 if it is returned without its value
     * @param keyOnly the encoded key-value without its value, if it is returned in this form
     */
    record Key(
            long number,
            Revision revision,
            Revision id,
            int bytes,
            @Nullable ByteString keyOnly) {}

    private record Entry(SortValue value, Key key) {
        int bytes() {
            ByteString keyOnly = key.keyOnly();
            return KEY_OVERHEAD_BYTES + value.bytes() + (keyOnly == null ? 0 : keyOnly.size());
        }
    }

    /** An entry with its value relative to another pivot. */
    private record Tie(SortValue value, Entry entry) {}

    /**
     * Adds the current key of the cursor.
     *
     * @param number its position in key order
     * @param keyOnly the key-value without its value; null if it is returned with its value
     */
    void offer(RangeCursor cursor, long number, @Nullable ByteString keyOnly) throws KvException {
        SortValue value = sortValue(cursor, number);
        if (last != null && direction * value.compare(last.value()) >= 0 && !isUndecided(value, last.value())) {
            return;
        }
        int bytes = keyOnly == null ? cursor.keyValueBytes() : 0;
        Entry entry = new Entry(value, new Key(number, cursor.revision(), cursor.id(), bytes, keyOnly));
        take(entry.bytes());
        entries.add(entry);
        if (entries.size() - limit > limit / 2) {
            sortAndCut();
        }
    }

    /** The collected keys in sort order. */
    List<Key> sorted() throws KvException {
        sortAndCut();
        return entries.stream().map(Entry::key).toList();
    }

    /** Returns the memory of the keys. Called once. */
    @Override
    public void close() {
        release(takenBytes);
    }

    private SortValue sortValue(RangeCursor cursor, long number) {
        if (direction == 0) {
            return SortValue.of(0);
        }
        return switch (target) {
            case KEY -> SortValue.of(number);
            case VERSION -> SortValue.of(cursor.versionNumber());
            case CREATE -> SortValue.of(cursor.create());
            case MOD -> SortValue.of(cursor.mod());
            case UNRECOGNIZED -> SortValue.of(0);
            case VALUE -> {
                ByteBuffer value = KeyValues.valueOf(cursor.keyValueBuffer());
                if (pivot == null) {
                    pivot = value;
                }
                yield SortValue.of(value, pivot, windowBytes);
            }
        };
    }

    /** Whether the order depends on bytes that were not kept. */
    private boolean isUndecided(SortValue one, SortValue other) {
        return one.bytes() == windowBytes && one.compare(other) == 0;
    }

    private void sortAndCut() throws KvException {
        entries.sort((one, other) -> compare(one.value(), one.key(), other.value(), other.key()));
        Deque<List<Entry>> undecided = new ArrayDeque<>();
        findUndecided(entries, entries.stream().map(Entry::value).toList(), Math.min(limit, entries.size()), undecided);
        while (!undecided.isEmpty()) {
            sortAgain(undecided.pop(), undecided);
        }
        if (entries.size() > limit) {
            List<Entry> beyond = entries.subList(limit, entries.size());
            release(beyond.stream().mapToLong(Entry::bytes).sum());
            beyond.clear();
            last = entries.get(limit - 1);
        }
    }

    /** Sorts a run in place. The pivot is one of its values, so each run that remains undecided is shorter. */
    private void sortAgain(List<Entry> run, Deque<List<Entry>> undecided) throws KvException {
        long bytes = (long) run.size() * (KEY_OVERHEAD_BYTES / 2 + windowBytes);
        take(bytes);
        ByteBuffer middle = stored(run.get(run.size() / 2).key());
        List<Tie> ties = new ArrayList<>(run.size());
        for (Entry entry : run) {
            ties.add(new Tie(SortValue.of(stored(entry.key()), middle, windowBytes), entry));
        }
        ties.sort((one, other) -> compare(
                one.value(), one.entry().key(), other.value(), other.entry().key()));
        for (int i = 0; i < ties.size(); i++) {
            run.set(i, ties.get(i).entry());
        }
        findUndecided(run, ties.stream().map(Tie::value).toList(), run.size(), undecided);
        release(bytes);
    }

    /** Adds views of those runs of sorted entries whose order is undecided, and which begin before {@code end}. */
    private void findUndecided(List<Entry> sorted, List<SortValue> values, int end, Deque<List<Entry>> runs) {
        int from = 0;
        while (from < end) {
            int to = from + 1;
            while (to < values.size() && isUndecided(values.get(from), values.get(to))) {
                to++;
            }
            if (to - from > 1) {
                runs.push(sorted.subList(from, to));
            }
            from = to;
        }
    }

    private int compare(SortValue value, Key key, SortValue otherValue, Key otherKey) {
        view.scanned();
        int order = direction * value.compare(otherValue);
        return order != 0 ? order : Long.compare(key.number(), otherKey.number());
    }

    private ByteBuffer stored(Key key) {
        return KeyValues.valueOf(view.keyValueBuffer(key.revision(), key.id()));
    }

    private void take(long bytes) throws KvException {
        KvException.takeOrThrow(memory, bytes);
        takenBytes += bytes;
    }

    private void release(long bytes) {
        memory.release(bytes);
        takenBytes -= bytes;
    }
}
