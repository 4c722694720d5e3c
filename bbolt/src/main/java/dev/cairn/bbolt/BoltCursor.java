package dev.cairn.bbolt;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * A forward cursor over one bucket. Confined to one thread.
 *
 * <p>The cursor keeps the pages from the root to the current leaf, each with the key bounds that its parents define. A
 * key outside these bounds, or not greater than the previous one, means damage. Therefore an iteration ends after at
 * most as many steps as there are distinct keys, even if pages refer to each other in a loop.
 */
public final class BoltCursor {
    /** Called for each page that the cursor enters, before its content is read. */
    interface PageListener {
        void entered(BoltPage page) throws IOException;
    }

    private final BoltBucket bucket;
    private final PageListener listener;
    private final Deque<Level> path = new ArrayDeque<>();
    private boolean started;
    private byte @Nullable [] lastKey;
    private byte @Nullable [] key;

    /** A page on the path, and the index of the current element in it. */
    private static final class Level {
        final BoltPage page;

        /** The lower bound (inclusive) and the upper bound (exclusive) of the page's keys; null where there is none. */
        final byte @Nullable [] least;

        final byte @Nullable [] limit;

        int index = -1;

        Level(BoltPage page, byte @Nullable [] least, byte @Nullable [] limit) {
            this.page = page;
            this.least = least;
            this.limit = limit;
        }

        /** The key of an element. Fails if it is outside the bounds. */
        byte[] key(int at) throws IOException {
            byte[] found = page.key(at);
            if (least != null && Arrays.compareUnsigned(found, least) < 0) {
                throw page.damagedElement(at, "key of element " + at + " is less than the key in its branch page");
            }
            if (limit != null && Arrays.compareUnsigned(found, limit) >= 0) {
                throw page.damagedElement(
                        at, "key of element " + at + " is not less than the next key in its branch page");
            }
            return found;
        }
    }

    BoltCursor(BoltBucket bucket, PageListener listener) {
        this.bucket = bucket;
        this.listener = listener;
    }

    /** Moves to the next element. Returns false if there is none. */
    public boolean next() throws IOException {
        if (!started) {
            started = true;
            enterRoot();
        }
        key = null;
        while (true) {
            Level level = path.peek();
            if (level == null) {
                return false;
            }
            level.index++;
            if (level.index >= level.page.count()) {
                path.pop();
            } else if (level.page.isLeaf()) {
                arrive(level);
                return true;
            } else {
                descend(level);
            }
        }
    }

    /**
     * Moves to the first element whose key is greater than or equal to the wanted one. Returns false if there is none.
     */
    public boolean seek(byte[] wanted) throws IOException {
        restart();
        while (true) {
            Level level = path.element();
            if (level.page.isLeaf()) {
                level.index = elementsBelow(level, wanted, false) - 1;
                return next();
            }
            level.index = Math.max(0, elementsBelow(level, wanted, true) - 1);
            descend(level);
        }
    }

    /** Moves to the last element. Returns false if there is none. */
    public boolean last() throws IOException {
        restart();
        while (!path.element().page.isLeaf()) {
            Level level = path.element();
            level.index = level.page.count() - 1;
            descend(level);
        }
        Level leaf = path.element();
        leaf.index = Math.max(-1, leaf.page.count() - 2);
        return next();
    }

    private void restart() throws IOException {
        started = true;
        path.clear();
        lastKey = null;
        enterRoot();
    }

    /**
     * The number of keys in the page that are less than the wanted one, or less than or equal to it if {@code orEqual}
     * is set.
     */
    private static int elementsBelow(Level level, byte[] wanted, boolean orEqual) throws IOException {
        int low = 0;
        int high = level.page.count();
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = Arrays.compareUnsigned(level.page.key(middle), wanted);
            if (order < 0 || (orEqual && order == 0)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private void enterRoot() throws IOException {
        enter(new Level(bucket.openRoot(), null, null), true);
    }

    private void enter(Level level, boolean root) throws IOException {
        if (path.size() == BoltFormat.DEPTH_MAX) {
            throw level.page.damaged(0, "tree is deeper than " + BoltFormat.DEPTH_MAX + " pages");
        }
        level.page.checkTree(root);
        listener.entered(level.page);
        path.push(level);
    }

    private void descend(Level level) throws IOException {
        int at = level.index;
        byte[] least = level.key(at);
        byte[] limit = level.limit;
        if (at + 1 < level.page.count()) {
            limit = level.key(at + 1);
            if (Arrays.compareUnsigned(least, limit) >= 0) {
                throw level.page.damagedElement(at + 1, "key of element " + (at + 1) + " is out of order");
            }
        }
        enter(new Level(BoltPage.at(bucket.file(), level.page.child(at)), least, limit), false);
    }

    private void arrive(Level level) throws IOException {
        byte[] found = level.key(level.index);
        if (lastKey != null && Arrays.compareUnsigned(found, lastKey) <= 0) {
            throw level.page.damagedElement(level.index, "key of element " + level.index + " is out of order");
        }
        lastKey = found;
        key = found;
    }

    private Level here() {
        Level level = path.peek();
        if (key == null || level == null) {
            throw new IllegalStateException("cursor has no current element");
        }
        return level;
    }

    /** A copy of the current key. */
    public byte[] key() {
        Level level = here();
        byte[] found = key;
        if (found == null) {
            throw new IllegalStateException("no key at " + level.index);
        }
        return found.clone();
    }

    boolean isAt(byte[] wanted) {
        return Arrays.equals(key, wanted);
    }

    /** Whether the current element is a nested bucket rather than a pair. */
    public boolean isBucket() throws IOException {
        Level level = here();
        return level.page.isBucket(level.index);
    }

    /** A copy of the current value. For a nested bucket, this is its header. */
    public byte[] value() throws IOException {
        Level level = here();
        return level.page.value(level.index);
    }

    /** The nested bucket at the current position. */
    public BoltBucket bucket() throws IOException {
        if (!isBucket()) {
            throw new IllegalStateException("current element is a key-value pair, not a bucket");
        }
        Level level = here();
        return bucket.decode(level.page, level.index);
    }
}
