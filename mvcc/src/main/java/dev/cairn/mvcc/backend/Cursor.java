package dev.cairn.mvcc.backend;

import java.nio.ByteBuffer;

/**
 * A position in one table. Confined to the thread of its transaction. The methods that move the cursor return whether
 * there is a pair at the new position. After false, the position is undefined until the next seek.
 */
public interface Cursor extends AutoCloseable {
    /** Moves to the first pair whose key is greater than or equal to the given one. */
    boolean seek(byte[] key);

    boolean first();

    boolean last();

    boolean next();

    boolean previous();

    /** The current key. Valid until the cursor moves. */
    ByteBuffer key();

    /** The current value. Valid until the cursor moves. */
    ByteBuffer value();

    @Override
    void close();
}
