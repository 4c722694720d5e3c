package dev.cairn.bbolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * A database file opened for reading. It must not be written meanwhile, because bbolt's file lock is not acquired.
 * Thread-safe.
 *
 * <p><b>Checks.</b> {@link #open} checks that there is a valid meta page, a valid page size, and that the file is as
 * long as the meta page says. When a page is entered, its number, type and length are checked; when an element is read,
 * that it is inside its page; when a cursor moves, that keys ascend across all pages and are within the bounds set by
 * the branch pages. Since every page must contain greater keys than the previous ones, a loop of pages cannot cause an
 * endless iteration. {@link #check} checks the whole file.
 */
public final class BoltFile implements AutoCloseable {
    /** The default limit for the length of a value. It is far above what etcd accepts in one request. */
    public static final int VALUE_BYTES_MAX = 512 << 20;

    private final Path path;
    private final FileChannel channel;
    private final int valueBytesMax;
    private final long fileBytes;
    private final BoltMeta meta;

    private BoltFile(Path path, FileChannel channel, int valueBytesMax) throws IOException {
        this.path = path;
        this.channel = channel;
        this.valueBytesMax = valueBytesMax;
        this.fileBytes = channel.size();
        this.meta = readMeta();
    }

    /**
     * Opens a file for reading.
     *
     * @throws BoltException when it is not a bbolt database, or is truncated
     */
    public static BoltFile open(Path path) throws IOException {
        return open(path, VALUE_BYTES_MAX);
    }

    /** As {@link #open(Path)}, but treats values longer than {@code valueBytesMax} as damage. */
    public static BoltFile open(Path path, int valueBytesMax) throws IOException {
        FileChannel channel = FileChannel.open(path, StandardOpenOption.READ);
        try {
            return new BoltFile(path, channel, valueBytesMax);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    private BoltMeta readMeta() throws IOException {
        BoltMeta first = metaAt(0);
        BoltMeta second = null;
        if (first != null) {
            second = metaAt(first.pageSize());
        } else {
            // The offset of the second meta page equals the page size, which is unknown if the first one is damaged.
            for (int size = BoltFormat.PAGE_BYTES_MIN; size <= BoltFormat.PAGE_BYTES_MAX && second == null; size *= 2) {
                second = metaAt(size);
            }
        }
        BoltMeta newest =
                second == null || (first != null && Long.compareUnsigned(first.transaction(), second.transaction()) > 0)
                        ? first
                        : second;
        if (newest == null) {
            throw damaged(
                    0,
                    0,
                    "both meta pages are invalid; the file is not a bbolt database, or its version is not supported");
        }
        long highWater = newest.highWater();
        if (highWater <= BoltFormat.FIRST_PAGE || highWater > fileBytes / newest.pageSize()) {
            throw damaged(
                    0,
                    fileBytes,
                    "file is truncated: it has " + fileBytes + " bytes, expected " + Long.toUnsignedString(highWater)
                            + " pages of " + newest.pageSize() + " bytes");
        }
        return newest;
    }

    private @Nullable BoltMeta metaAt(long offset) throws IOException {
        int wanted = BoltFormat.PAGE_HEADER_BYTES + BoltFormat.META_BYTES;
        if (offset + wanted > fileBytes) {
            return null;
        }
        ByteBuffer page = BoltFormat.buffer(wanted);
        read(offset, page, 0);
        BoltMeta found = BoltMeta.decode(page.flip());
        boolean possible =
                found != null && BoltFormat.isPageSize(found.pageSize()) && (offset == 0 || offset == found.pageSize());
        return possible ? found : null;
    }

    /** The root bucket, which contains all others. */
    public BoltBucket root() {
        return BoltBucket.root(this, meta.root());
    }

    /**
     * Checks all buckets and pages: every page below the high water mark must be in exactly one tree or free.
     *
     * @throws BoltException for the first damaged page
     */
    public void check() throws IOException {
        BoltCheck.run(this);
    }

    /** The free pages according to the freelist; null if the file has no freelist. */
    @Nullable
    BitSet freePages() throws IOException {
        return meta.freelist() == BoltFormat.NO_FREELIST
                ? null
                : BoltPage.at(this, meta.freelist()).freePages(highWater());
    }

    /** Whether bbolt itself has committed to this file. False for a file as {@link BoltWriter} leaves it. */
    public boolean isWrittenByBbolt() {
        return Long.compareUnsigned(meta.transaction(), BoltWriter.TRANSACTION) > 0;
    }

    /**
     * The number that {@link BoltWriter} has put beside the meta data; 0 if there is none. It is in no bucket, so it
     * changes no hash of the content, and it does not outlive a commit of bbolt.
     */
    public long label() throws IOException {
        ByteBuffer label = BoltFormat.buffer(Long.BYTES);
        read(BoltFormat.LABEL_OFFSET, label, 0);
        return isWrittenByBbolt() ? 0 : label.getLong(0);
    }

    /** The ID of the last transaction that was committed when the file was opened. */
    public long transaction() {
        return meta.transaction();
    }

    public int pageSize() {
        return meta.pageSize();
    }

    /** The size of the database in bytes, up to the high water mark. The file may be longer; the rest is unused. */
    public long sizeBytes() {
        return meta.highWater() * meta.pageSize();
    }

    long highWater() {
        return meta.highWater();
    }

    long freelistPage() {
        return meta.freelist();
    }

    int valueBytesMax() {
        return valueBytesMax;
    }

    /** Fills the remaining space of the buffer from the file. */
    void read(long offset, ByteBuffer to, long page) throws IOException {
        long at = offset;
        while (to.hasRemaining()) {
            int count = channel.read(to, at);
            if (count < 0) {
                throw damaged(page, at, "unexpected end of file");
            }
            at += count;
        }
    }

    BoltException damaged(long page, long offset, String problem) {
        return new BoltException(path, page, offset, problem);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
