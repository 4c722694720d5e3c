package dev.cairn.mvcc.backend;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * An in-memory backend for embedding and simulation. Committed data is stored in a {@link Disk}, which outlives the
 * backend. Dropping the backend without closing it simulates a crash, and opening another one on the same disk
 * simulates the restart.
 *
 * <p>Every table is a persistent sorted map, so a reader's snapshot is a list of references, and a write copies only
 * the path to its key.
 */
public final class MemoryBackend implements Backend {
    private static final int PAIR_OVERHEAD_BYTES = 16;

    private final List<TableRef> tables;
    private volatile Disk disk;
    private volatile Committed committed;
    private volatile boolean closed;

    @GuardedBy("this")
    private int readers;

    @GuardedBy("this")
    private boolean writing;

    private MemoryBackend(Disk disk, List<TableRef> tables) {
        this.disk = disk;
        this.tables = List.copyOf(tables);
        List<TreePMap<byte[], byte[]>> maps = new ArrayList<>(disk.committed.maps());
        List<Long> bytes = new ArrayList<>(disk.committed.bytes());
        while (maps.size() < tables.size()) {
            maps.add(TreePMap.empty(Arrays::compareUnsigned));
            bytes.add(0L);
        }
        committed = new Committed(maps, bytes);
    }

    /** The content and the size of each table, by its ordinal. */
    private record Committed(List<TreePMap<byte[], byte[]>> maps, List<Long> bytes) {
        static final Committed EMPTY = new Committed(List.of(), List.of());
    }

    /**
     * The data that survives a crash. Thread-safe. Tables are identified by their position in the table list of the
     * backend.
     */
    public static final class Disk implements Factory {
        private volatile Committed committed = Committed.EMPTY;

        @Override
        public MemoryBackend open(List<TableRef> tables) {
            return new MemoryBackend(this, tables);
        }

        /** Another disk with what is committed now. */
        public Disk copy() {
            Disk copy = new Disk();
            copy.committed = committed;
            return copy;
        }
    }

    @Override
    public synchronized ReadTxn read() {
        checkOpen();
        readers++;
        return new MemoryReadTxn(committed.maps());
    }

    @Override
    public synchronized WriteTxn write() {
        checkOpen();
        if (writing) {
            throw new IllegalStateException("a write transaction is already open");
        }
        writing = true;
        return new MemoryWriteTxn(committed);
    }

    @Override
    public long sizeInUse() {
        return sizeInUse(tables);
    }

    @Override
    public long sizeInUse(List<TableRef> chosen) {
        List<Long> bytes = committed.bytes();
        long sum = 0;
        for (TableRef table : chosen) {
            sum += bytes.get(table.ordinal());
        }
        return sum;
    }

    @Override
    public long sizeOnDisk() {
        return sizeInUse();
    }

    @Override
    public BackendStats stats() {
        return new BackendStats(0, 0, 0, Long.MAX_VALUE, 0, 0);
    }

    @Override
    public Retired defragment(LongConsumer pace) {
        checkOpen();
        return () -> {};
    }

    @Override
    public void replaceStoreOf(Backend other) {
        Disk place = ((MemoryBackend) other).disk;
        disk.committed = Committed.EMPTY;
        place.committed = committed;
        disk = place;
    }

    @Override
    public void close() {
        boolean interrupted = false;
        synchronized (this) {
            closed = true;
            while (readers > 0) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the backend is closed");
        }
    }

    private synchronized void readerClosed() {
        readers--;
        notifyAll();
    }

    private synchronized void writerClosed(@Nullable Committed next) {
        writing = false;
        if (next != null) {
            committed = next;
            disk.committed = next;
        }
    }

    private class MemoryReadTxn implements ReadTxn {
        final List<TreePMap<byte[], byte[]>> state;
        boolean over;

        MemoryReadTxn(List<TreePMap<byte[], byte[]>> state) {
            this.state = state;
        }

        TreePMap<byte[], byte[]> map(TableRef table) {
            if (over) {
                throw new IllegalStateException("the transaction is closed");
            }
            if (!tables.get(table.ordinal()).equals(table)) {
                throw new IllegalArgumentException("unknown table " + table);
            }
            return state.get(table.ordinal());
        }

        @Override
        public @Nullable ByteBuffer get(TableRef table, byte[] key) {
            byte[] value = map(table).get(key);
            return value == null ? null : ByteBuffer.wrap(value).asReadOnlyBuffer();
        }

        @Override
        public Cursor cursor(TableRef table) {
            map(table);
            return new MemoryCursor(this, table);
        }

        @Override
        public long entries(TableRef table) {
            return map(table).size();
        }

        @Override
        public void close() {
            if (!over) {
                over = true;
                readerClosed();
            }
        }
    }

    private final class MemoryWriteTxn extends MemoryReadTxn implements WriteTxn {
        private final List<Long> bytes;

        MemoryWriteTxn(Committed before) {
            super(new ArrayList<>(before.maps()));
            bytes = new ArrayList<>(before.bytes());
        }

        /** Sets the value of a key, or deletes the key for null. Returns whether it existed. */
        private boolean set(TableRef table, byte[] key, byte @Nullable [] value) {
            if (key.length == 0 || key.length > KEY_BYTES_MAX) {
                throw new IllegalArgumentException("invalid key length " + key.length);
            }
            TreePMap<byte[], byte[]> map = map(table);
            byte[] before = map.get(key);
            state.set(table.ordinal(), value == null ? map.minus(key) : map.plus(key.clone(), value));
            bytes.set(table.ordinal(), bytes.get(table.ordinal()) + pairBytes(key, value) - pairBytes(key, before));
            return before != null;
        }

        private static long pairBytes(byte[] key, byte @Nullable [] value) {
            return value == null ? 0 : key.length + value.length + PAIR_OVERHEAD_BYTES;
        }

        @Override
        public int paddingBytes(int keyBytes, int valueBytes) {
            return 0;
        }

        @Override
        public ByteBuffer reserve(TableRef table, byte[] key, int valueBytes) {
            byte[] value = new byte[valueBytes];
            set(table, key, value);
            return ByteBuffer.wrap(value);
        }

        @Override
        public ByteBuffer append(TableRef table, byte[] key, int valueBytes) {
            TreePMap<byte[], byte[]> map = map(table);
            if (!map.isEmpty() && Arrays.compareUnsigned(map.lastKey(), key) >= 0) {
                throw new BackendException(
                        "appended key is not greater than the last key of table " + table.name(), null);
            }
            return reserve(table, key, valueBytes);
        }

        @Override
        public boolean delete(TableRef table, byte[] key) {
            return set(table, key, null);
        }

        @Override
        public void commit() {
            if (over) {
                throw new IllegalStateException("the transaction is closed");
            }
            over = true;
            writerClosed(new Committed(List.copyOf(state), List.copyOf(bytes)));
        }

        @Override
        public void close() {
            if (!over) {
                over = true;
                writerClosed(null);
            }
        }
    }

    private static final class MemoryCursor implements Cursor {
        private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

        private final MemoryReadTxn txn;
        private final TableRef table;
        private Map.@Nullable Entry<byte[], byte[]> here;
        /** Created when the cursor moves. As with LMDB, repeated calls of {@link #key} return the same buffer. */
        private ByteBuffer key = NOTHING;

        private ByteBuffer value = NOTHING;
        private boolean placed;
        private boolean closed;

        MemoryCursor(MemoryReadTxn txn, TableRef table) {
            this.txn = txn;
            this.table = table;
        }

        private TreePMap<byte[], byte[]> map() {
            if (closed) {
                throw new IllegalStateException("the cursor is closed");
            }
            return txn.map(table);
        }

        private boolean move(Map.@Nullable Entry<byte[], byte[]> to) {
            here = to;
            placed = true;
            if (to != null) {
                key = ByteBuffer.wrap(to.getKey()).asReadOnlyBuffer();
                value = ByteBuffer.wrap(to.getValue()).asReadOnlyBuffer();
            }
            return to != null;
        }

        @Override
        public boolean seek(byte[] key) {
            return move(map().ceilingEntry(key));
        }

        @Override
        public boolean first() {
            return move(map().isEmpty() ? null : map().firstEntry());
        }

        @Override
        public boolean last() {
            return move(map().isEmpty() ? null : map().lastEntry());
        }

        @Override
        public boolean next() {
            if (!placed) {
                return first();
            }
            return move(map().higherEntry(entry().getKey()));
        }

        @Override
        public boolean previous() {
            if (!placed) {
                return last();
            }
            return move(map().lowerEntry(entry().getKey()));
        }

        private Map.Entry<byte[], byte[]> entry() {
            map();
            if (here == null) {
                throw new IllegalStateException("the cursor is not positioned at a record");
            }
            return here;
        }

        @Override
        public ByteBuffer key() {
            entry();
            return key;
        }

        @Override
        public ByteBuffer value() {
            entry();
            return value;
        }

        @Override
        public void close() {
            closed = true;
        }
    }
}
