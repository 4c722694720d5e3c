package dev.cairn.bbolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes one tree, starting with its leaves. A full page is written immediately, and its first key is added to the page
 * above. So there is one page in memory per level. Confined to its owner.
 */
final class TreeWriter {
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    /** Buffers up to this size are used again. That of a longer value is released after its page. */
    private static final int REUSED_BYTES_MAX = 256 << 10;

    private final PageOutput output;
    private final List<Level> levels = new ArrayList<>();

    TreeWriter(PageOutput output) {
        this.output = output;
        levels.add(new Level(BoltFormat.LEAF));
    }

    /** The page of one level that is being filled. */
    private final class Level {
        private static final int INITIAL_CAPACITY = 64;

        final PageFill fill;
        private final int flags;

        /** The first field of each element: the flags in a leaf, the child's page number in a branch. */
        private long[] heads = new long[INITIAL_CAPACITY];

        private int[] keyLengths = new int[INITIAL_CAPACITY];
        private int[] valueLengths = new int[INITIAL_CAPACITY];
        private ByteBuffer contents;
        private ByteBuffer page = NOTHING;
        private byte @Nullable [] firstKey;
        private byte @Nullable [] lastKey;

        Level(int flags) {
            this.flags = flags;
            this.fill =
                    flags == BoltFormat.LEAF ? PageFill.leaf(output.pageSize()) : PageFill.branch(output.pageSize());
            this.contents = BoltFormat.buffer(output.pageSize());
        }

        void add(long head, byte[] key, ByteBuffer value) {
            int at = fill.count();
            if (at == 0) {
                firstKey = key;
            }
            if (at == heads.length) {
                heads = Arrays.copyOf(heads, 2 * at);
                keyLengths = Arrays.copyOf(keyLengths, 2 * at);
                valueLengths = Arrays.copyOf(valueLengths, 2 * at);
            }
            lastKey = key;
            heads[at] = head;
            keyLengths[at] = key.length;
            valueLengths[at] = value.remaining();
            int wanted = Math.addExact(contents.position(), Math.addExact(key.length, value.remaining()));
            if (wanted > contents.capacity()) {
                contents = BoltFormat.buffer(wanted).put(contents.flip());
            }
            contents.put(key).put(value.duplicate());
            fill.add((long) key.length + valueLengths[at]);
        }

        /** Removes the last child of a branch. Returns its key. */
        byte[] removeLast() {
            byte[] key = lastKey;
            if (key == null) {
                throw new IllegalStateException("page is empty");
            }
            fill.remove(key.length);
            contents.position(contents.position() - key.length);
            return key;
        }

        /** The first field of an element, see {@link #heads}. Also available after the element was removed. */
        long head(int index) {
            return heads[index];
        }

        byte[] firstKey() {
            byte[] key = firstKey;
            if (key == null) {
                throw new IllegalStateException("page is empty");
            }
            return key;
        }

        /** Encodes the page, padded with zeros to the given length. Valid until the next call. */
        ByteBuffer encode(long id, int overflow, int length) {
            if (page.capacity() < length) {
                page = BoltFormat.buffer(length);
            }
            page.clear();
            int count = fill.count();
            BoltFormat.putPageHeader(page, id, flags, count, overflow);
            int content = BoltFormat.PAGE_HEADER_BYTES + count * BoltFormat.ELEMENT_BYTES;
            for (int i = 0; i < count; i++) {
                int position = content - page.position();
                if (flags == BoltFormat.LEAF) {
                    page.putInt((int) heads[i])
                            .putInt(position)
                            .putInt(keyLengths[i])
                            .putInt(valueLengths[i]);
                } else {
                    page.putInt(position).putInt(keyLengths[i]).putLong(heads[i]);
                }
                content += keyLengths[i] + valueLengths[i];
            }
            page.put(contents.duplicate().flip());
            Arrays.fill(page.array(), page.position(), length, (byte) 0);
            return page.position(0).limit(length);
        }

        void clear() {
            fill.clear();
            firstKey = null;
            lastKey = null;
            if (contents.capacity() > REUSED_BYTES_MAX) {
                contents = BoltFormat.buffer(output.pageSize());
                page = NOTHING;
            }
            contents.clear();
        }
    }

    /** Adds an element to the leaves. */
    void add(int flags, byte[] key, ByteBuffer value) throws IOException {
        add(0, flags, key, value);
    }

    private void add(int at, long head, byte[] key, ByteBuffer value) throws IOException {
        if (at == levels.size()) {
            levels.add(new Level(BoltFormat.BRANCH));
        }
        Level level = levels.get(at);
        if (!level.fill.takes((long) key.length + value.remaining())) {
            flushFull(at);
        }
        level.add(head, key, value);
    }

    /** Writes a full page. If it is a branch, its last child is kept for the next page, see {@link PageFill}. */
    private void flushFull(int at) throws IOException {
        if (at == 0) {
            flush(at);
            return;
        }
        Level level = levels.get(at);
        byte[] kept = level.removeLast();
        long head = level.head(level.fill.count());
        flush(at);
        level.add(head, kept, NOTHING);
    }

    private void flush(int at) throws IOException {
        Level level = levels.get(at);
        byte[] firstKey = level.firstKey();
        long page = write(level);
        level.clear();
        add(at + 1, page, firstKey, NOTHING);
    }

    private long write(Level level) throws IOException {
        long page = output.nextPage();
        int pages = Math.toIntExact(level.fill.pages());
        output.write(level.encode(page, pages - 1, Math.multiplyExact(pages, output.pageSize())));
        return page;
    }

    /** The page to be stored inline in the parent; null if the tree is too large for that. */
    @Nullable
    ByteBuffer inlinePage() {
        Level leaf = levels.getFirst();
        return levels.size() == 1 && leaf.fill.isInline() ? leaf.encode(0, 0, (int) leaf.fill.bytes()) : null;
    }

    /** Writes the remaining pages. Returns the number of the root page. */
    long finish() throws IOException {
        for (int at = 0; at < levels.size() - 1; at++) {
            flush(at);
        }
        return write(levels.getLast());
    }
}
