package dev.cairn.watch;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.watch.interval.IntervalTree;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the entries whose range contains a key: single keys by hash, ranges by an interval tree. Entries with the same
 * range form a group, so that a lookup costs as much as it has matches. A group is a ring of its entries in the order
 * of their arrival, and needs no object of its own. Not thread-safe: guarded by its owner.
 */
final class RangeIndex<E extends RangeIndex.Entry<E>> {
    /** An entry of an index. It is in at most one index at a time. */
    abstract static class Entry<E extends Entry<E>> {
        private final ByteString start;

        /** Null for a single key, whose range would hold the key a second time. */
        private final @Nullable KeyRange interval;

        // The neighbours in the group; null while the entry is in no index.
        private @Nullable E before;
        private @Nullable E after;

        Entry(KeyRange range) {
            this.start = range.start();
            this.interval = range.isSingle() ? null : range;
        }

        /** An entry with the same range as another. */
        Entry(Entry<?> other) {
            this.start = other.start;
            this.interval = other.interval;
        }

        final KeyRange range() {
            return interval == null ? KeyRange.single(start) : interval;
        }

        final boolean contains(ByteString key) {
            return interval == null ? start.equals(key) : interval.contains(key);
        }
    }

    // The first entry of each group.
    private final Map<ByteString, E> singles = new HashMap<>();
    private final IntervalTree<E> ranges = new IntervalTree<>();

    void add(E entry) {
        E first = firstOfGroup(entry);
        if (first == null) {
            link(entry, entry);
            addGroup(entry);
        } else {
            link(before(first), entry);
            link(entry, first);
        }
    }

    /** Removes the entry. No effect if it is not in the index. */
    void remove(E entry) {
        Entry<E> removed = entry;
        E next = removed.after;
        if (next == null) {
            return;
        }
        link(before(entry), next);
        removed.before = null;
        removed.after = null;
        if (firstOfGroup(entry) == entry) {
            removeGroup(entry);
            if (next != entry) {
                addGroup(next);
            }
        }
    }

    /** Passes every entry whose range contains the key to the consumer, which must not change the index. */
    void forEachMatch(ByteString key, Consumer<? super E> consumer) {
        forEachGroup(key, first -> forEachInGroup(first, consumer));
    }

    boolean hasMatch(ByteString key) {
        boolean[] found = {false};
        forEachGroup(key, first -> found[0] = true);
        return found[0];
    }

    /** As {@link #forEachMatch}, but passes only the first entry of each group. */
    void forEachGroup(ByteString key, Consumer<E> consumer) {
        E first = singles.get(key);
        if (first != null) {
            consumer.accept(first);
        }
        if (ranges.size() > 0) {
            ranges.stab(key, consumer);
        }
    }

    static <E extends Entry<E>> void forEachInGroup(E first, Consumer<? super E> consumer) {
        E entry = first;
        do {
            consumer.accept(entry);
            Entry<E> visited = entry;
            entry = Objects.requireNonNull(visited.after);
        } while (entry != first);
    }

    void forEach(Consumer<? super E> consumer) {
        singles.values().forEach(first -> forEachInGroup(first, consumer));
        ranges.forEach(first -> forEachInGroup(first, consumer));
    }

    private @Nullable E firstOfGroup(Entry<E> entry) {
        return entry.interval == null ? singles.get(entry.start) : ranges.get(entry.interval);
    }

    private void addGroup(E first) {
        Entry<E> entry = first;
        if (entry.interval == null) {
            singles.put(entry.start, first);
        } else {
            ranges.put(entry.interval, first);
        }
    }

    private void removeGroup(Entry<E> first) {
        if (first.interval == null) {
            singles.remove(first.start);
        } else {
            ranges.remove(first.interval);
        }
    }

    private E before(Entry<E> entry) {
        return Objects.requireNonNull(entry.before);
    }

    private void link(E left, E right) {
        ((Entry<E>) left).after = right;
        ((Entry<E>) right).before = left;
    }
}
