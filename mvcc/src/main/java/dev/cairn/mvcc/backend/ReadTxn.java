package dev.cairn.mvcc.backend;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A view of one committed state. Confined to the thread that opened it.
 *
 * <p>Returned buffers are views of the storage's own memory. They must not be written to, and are valid until the next
 * call on the same transaction or cursor, but never after it is closed. Copy data that is needed longer. A buffer
 * contains exactly the key or value: it starts at 0, and its capacity is the length. Its position and limit may be
 * changed.
 */
public interface ReadTxn extends AutoCloseable {
    /** The value of the key; null if there is none. */
    @Nullable
    ByteBuffer get(TableRef table, byte[] key);

    /**
     * Opens a cursor positioned before the first pair. It is closed with the transaction; closing it earlier frees its
     * resources.
     */
    Cursor cursor(TableRef table);

    /** The number of pairs in the table. */
    long entries(TableRef table);

    @Override
    void close();
}
