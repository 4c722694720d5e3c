package dev.cairn.raft;

import com.google.protobuf.ByteString;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Entries with consecutive indexes, copied into arrays that are used again. Applied entries wait for slow followers for
 * seconds. As objects, each of them would be promoted to the old generation of the heap and become garbage there.
 *
 * <p>Confined to its owner. {@link #get} returns a copy. Unused arrays take a third of the memory of the used ones at
 * most.
 */
final class PackedEntries {
    static final int CHUNK_BYTES = 64 << 10;

    private static final int SLOTS_MIN = 16;
    private static final EntryType[] TYPES = EntryType.values();

    /** The fields of an entry in {@link #slots}. A position counts the bytes of all data that were ever added. */
    private static final int TERM = 0;

    private static final int TYPE = 1;
    private static final int POSITION = 2;
    private static final int ENCODED_BYTES = 3;
    private static final int FIELDS = 4;

    private final List<byte[]> chunks = new ArrayList<>();
    private final ArrayDeque<byte[]> spare = new ArrayDeque<>();

    /** A ring: the slot of an entry is its index modulo the capacity, which is a power of two. */
    private long[] slots = new long[SLOTS_MIN * FIELDS];

    private long firstIndex;
    private int size;
    private long bytes;

    /** The position of the first byte of the first chunk, and that after the last entry. */
    private long chunksStart;

    private long end;

    PackedEntries(long firstIndex) {
        this.firstIndex = firstIndex;
    }

    /** The index of the first entry. If there is none, the index of the next entry to add. */
    long firstIndex() {
        return firstIndex;
    }

    /** The size of the chunks that are kept for later entries. */
    long spareBytes() {
        return (long) spare.size() * CHUNK_BYTES;
    }

    /** The encoded size of all entries. */
    long bytes() {
        return bytes;
    }

    /** Appends an entry. Its index must continue the sequence. */
    void add(Entry entry) {
        if (entry.index() != firstIndex + size) {
            throw new IllegalStateException("entry " + entry.index() + " added at index " + (firstIndex + size));
        }
        if (size == capacity()) {
            resize(2 * size);
        }
        size++;
        int slot = slot(entry.index());
        slots[slot + TERM] = entry.term();
        slots[slot + TYPE] = entry.type().ordinal();
        slots[slot + POSITION] = end;
        slots[slot + ENCODED_BYTES] = entry.encodedBytes();
        bytes += slots[slot + ENCODED_BYTES];

        ByteString data = entry.data();
        for (int done = 0; done < data.size(); ) {
            int offset = offsetOf(end);
            if (offset == 0) {
                chunks.add(spare.isEmpty() ? new byte[CHUNK_BYTES] : spare.removeLast());
            }
            int length = Math.min(data.size() - done, CHUNK_BYTES - offset);
            ByteString part = length == data.size() ? data : data.substring(done, done + length);
            part.copyTo(chunkAt(end), offset);
            done += length;
            end += length;
        }
    }

    long term(long index) {
        return slots[slot(index) + TERM];
    }

    /** See {@link Entry#encodedBytes}. */
    long encodedBytes(long index) {
        return slots[slot(index) + ENCODED_BYTES];
    }

    Entry get(long index) {
        int slot = slot(index);
        long dataEnd = positionOf(index + 1);
        ByteString data = ByteString.EMPTY;
        for (long position = slots[slot + POSITION]; position < dataEnd; ) {
            int offset = offsetOf(position);
            int length = (int) Math.min(dataEnd - position, CHUNK_BYTES - offset);
            data = data.concat(ByteString.copyFrom(chunkAt(position), offset, length));
            position += length;
        }
        return new Entry(slots[slot + TERM], index, TYPES[(int) slots[slot + TYPE]], data);
    }

    /** Removes all entries before an index, which becomes the first index. It may be beyond the last entry. */
    void dropBefore(long index) {
        for (; size > 0 && firstIndex < index; firstIndex++, size--) {
            bytes -= encodedBytes(firstIndex);
        }
        firstIndex = index;

        List<byte[]> unused = chunks.subList(0, (int) ((positionOf(index) - chunksStart) / CHUNK_BYTES));
        chunksStart += (long) unused.size() * CHUNK_BYTES;
        spare.addAll(unused);
        unused.clear();
        // A chunk that is given up becomes garbage in the old generation, so only a log that shrinks gives up any.
        while (spare.size() > chunks.size()) {
            spare.removeLast();
        }
        if (capacity() > SLOTS_MIN && size < capacity() / 8) {
            resize(Math.max(SLOTS_MIN, 4 * Integer.highestOneBit(size)));
        }
    }

    /** The position of an entry's data; for an index after the last entry, that of the next data. */
    private long positionOf(long index) {
        return index >= firstIndex + size ? end : slots[slot(index) + POSITION];
    }

    private byte[] chunkAt(long position) {
        return chunks.get((int) ((position - chunksStart) / CHUNK_BYTES));
    }

    private static int offsetOf(long position) {
        return (int) (position % CHUNK_BYTES);
    }

    private int capacity() {
        return slots.length / FIELDS;
    }

    private int slot(long index) {
        if (index < firstIndex || index >= firstIndex + size) {
            throw new IllegalStateException(
                    "index " + index + " outside of entries [" + firstIndex + ", " + (firstIndex + size) + ")");
        }
        return (int) (index & (capacity() - 1)) * FIELDS;
    }

    private void resize(int capacity) {
        long[] resized = new long[capacity * FIELDS];
        for (long index = firstIndex; index < firstIndex + size; index++) {
            System.arraycopy(slots, slot(index), resized, (int) (index & (capacity - 1)) * FIELDS, FIELDS);
        }
        slots = resized;
    }
}
