package dev.cairn.mvcc.index;

import dev.cairn.mvcc.backend.Cursor;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over a table of the backend and the newer changes in memory, see {@link BufferedIndex}. Of several sources
 * that have a key, the newest decides. Moves only forward. Confined to the thread of its transaction.
 */
final class MergedCursor implements Cursor {
    private final Cursor stored;
    private final Changes newest;
    private final @Nullable Changes newer;

    private boolean isPlaced;

    /** The current key of {@link #stored}; null after its end. */
    private @Nullable ByteBuffer storedKey;

    private @Nullable ByteBuffer key;

    /** The current value; null if it is in the backend, from where it is read on request only. */
    private @Nullable ByteBuffer value;

    // The sources that have the current key.
    private boolean isInNewest;
    private boolean isInNewer;
    private boolean isInStored;

    /** One table in memory, and its current pair. */
    private static final class Changes {
        private final MemTable.Cursor cursor;

        @Nullable
        ByteBuffer key;

        Changes(MemTable.Cursor cursor) {
            this.cursor = cursor;
        }

        void at(boolean found) {
            key = found ? cursor.key() : null;
        }
    }

    MergedCursor(Cursor stored, MemTable.Cursor newest, MemTable.@Nullable Cursor newer) {
        this.stored = stored;
        this.newest = new Changes(newest);
        this.newer = newer == null ? null : new Changes(newer);
    }

    @Override
    public boolean seek(byte[] wanted) {
        isPlaced = true;
        storedKey = stored.seek(wanted) ? stored.key() : null;
        newest.at(newest.cursor.seek(wanted));
        if (newer != null) {
            newer.at(newer.cursor.seek(wanted));
        }
        return settle();
    }

    @Override
    public boolean first() {
        isPlaced = true;
        storedKey = stored.first() ? stored.key() : null;
        newest.at(newest.cursor.first());
        if (newer != null) {
            newer.at(newer.cursor.first());
        }
        return settle();
    }

    @Override
    public boolean next() {
        if (!isPlaced) {
            return first();
        }
        pass();
        return settle();
    }

    /** Moves all sources that have the current key to their next one. */
    private void pass() {
        if (isInNewest) {
            newest.at(newest.cursor.next());
        }
        if (isInNewer && newer != null) {
            newer.at(newer.cursor.next());
        }
        if (isInStored) {
            storedKey = stored.next() ? stored.key() : null;
        }
    }

    /** Finds the first key that is not deleted. */
    private boolean settle() {
        while (true) {
            findLeast();
            if (key == null) {
                return false;
            }
            value = isInNewest ? newest.cursor.value() : isInNewer && newer != null ? newer.cursor.value() : null;
            if (value != MemTable.DELETION) {
                return true;
            }
            pass();
        }
    }

    /**
     * Finds the least key and the sources that have it. The caller may have moved within the buffer of the key before,
     * but all sources that had that key have moved on.
     */
    private void findLeast() {
        ByteBuffer least = newest.key;
        isInNewest = least != null;
        isInNewer = false;
        isInStored = false;
        ByteBuffer second = newer == null ? null : newer.key;
        if (second != null) {
            int order = least == null ? 1 : compare(least, second);
            isInNewer = order >= 0;
            if (order > 0) {
                least = second;
                isInNewest = false;
            }
        }
        ByteBuffer third = storedKey;
        if (third != null) {
            int order = least == null ? 1 : compare(least, third);
            isInStored = order >= 0;
            if (order > 0) {
                least = third;
                isInNewest = false;
                isInNewer = false;
            }
        }
        key = least;
    }

    private static int compare(ByteBuffer one, ByteBuffer other) {
        int at = one.mismatch(other);
        if (at < 0) {
            return 0;
        }
        return at == one.capacity() || at == other.capacity()
                ? Integer.compare(one.capacity(), other.capacity())
                : Byte.compareUnsigned(one.get(at), other.get(at));
    }

    @Override
    public boolean last() {
        throw new UnsupportedOperationException("this cursor moves only forward");
    }

    @Override
    public boolean previous() {
        throw new UnsupportedOperationException("this cursor moves only forward");
    }

    @Override
    public ByteBuffer key() {
        if (key == null) {
            throw new IllegalStateException("the cursor is at no pair");
        }
        return key;
    }

    @Override
    public ByteBuffer value() {
        return value != null ? value : stored.value();
    }

    @Override
    public void close() {
        stored.close();
    }
}
