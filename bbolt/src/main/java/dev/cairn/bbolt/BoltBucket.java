package dev.cairn.bbolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A bucket: ordered pairs and nested buckets. Thread-safe; its cursors are not.
 *
 * <p>Buckets can be nested up to a depth of {@link BoltFormat#NESTING_MAX}. A damaged file may contain one bucket under
 * many names within that depth. Therefore, run {@link BoltFile#check} before a recursive scan of nested buckets.
 */
public final class BoltBucket {
    private final BoltFile file;
    private final long rootPage;
    private final long sequence;
    private final int nesting;
    private final @Nullable Inline inline;

    private record Inline(long page, long offset, ByteBuffer bytes) {}

    private BoltBucket(BoltFile file, long rootPage, long sequence, int nesting, @Nullable Inline inline) {
        this.file = file;
        this.rootPage = rootPage;
        this.sequence = sequence;
        this.nesting = nesting;
        this.inline = inline;
    }

    static BoltBucket root(BoltFile file, long rootPage) {
        return new BoltBucket(file, rootPage, 0, 0, null);
    }

    /** Decodes the nested bucket in a value of the page. */
    BoltBucket decode(BoltPage page, int index) throws IOException {
        if (nesting == BoltFormat.NESTING_MAX) {
            throw page.damagedElement(index, "buckets are nested deeper than " + nesting + " levels");
        }
        byte[] value = page.value(index);
        if (value.length < BoltFormat.BUCKET_BYTES) {
            throw page.damagedElement(
                    index,
                    "bucket header has " + value.length + " bytes, expected at least " + BoltFormat.BUCKET_BYTES);
        }
        ByteBuffer header = ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN);
        long root = header.getLong(0);
        Inline inline = null;
        if (root == 0) {
            inline = new Inline(
                    page.id(),
                    page.valueOffset(index) + BoltFormat.BUCKET_BYTES,
                    header.slice(BoltFormat.BUCKET_BYTES, value.length - BoltFormat.BUCKET_BYTES));
        }
        return new BoltBucket(file, root, header.getLong(8), nesting + 1, inline);
    }

    BoltPage openRoot() throws IOException {
        return inline != null
                ? BoltPage.inline(file, inline.page(), inline.offset(), inline.bytes())
                : BoltPage.at(file, rootPage);
    }

    BoltFile file() {
        return file;
    }

    /** The bucket's sequence number for use by applications. etcd does not use it. */
    public long sequence() {
        return sequence;
    }

    /** A cursor over all pairs and nested buckets in key order, positioned before the first one. */
    public BoltCursor cursor() {
        return new BoltCursor(this, page -> {});
    }

    BoltCursor cursor(BoltCursor.PageListener pages) {
        return new BoltCursor(this, pages);
    }

    /** The value of a key; null if the key does not exist or names a nested bucket. */
    public byte @Nullable [] get(byte[] key) throws IOException {
        BoltCursor cursor = cursor();
        return cursor.seek(key) && cursor.isAt(key) && !cursor.isBucket() ? cursor.value() : null;
    }

    /** The nested bucket with this name; null if there is none. */
    public @Nullable BoltBucket bucket(byte[] name) throws IOException {
        BoltCursor cursor = cursor();
        return cursor.seek(name) && cursor.isAt(name) && cursor.isBucket() ? cursor.bucket() : null;
    }

    /** The nested bucket with this name; null if there is none. */
    public @Nullable BoltBucket bucket(String name) throws IOException {
        return bucket(name.getBytes(StandardCharsets.UTF_8));
    }
}
