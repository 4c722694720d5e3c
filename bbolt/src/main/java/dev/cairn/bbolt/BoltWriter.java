package dev.cairn.bbolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Writes a database sequentially: first the meta pages, then the buckets one after the other, each starting with its
 * leaves, and finally the root bucket at the page that the plan has computed. Confined to one thread at a time.
 *
 * <p>Bucket names must ascend, and so must the keys within a bucket; otherwise an {@link IllegalArgumentException} is
 * thrown. Buckets contain only pairs. No freelist is written, because there are no free pages. After an exception, the
 * output is unusable.
 */
public final class BoltWriter {
    /** Both meta pages refer to the same root. The first one has the higher transaction number. */
    static final long TRANSACTION = 2;

    /** Null if the meta pages are written last. */
    private final @Nullable BoltPlan plan;

    private final PageOutput output;
    private final TreeWriter root;
    private @Nullable TreeWriter openTree;
    private byte @Nullable [] name;
    private byte @Nullable [] lastKey;

    /** A database without a label. */
    public BoltWriter(WritableByteChannel out, BoltPlan plan) throws IOException {
        this(out, plan, 0);
    }

    /**
     * Writes the meta pages.
     *
     * @param out must accept all bytes; is not closed
     * @param plan a finished plan
     * @param label see {@link BoltFile#label}
     */
    public BoltWriter(WritableByteChannel out, BoltPlan plan, long label) throws IOException {
        this(new PageOutput(out, plan.pageSize()), plan);
        output.write(metaPages(plan.rootPage(), plan.pages(), label));
    }

    private BoltWriter(PageOutput output, @Nullable BoltPlan plan) {
        this.plan = plan;
        this.output = output;
        this.root = new TreeWriter(output);
    }

    /**
     * A writer that needs no first pass, for an output whose beginning the caller can replace afterwards with the
     * result of {@link #finish}. Until then the meta pages are zeros.
     */
    public static BoltWriter withoutPlan(WritableByteChannel out, int pageSize) throws IOException {
        BoltWriter writer = new BoltWriter(new PageOutput(out, pageSize), null);
        writer.output.write(ByteBuffer.allocate((int) BoltFormat.FIRST_PAGE * pageSize));
        return writer;
    }

    private ByteBuffer metaPages(long rootPage, long pages, long label) {
        ByteBuffer both = ByteBuffer.allocate((int) BoltFormat.FIRST_PAGE * output.pageSize());
        for (long page = 0; page < BoltFormat.FIRST_PAGE; page++) {
            BoltMeta meta =
                    new BoltMeta(output.pageSize(), rootPage, 0, BoltFormat.NO_FREELIST, pages, TRANSACTION - page);
            both.put(meta.encode(page).putLong(BoltFormat.LABEL_OFFSET, label));
        }
        return both.flip();
    }

    /** Starts a bucket; its pairs follow. */
    public void bucket(byte[] bucketName) throws IOException {
        checkKey(bucketName.length);
        if (name != null && Arrays.compareUnsigned(bucketName, name) <= 0) {
            throw new IllegalArgumentException("buckets out of order");
        }
        closeBucket();
        name = bucketName.clone();
        lastKey = null;
        openTree = new TreeWriter(output);
    }

    /** Adds a pair to the current bucket. Reads the remaining bytes of the buffers without changing their positions. */
    public void pair(ByteBuffer key, ByteBuffer value) throws IOException {
        TreeWriter tree = openTree;
        if (tree == null) {
            throw new IllegalStateException("key-value pair before the first bucket");
        }
        checkKey(key.remaining());
        byte[] keyBytes = new byte[key.remaining()];
        key.duplicate().get(keyBytes);
        if (lastKey != null && Arrays.compareUnsigned(keyBytes, lastKey) <= 0) {
            throw new IllegalArgumentException("keys out of order");
        }
        lastKey = keyBytes;
        tree.add(0, keyBytes, value);
    }

    private static void checkKey(int bytes) {
        if (bytes < 1 || bytes > BoltFormat.KEY_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "key has " + bytes + " bytes, expected 1 to " + BoltFormat.KEY_BYTES_MAX);
        }
    }

    private void closeBucket() throws IOException {
        TreeWriter tree = openTree;
        byte[] closing = name;
        openTree = null;
        if (tree == null || closing == null) {
            return;
        }
        ByteBuffer inline = tree.inlinePage();
        ByteBuffer described = BoltFormat.buffer(BoltFormat.BUCKET_BYTES + (inline == null ? 0 : inline.remaining()));
        described.putLong(inline == null ? tree.finish() : 0).putLong(0);
        if (inline != null) {
            described.put(inline);
        }
        root.add(BoltFormat.ELEMENT_IS_BUCKET, closing, described.flip());
    }

    /**
     * Writes the remaining pages.
     *
     * @return the meta pages, without a label
     * @throws IllegalStateException when the data does not match the plan; the output is then unusable
     */
    public ByteBuffer finish() throws IOException {
        closeBucket();
        long rootPage = root.finish();
        if (plan != null && (rootPage != plan.rootPage() || output.nextPage() != plan.pages())) {
            throw new IllegalStateException("planned " + plan.pages() + " pages with root page " + plan.rootPage()
                    + ", wrote " + output.nextPage() + " pages with root page " + rootPage);
        }
        return metaPages(rootPage, output.nextPage(), 0);
    }
}
