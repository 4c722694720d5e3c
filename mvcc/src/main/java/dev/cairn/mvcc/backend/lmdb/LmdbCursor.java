package dev.cairn.mvcc.backend.lmdb;

import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.Cursor;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.GetOp;
import org.lmdbjava.LmdbException;
import org.lmdbjava.SeekOp;

/** A cursor of one transaction. Confined to the transaction's thread, and closed no later than the transaction. */
final class LmdbCursor implements Cursor {
    private final org.lmdbjava.Cursor<ByteBuffer> cursor;
    private final ByteBuffer keyBuffer;
    private final MappedPages.@Nullable ReadTracker tracker;
    private boolean closed;

    /**
     * @param keyBuffer the transaction's buffer for the key of a seek
     * @param tracker receives the values that are read; null if it is not needed
     */
    LmdbCursor(
            org.lmdbjava.Cursor<ByteBuffer> cursor, ByteBuffer keyBuffer, MappedPages.@Nullable ReadTracker tracker) {
        this.cursor = cursor;
        this.keyBuffer = keyBuffer;
        this.tracker = tracker;
    }

    @Override
    public boolean seek(byte[] key) {
        checkOpen();
        try {
            return cursor.get(keyBuffer.clear().put(key).flip(), GetOp.MDB_SET_RANGE);
        } catch (LmdbException e) {
            throw new BackendException("cannot seek", e);
        }
    }

    @Override
    public boolean first() {
        return move(SeekOp.MDB_FIRST);
    }

    @Override
    public boolean last() {
        return move(SeekOp.MDB_LAST);
    }

    @Override
    public boolean next() {
        return move(SeekOp.MDB_NEXT);
    }

    @Override
    public boolean previous() {
        return move(SeekOp.MDB_PREV);
    }

    private boolean move(SeekOp to) {
        checkOpen();
        try {
            return cursor.seek(to);
        } catch (LmdbException e) {
            throw new BackendException("cannot move the cursor", e);
        }
    }

    @Override
    public ByteBuffer key() {
        checkOpen();
        return cursor.key();
    }

    @Override
    public ByteBuffer value() {
        checkOpen();
        ByteBuffer value = cursor.val();
        if (tracker != null) {
            tracker.passed(value);
        }
        return value;
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the cursor is closed");
        }
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            cursor.close();
        }
    }
}
