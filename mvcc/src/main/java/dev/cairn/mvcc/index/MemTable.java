package dev.cairn.mvcc.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A sorted table in memory. Entries are added and replaced, but never removed; a deletion is an entry without a value.
 *
 * <p><b>Threads.</b> One thread writes, any number of threads read, without locks.
 *
 * <p><b>Transactions.</b> Each change carries the number of its transaction, which never decreases. A reader names a
 * number and sees the changes up to it. So it sees a committed state, no matter what is written meanwhile. It must have
 * obtained the number through a volatile read that follows the changes.
 *
 * <p><b>Layout.</b> A skip list, and a hash table of its nodes. Nodes, keys and values are in large arrays of
 * primitives, so that a million entries are a few thousand objects for the garbage collector. References are positions
 * in these arrays.
 *
 * <pre>
 * node    in {@code nodes}: key | newest change | next node on level 0 | ... on level 1 | ...
 * key     in {@code bytes}: length 2 | key
 * change  in {@code bytes}: older change 4 | transaction 8 | length 2, or -1 for a deletion | value
 * </pre>
 */
final class MemTable {
    private static final int KEY = 0;
    private static final int CHANGE = 1;
    private static final int NEXT = 2;

    private static final int LEVELS = 10;

    /** One in four nodes of a level is on the next one too. */
    private static final int LEVEL_BITS = 2;

    private static final int CHUNK_BITS = 14;
    private static final int CHUNK = 1 << CHUNK_BITS;
    private static final int CHUNK_MASK = CHUNK - 1;

    private static final int TRANSACTION_AT = Integer.BYTES;
    private static final int LENGTH_AT = TRANSACTION_AT + Long.BYTES;
    private static final int CHANGE_HEAD = LENGTH_AT + Short.BYTES;
    private static final short DELETED = -1;

    /** The first node, which has no key and comes before all others. As a reference to a next node, it is the end. */
    private static final int HEAD = 0;

    /** No change. The first byte is not used, so that no change is there. */
    private static final int NONE = 0;

    /** An entry takes some 64 bytes, so half of the slots are used at the expected size. */
    private static final int BYTES_PER_SLOT = 32;

    private static final int SLOTS_GROWTH = 4;

    /** A key that finds no free slot among this many is only in the skip list, so collisions cost a bounded time. */
    private static final int PROBES_MAX = 8;

    private static final VarHandle LINK = MethodHandles.arrayElementVarHandle(int[].class);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle SHORT = MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.BIG_ENDIAN);

    /** What {@link #get} returns for a deleted key. */
    static final ByteBuffer DELETION = ByteBuffer.allocate(0);

    // Replaced by a longer array when a chunk is added, before anything refers to that chunk.
    private volatile int[][] nodes = {new int[CHUNK]};
    private volatile byte[][] bytes = {new byte[CHUNK]};

    /**
     * Nodes by the hash of their keys, with linear probing; {@link #HEAD} is a free slot. The writer replaces it with a
     * larger table when it is half full. A reader that still has the old table misses only nodes of later transactions.
     */
    private volatile int[] slots = {HEAD};

    private final int slotsMax;

    // Writer only.
    private int nodesEnd = NEXT + LEVELS;
    private int bytesEnd = 1;
    private int random = 0x2545F491;
    private final int[] previous = new int[LEVELS];
    private int entries;

    /** The nodes that the current transaction has changed. */
    private int[] changed = new int[16];

    private int changedCount;

    /** @param expectedBytes the size up to which the table is used; it can grow beyond it */
    MemTable(long expectedBytes) {
        slotsMax = Math.toIntExact(Math.max(PROBES_MAX, Long.highestOneBit(expectedBytes) / BYTES_PER_SLOT));
    }

    /** Removes everything, and keeps the memory for new entries. There must be no readers. */
    void clear() {
        nodesEnd = NEXT + LEVELS;
        bytesEnd = 1;
        entries = 0;
        changedCount = 0;
        Arrays.fill(nodes[0], 0, nodesEnd, HEAD);
        Arrays.fill(slots, HEAD);
    }

    /** The memory in use, in bytes. Writer only. */
    long size() {
        return bytesEnd + (long) Integer.BYTES * nodesEnd;
    }

    /** The number of keys, deleted ones included. Writer only. */
    int entries() {
        return entries;
    }

    /** Begins a transaction. The changes of the last one can no longer be undone. */
    void begin() {
        changedCount = 0;
    }

    /** Removes the changes of the current transaction. */
    void rollBack() {
        for (int i = changedCount - 1; i >= 0; i--) {
            int change = link(changed[i], CHANGE);
            setLink(changed[i], CHANGE, intAt(change));
        }
        changedCount = 0;
    }

    /** Sets the value of a key. The caller must fill the buffer before the transaction is published. */
    ByteBuffer put(byte[] key, int valueBytes, long transaction) {
        int change = change(key, (short) valueBytes, valueBytes, transaction);
        return ByteBuffer.wrap(bytes[change >>> CHUNK_BITS], (change & CHUNK_MASK) + CHANGE_HEAD, valueBytes)
                .slice();
    }

    void delete(byte[] key, long transaction) {
        change(key, DELETED, 0, transaction);
    }

    private int change(byte[] key, short length, int valueBytes, long transaction) {
        int hash = hash(key, 0, key.length);
        int node = find(key, hash);
        if (node == HEAD) {
            node = insert(key, hash);
        }
        int change = allocateBytes(CHANGE_HEAD + valueBytes);
        byte[] chunk = bytes[change >>> CHUNK_BITS];
        int at = change & CHUNK_MASK;
        INT.set(chunk, at, link(node, CHANGE));
        LONG.set(chunk, at + TRANSACTION_AT, transaction);
        SHORT.set(chunk, at + LENGTH_AT, length);
        setLink(node, CHANGE, change);
        if (changedCount == changed.length) {
            changed = Arrays.copyOf(changed, 2 * changedCount);
        }
        changed[changedCount++] = node;
        return change;
    }

    private int insert(byte[] key, int hash) {
        ceiling(key, previous);
        int levels = randomLevels();
        int position = allocateBytes(Short.BYTES + key.length);
        byte[] chunk = bytes[position >>> CHUNK_BITS];
        SHORT.set(chunk, position & CHUNK_MASK, (short) key.length);
        System.arraycopy(key, 0, chunk, (position & CHUNK_MASK) + Short.BYTES, key.length);
        int node = allocateNode(NEXT + levels);
        setLink(node, KEY, position);
        setLink(node, CHANGE, NONE);
        for (int level = 0; level < levels; level++) {
            setLink(node, NEXT + level, link(previous[level], NEXT + level));
        }
        if (2 * entries >= slots.length && slots.length < slotsMax) {
            growSlots();
        }
        addSlot(slots, node, hash);
        for (int level = 0; level < levels; level++) {
            setLink(previous[level], NEXT + level, node);
        }
        entries++;
        return node;
    }

    private int randomLevels() {
        // Xorshift: the levels only have to be spread evenly, and the same ones in each run.
        random ^= random << 13;
        random ^= random >>> 17;
        random ^= random << 5;
        return Math.min(LEVELS, 1 + Integer.numberOfTrailingZeros(random | 1 << 30) / LEVEL_BITS);
    }

    private int allocateNode(int length) {
        int at = fitting(nodesEnd, length);
        int[][] chunks = nodes;
        if (at >>> CHUNK_BITS == chunks.length) {
            int[][] grown = Arrays.copyOf(chunks, chunks.length + 1);
            grown[chunks.length] = new int[CHUNK];
            nodes = grown;
        }
        nodesEnd = at + length;
        return at;
    }

    private int allocateBytes(int length) {
        int at = fitting(bytesEnd, length);
        byte[][] chunks = bytes;
        if (at >>> CHUNK_BITS == chunks.length) {
            byte[][] grown = Arrays.copyOf(chunks, chunks.length + 1);
            grown[chunks.length] = new byte[CHUNK];
            bytes = grown;
        }
        bytesEnd = at + length;
        return at;
    }

    /** The first position from {@code end} on where the length fits into one chunk. */
    private static int fitting(int end, int length) {
        int at = (end & CHUNK_MASK) + length > CHUNK ? (end | CHUNK_MASK) + 1 : end;
        if (at < 0) {
            throw new IllegalStateException("a table in memory has more than 2 GiB");
        }
        return at;
    }

    private int link(int node, int field) {
        return (int) LINK.getAcquire(nodes[node >>> CHUNK_BITS], (node & CHUNK_MASK) + field);
    }

    private void setLink(int node, int field, int to) {
        LINK.setRelease(nodes[node >>> CHUNK_BITS], (node & CHUNK_MASK) + field, to);
    }

    private int intAt(int position) {
        return (int) INT.get(bytes[position >>> CHUNK_BITS], position & CHUNK_MASK);
    }

    private long transactionOf(int change) {
        return (long) LONG.get(bytes[change >>> CHUNK_BITS], (change & CHUNK_MASK) + TRANSACTION_AT);
    }

    private static int hash(byte[] array, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(array, from, length);
        return (int) crc.getValue();
    }

    private void growSlots() {
        int[] grown = new int[Math.min(slotsMax, SLOTS_GROWTH * slots.length)];
        for (int node = link(HEAD, NEXT); node != HEAD; node = link(node, NEXT)) {
            ByteBuffer key = keyOf(node);
            addSlot(grown, node, hash(key.array(), key.position(), key.remaining()));
        }
        slots = grown;
    }

    private static void addSlot(int[] table, int node, int hash) {
        for (int probe = 0; probe < PROBES_MAX; probe++) {
            int slot = (hash + probe) & (table.length - 1);
            if (table[slot] == HEAD) {
                LINK.setRelease(table, slot, node);
                return;
            }
        }
    }

    /** The node of a key, or {@link #HEAD}. A search in the skip list would miss the processor's cache many times. */
    private int find(byte[] key, int hash) {
        int[] table = slots;
        for (int probe = 0; probe < PROBES_MAX; probe++) {
            int node = (int) LINK.getAcquire(table, (hash + probe) & (table.length - 1));
            if (node == HEAD || compare(node, key) == 0) {
                return node;
            }
        }
        int node = ceiling(key, null);
        return node != HEAD && compare(node, key) == 0 ? node : HEAD;
    }

    private ByteBuffer keyOf(int node) {
        int position = link(node, KEY);
        byte[] chunk = bytes[position >>> CHUNK_BITS];
        int at = position & CHUNK_MASK;
        return ByteBuffer.wrap(chunk, at + Short.BYTES, (short) SHORT.get(chunk, at));
    }

    /** Does without {@link #keyOf}, because a search calls this for every node that it passes. */
    private int compare(int node, byte[] key) {
        int position = link(node, KEY);
        byte[] chunk = bytes[position >>> CHUNK_BITS];
        int at = position & CHUNK_MASK;
        int from = at + Short.BYTES;
        return Arrays.compareUnsigned(chunk, from, from + (short) SHORT.get(chunk, at), key, 0, key.length);
    }

    /** The first node whose key is not less than the given one, or {@link #HEAD}. */
    private int ceiling(byte[] key, int @Nullable [] before) {
        int at = HEAD;
        int next = HEAD;
        for (int level = LEVELS - 1; level >= 0; level--) {
            next = link(at, NEXT + level);
            while (next != HEAD && compare(next, key) < 0) {
                at = next;
                next = link(at, NEXT + level);
            }
            if (before != null) {
                before[level] = at;
            }
        }
        return next;
    }

    /**
     * The value of a key up to a transaction: null if the table has no such change, {@link #DELETION} if the key was
     * deleted. Any thread.
     */
    @Nullable
    ByteBuffer get(byte[] key, long transaction) {
        int node = find(key, hash(key, 0, key.length));
        return node == HEAD ? null : value(node, transaction);
    }

    private @Nullable ByteBuffer value(int node, long transaction) {
        int change = link(node, CHANGE);
        while (change != NONE && transactionOf(change) > transaction) {
            change = intAt(change);
        }
        if (change == NONE) {
            return null;
        }
        byte[] chunk = bytes[change >>> CHUNK_BITS];
        int at = change & CHUNK_MASK;
        short length = (short) SHORT.get(chunk, at + LENGTH_AT);
        return length == DELETED
                ? DELETION
                : ByteBuffer.wrap(chunk, at + CHANGE_HEAD, length).slice();
    }

    /** Opens a cursor before the first key. It sees the changes up to a transaction. Any thread. */
    Cursor cursor(long transaction) {
        return new Cursor(transaction);
    }

    /** A position in key order. Confined to one thread. */
    final class Cursor {
        private final long transaction;
        private int node = HEAD;
        private @Nullable ByteBuffer value;

        private Cursor(long transaction) {
            this.transaction = transaction;
        }

        /** Moves to the first key that is not less than the given one. Returns false if there is none. */
        boolean seek(byte[] key) {
            node = ceiling(key, null);
            return settle();
        }

        /** Moves to the first key. Returns false if there is none. */
        boolean first() {
            node = HEAD;
            return next();
        }

        /** Moves to the next key, or to the first one before that. Must not be called after the end. */
        boolean next() {
            node = link(node, NEXT);
            return settle();
        }

        private boolean settle() {
            while (node != HEAD) {
                value = MemTable.this.value(node, transaction);
                if (value != null) {
                    return true;
                }
                node = link(node, NEXT);
            }
            return false;
        }

        /** The current key. The buffer is valid until the table is cleared. */
        ByteBuffer key() {
            return keyOf(node).slice();
        }

        /** The current value, or {@link #DELETION}. The buffer is valid until the table is cleared. */
        ByteBuffer value() {
            if (value == null) {
                throw new IllegalStateException("the cursor is at no key");
            }
            return value;
        }
    }
}
