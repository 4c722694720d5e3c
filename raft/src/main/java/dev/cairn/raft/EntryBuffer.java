package dev.cairn.raft;

import dev.cairn.raft.message.Entry;
import java.util.Arrays;
import java.util.List;

/**
 * A sequence of entries with consecutive indexes. Entries are appended at the end and removed from both ends.
 *
 * <p>Confined to its owner. {@link #slice} returns a copy, which stays valid. Appending an entry and removing one from
 * the front take amortised constant time.
 */
final class EntryBuffer {
    private static final int CAPACITY_MIN = 16;

    private Entry[] array = new Entry[CAPACITY_MIN];
    private int head;
    private int size;
    private long bytes;

    /** The index of the first entry. If the buffer is empty, the index of the next entry to append. */
    private long firstIndex;

    EntryBuffer(long firstIndex) {
        this.firstIndex = firstIndex;
    }

    boolean isEmpty() {
        return size == 0;
    }

    int size() {
        return size;
    }

    long firstIndex() {
        return firstIndex;
    }

    /** The index of the last entry; {@code firstIndex() - 1} if the buffer is empty. */
    long lastIndex() {
        return firstIndex + size - 1;
    }

    /** The encoded size of all entries. */
    long bytes() {
        return bytes;
    }

    Entry get(long index) {
        checkInside(index);
        return array[head + (int) (index - firstIndex)];
    }

    /** Appends entries. Their indexes must continue the sequence. */
    void append(List<Entry> entries) {
        reserve(entries.size());
        for (Entry entry : entries) {
            if (entry.index() != firstIndex + size) {
                throw new IllegalStateException("entry " + entry.index() + " added at index " + (firstIndex + size));
            }
            array[head + size++] = entry;
            bytes += entry.encodedBytes();
        }
    }

    /** Removes all entries at and after an index. */
    void truncateFrom(long index) {
        while (size > 0 && lastIndex() >= index) {
            size--;
            bytes -= array[head + size].encodedBytes();
            array[head + size] = null;
        }
    }

    /** Removes all entries before an index, which becomes the first index. */
    void dropBefore(long index) {
        int count = (int) Math.min(size, index - firstIndex);
        for (int i = 0; i < count; i++) {
            bytes -= array[head].encodedBytes();
            array[head++] = null;
        }
        size -= count;
        firstIndex = index;
        if (size == 0) {
            head = 0;
            if (array.length > CAPACITY_MIN) {
                array = new Entry[CAPACITY_MIN];
            }
        } else if (size < array.length / 8) {
            move(Math.max(CAPACITY_MIN, size * 2));
        }
    }

    /** Removes all entries. The next entry to append has the given index. */
    void reset(long index) {
        array = new Entry[CAPACITY_MIN];
        head = 0;
        size = 0;
        bytes = 0;
        firstIndex = index;
    }

    /** Entries from {@code low} (inclusive) to {@code high} (exclusive). */
    List<Entry> slice(long low, long high) {
        if (low == high) {
            return List.of();
        }
        checkInside(low);
        checkInside(high - 1);
        int from = head + (int) (low - firstIndex);
        int count = (int) (high - low);
        return count == 1 ? List.of(array[from]) : List.of(Arrays.copyOfRange(array, from, from + count));
    }

    /**
     * Entries from {@code low} (inclusive) to {@code high} (exclusive), up to {@code bytesMax} encoded bytes. The first
     * entry is returned regardless of its size.
     */
    List<Entry> slice(long low, long high, long bytesMax) {
        if (low == high) {
            return List.of();
        }
        checkInside(low);
        checkInside(high - 1);
        long end = low + 1;
        long taken = get(low).encodedBytes();
        while (end < high) {
            taken += get(end).encodedBytes();
            if (taken > bytesMax) {
                break;
            }
            end++;
        }
        return slice(low, end);
    }

    private void reserve(int more) {
        if (head + size + more > array.length) {
            int needed = size + more;
            // Keeps the capacity only if that frees at least half of it, so that the cost of copying is amortised.
            move(needed <= array.length / 2 ? array.length : Math.max(needed, array.length * 2));
        }
    }

    private void move(int capacity) {
        Entry[] moved = new Entry[capacity];
        System.arraycopy(array, head, moved, 0, size);
        array = moved;
        head = 0;
    }

    private void checkInside(long index) {
        if (index < firstIndex || index >= firstIndex + size) {
            throw new IllegalStateException(
                    "index " + index + " outside of entries [" + firstIndex + ", " + (firstIndex + size) + ")");
        }
    }
}
