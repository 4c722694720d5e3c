package dev.cairn.mvcc.backend;

import java.nio.ByteBuffer;

/**
 * The write transaction. Sees its own changes. Confined to the thread that opened it. Closing it without
 * {@link #commit} rolls it back. Cursors opened here must be closed before the next change.
 */
public interface WriteTxn extends ReadTxn {
    /**
     * Reserves space for the value of a key, replacing an existing value. The caller must fill the buffer completely
     * before its next call.
     */
    ByteBuffer reserve(TableRef table, byte[] key, int valueBytes);

    /** As {@link #reserve}, for a key that is greater than every key in the table. */
    ByteBuffer append(TableRef table, byte[] key, int valueBytes);

    default void put(TableRef table, byte[] key, byte[] value) {
        reserve(table, key, value.length).put(value);
    }

    /** Deletes the key. Returns whether it existed. */
    boolean delete(TableRef table, byte[] key);

    /** The bytes that stay unused after a value of this length, because it takes whole pages of its own. */
    int paddingBytes(int keyBytes, int valueBytes);

    /**
     * Makes all changes durable and visible atomically. The transaction ends whether or not this succeeds.
     *
     * @throws BackendException when the commit fails; then nothing was changed
     */
    void commit();
}
