package dev.cairn.mvcc.format;

import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ForwardingBackend;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The backend as the store uses it. Every record carries a checksum, which is computed when the record is written and
 * verified whenever it is read. The store reaches its records only through this class, so no caller can skip the check.
 * Thread-safe as described in {@link Backend}.
 *
 * <pre>
 *  key in the backend      value in the backend
 * +-----------------+     +----------------------------+--------------+
 * | key             |     | value, n bytes             | checksum 4   |
 * +-----------------+     +----------------------------+--------------+
 *  0 .. length - 1         0 .. n - 1                   big-endian
 *
 * checksum = CRC-32C(key, value) xor CRC-32C(table's name in UTF-8) xor key's length in bytes
 * </pre>
 *
 * <p>The table's name and the key's length are included so that a record is not mistaken for one of another table, nor
 * the end of a key for the beginning of its value.
 *
 * <p><b>Presence.</b> A record is verified when it is fetched by key and when a cursor moves to it, before any part of
 * it is returned. A change of a single byte, or of a run of up to four bytes, is always detected. Any other damage is
 * missed with a probability of 2<sup>-32</sup>.
 *
 * <p><b>Absence.</b> A search compares keys, so a damaged key can misdirect it. The search then ends next to the
 * damaged record, because all intact keys direct it to that position. Therefore both neighbours of the position are
 * verified before a key is reported absent, and the record before the position is verified before an iteration starts
 * there.
 *
 * <p><b>Undetected damage.</b> This class cannot detect damage to the pages that lead to the records, which makes
 * intact records unreachable, nor old pages that hold intact records. Some of it is detected because tables refer to
 * each other's records, see {@code ReadView} and {@code LeaseKeyScan}; some of it ends the process inside the storage
 * engine.
 *
 * <p><b>Failure.</b> Damage, and reads that the storage refuses, are reported to {@link StoreFailure} before the
 * exception is thrown.
 */
public final class ChecksummedBackend extends ForwardingBackend {
    static final int CHECKSUM_BYTES = Integer.BYTES;
    private static final byte[] NO_KEY = {};
    private static final ByteBuffer NO_RECORD = ByteBuffer.allocate(0);

    private final StoreFailure failure;
    private final int[] tableSums;
    private final boolean verifiesAbsence;

    public ChecksummedBackend(Backend backend, List<TableRef> tables, StoreFailure failure) {
        this(backend, sums(tables), failure, true);
    }

    /**
     * For a store that is being filled. When a key is absent, its neighbours are not verified, because everything there
     * was written a moment ago.
     */
    public static ChecksummedBackend forLoading(Backend backend, List<TableRef> tables, StoreFailure failure) {
        return new ChecksummedBackend(backend, sums(tables), failure, false);
    }

    private ChecksummedBackend(Backend backend, int[] tableSums, StoreFailure failure, boolean verifiesAbsence) {
        super(backend);
        this.verifiesAbsence = verifiesAbsence;
        this.tableSums = tableSums;
        this.failure = failure;
    }

    private static int[] sums(List<TableRef> tables) {
        int[] sums = new int[tables.size()];
        for (TableRef table : tables) {
            CRC32C crc = new CRC32C();
            crc.update(table.name().getBytes(StandardCharsets.UTF_8));
            sums[table.ordinal()] = (int) crc.getValue();
        }
        return sums;
    }

    @Override
    public ReadTxn read() {
        // Nothing may be allocated after the transaction has begun, because an error would leave it open.
        return new ChecksummedRead<>(new CRC32C(), backend.read());
    }

    @Override
    public WriteTxn write() {
        return new ChecksummedWrite(new CRC32C(), backend.write());
    }

    /**
     * The same backend, reporting failures to another {@link StoreFailure}. Only one of the two may be written
     * from now on.
     */
    public ChecksummedBackend reportingTo(StoreFailure other) {
        return new ChecksummedBackend(backend, tableSums, other, true);
    }

    private int checksum(CRC32C crc, TableRef table, int keyBytes) {
        return (int) crc.getValue() ^ tableSums[table.ordinal()] ^ keyBytes;
    }

    /** Reports a read that the storage refused. Returns the exception, for the caller to throw. */
    private BackendException refused(BackendException cause) {
        failure.readFailed(cause);
        return cause;
    }

    private DamagedStoreException damaged(TableRef table, byte[] key) {
        return failure.damaged("the record of table " + table.name() + " with key "
                + HexFormat.of().formatHex(key) + " does not match its checksum, or cannot be read");
    }

    /**
     * The value without its checksum. The buffers of a backend start at 0, and their capacity is the length of the
     * record.
     */
    private static ByteBuffer withoutChecksum(ByteBuffer stored) {
        return stored.position(0).limit(stored.capacity() - CHECKSUM_BYTES);
    }

    private class ChecksummedRead<T extends ReadTxn> implements ReadTxn {
        final T txn;
        final CRC32C crc;

        ChecksummedRead(CRC32C crc, T txn) {
            this.crc = crc;
            this.txn = txn;
        }

        @Override
        public @Nullable ByteBuffer get(TableRef table, byte[] key) {
            ByteBuffer stored;
            try {
                stored = txn.get(table, key);
            } catch (BackendException e) {
                throw refused(e);
            }
            if (stored == null) {
                if (verifiesAbsence) {
                    checkAbsent(table, key);
                }
                return null;
            }
            crc.reset();
            crc.update(key);
            if (!matches(table, key.length, stored)) {
                throw damaged(table, key);
            }
            return withoutChecksum(stored);
        }

        private void checkAbsent(TableRef table, byte[] key) {
            try (ChecksummedCursor cursor = new ChecksummedCursor(this, table)) {
                cursor.seek(key);
            }
        }

        /** Whether the checksum after the value matches. The key has already been added to {@link #crc}. */
        boolean matches(TableRef table, int keyBytes, ByteBuffer stored) {
            int valueBytes = stored.capacity() - CHECKSUM_BYTES;
            if (valueBytes < 0) {
                return false;
            }
            try {
                int expected = stored.getInt(valueBytes);
                crc.update(withoutChecksum(stored));
                return expected == checksum(crc, table, keyBytes);
            } catch (InternalError e) {
                // The JVM throws this for a mapped page that cannot be read: past the end of the file, where a damaged
                // length points, or on a failing disk.
                return false;
            }
        }

        @Override
        public Cursor cursor(TableRef table) {
            return new ChecksummedCursor(this, table);
        }

        @Override
        public long entries(TableRef table) {
            return txn.entries(table);
        }

        @Override
        public void close() {
            txn.close();
        }
    }

    /**
     * Adds the checksum to a reserved value before the next operation, since the caller fills the buffer only after it
     * was reserved.
     */
    private final class ChecksummedWrite extends ChecksummedRead<WriteTxn> implements WriteTxn {
        private @Nullable TableRef reservedTable;
        private byte[] reservedKey = NO_KEY;
        private ByteBuffer reserved = NO_RECORD;

        ChecksummedWrite(CRC32C crc, WriteTxn txn) {
            super(crc, txn);
        }

        private ByteBuffer reserved(TableRef table, byte[] key, ByteBuffer room) {
            reservedTable = table;
            reservedKey = key;
            reserved = room;
            return withoutChecksum(room);
        }

        private void writeChecksum() {
            TableRef table = reservedTable;
            if (table == null) {
                return;
            }
            reservedTable = null;
            crc.reset();
            crc.update(reservedKey);
            crc.update(withoutChecksum(reserved));
            reserved.clear();
            reserved.putInt(reserved.capacity() - CHECKSUM_BYTES, checksum(crc, table, reservedKey.length));
        }

        @Override
        public @Nullable ByteBuffer get(TableRef table, byte[] key) {
            writeChecksum();
            return super.get(table, key);
        }

        @Override
        public Cursor cursor(TableRef table) {
            writeChecksum();
            return super.cursor(table);
        }

        @Override
        public ByteBuffer reserve(TableRef table, byte[] key, int valueBytes) {
            writeChecksum();
            return reserved(table, key, txn.reserve(table, key, valueBytes + CHECKSUM_BYTES));
        }

        @Override
        public ByteBuffer append(TableRef table, byte[] key, int valueBytes) {
            writeChecksum();
            return reserved(table, key, txn.append(table, key, valueBytes + CHECKSUM_BYTES));
        }

        @Override
        public int paddingBytes(int keyBytes, int valueBytes) {
            return txn.paddingBytes(keyBytes, valueBytes + CHECKSUM_BYTES);
        }

        @Override
        public boolean delete(TableRef table, byte[] key) {
            writeChecksum();
            return txn.delete(table, key);
        }

        @Override
        public void commit() {
            writeChecksum();
            txn.commit();
        }
    }

    private final class ChecksummedCursor implements Cursor {
        private final ChecksummedRead<?> txn;
        private final TableRef table;
        private final Cursor cursor;

        // The current record. Cached because callers read it several times, and in a long iteration every layer below
        // costs time.
        private ByteBuffer key = NO_RECORD;
        private ByteBuffer value = NO_RECORD;

        ChecksummedCursor(ChecksummedRead<?> txn, TableRef table) {
            this.txn = txn;
            this.table = table;
            this.cursor = txn.txn.cursor(table);
        }

        /** Caches the record that the cursor has moved to, if there is one. */
        private boolean cacheRecord(boolean found) {
            if (found) {
                key = cursor.key();
                value = cursor.value();
            }
            return found;
        }

        /** As {@link #cacheRecord}, and verifies the checksum. */
        private boolean checked(boolean found) {
            if (!cacheRecord(found)) {
                return false;
            }
            int keyBytes = key.remaining();
            if (keyBytes > KEY_BYTES_MAX) {
                throw failure.damaged("table " + table.name() + " has a key of " + keyBytes + " bytes");
            }
            txn.crc.reset();
            txn.crc.update(key);
            key.clear();
            if (!txn.matches(table, keyBytes, value)) {
                byte[] copy = new byte[keyBytes];
                key.get(0, copy);
                throw damaged(table, copy);
            }
            return true;
        }

        // No lambdas here: a step is so short that creating one would add noticeably to it.

        @Override
        public boolean seek(byte[] key) {
            try {
                if (!checked(cursor.seek(key))) {
                    checked(cursor.last());
                    return false;
                }
                // A search that found its key was not misdirected.
                if (!this.key.equals(ByteBuffer.wrap(key))) {
                    boolean isFirst = !checked(cursor.previous());
                    return cacheRecord(isFirst ? cursor.first() : cursor.next());
                }
                return true;
            } catch (BackendException e) {
                throw refused(e);
            }
        }

        @Override
        public boolean first() {
            try {
                return checked(cursor.first());
            } catch (BackendException e) {
                throw refused(e);
            }
        }

        @Override
        public boolean last() {
            try {
                return checked(cursor.last());
            } catch (BackendException e) {
                throw refused(e);
            }
        }

        @Override
        public boolean next() {
            try {
                return checked(cursor.next());
            } catch (BackendException e) {
                throw refused(e);
            }
        }

        @Override
        public boolean previous() {
            try {
                return checked(cursor.previous());
            } catch (BackendException e) {
                throw refused(e);
            }
        }

        @Override
        public ByteBuffer key() {
            return key;
        }

        @Override
        public ByteBuffer value() {
            return withoutChecksum(value);
        }

        @Override
        public void close() {
            key = NO_RECORD;
            value = NO_RECORD;
            cursor.close();
        }
    }
}
