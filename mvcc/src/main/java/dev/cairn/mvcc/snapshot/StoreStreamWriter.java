package dev.cairn.mvcc.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cairn.mvcc.compression.Dictionary;
import java.nio.ByteBuffer;
import java.util.Iterator;

/**
 * Generates the {@link StoreStream} of an image on demand, in one pass. Confined to one thread at a time. Holds one
 * small table or one piece of the image in encoded form.
 */
public final class StoreStreamWriter {
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    private final StoreImage image;
    private final Iterator<StoreImage.Bucket> tables;

    private final PendingBytes pending = new PendingBytes(this::generate);

    private long frames;
    private long dictionaryId = Dictionary.NONE.id();

    public StoreStreamWriter(StoreImage image) {
        this.image = image;
        this.tables =
                image.buckets().stream().filter(bucket -> !bucket.revisions()).iterator();
    }

    /** Fills the buffer with the next bytes. The buffer is not filled completely only at the end of the stream. */
    public void fill(ByteBuffer to) {
        pending.fill(to);
    }

    private boolean generate() {
        if (frames == 0) {
            pending.write(number(StoreStream.MAGIC));
        }
        if (tables.hasNext()) {
            StoreImage.Bucket table = tables.next();
            frame(StoreStream.BUCKET, ByteBuffer.wrap(table.name().getBytes(UTF_8)), EMPTY);
            table.pairs().forEach(pair -> frame(StoreStream.PAIR, pair.key(), pair.value()));
        } else if (image.nextStored(this::revision)) {
            image.release();
        } else {
            frame(
                    StoreStream.END,
                    EMPTY,
                    image.hash().isPresent() ? number(image.hash().getAsLong()) : EMPTY);
            return false;
        }
        return true;
    }

    private void revision(byte[] key, ByteBuffer stored, Dictionary dictionary) {
        if (dictionary.id() != dictionaryId) {
            dictionaryId = dictionary.id();
            frame(
                    StoreStream.DICTIONARY,
                    number(dictionaryId),
                    dictionary.content().asReadOnlyByteBuffer());
        }
        frame(StoreStream.REVISION, ByteBuffer.wrap(key), stored);
    }

    private void frame(byte kind, ByteBuffer key, ByteBuffer value) {
        ByteBuffer head = ByteBuffer.allocate(StoreStream.HEAD_BYTES);
        head.put(kind).putInt(key.remaining()).putInt(value.remaining()).flip();
        int checksum = StoreStream.checksum(frames++, head, key, value);
        pending.write(head);
        pending.write(key.duplicate());
        pending.write(value.duplicate());
        pending.write(ByteBuffer.allocate(StoreStream.CHECKSUM_BYTES).putInt(0, checksum));
    }

    private static ByteBuffer number(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(0, value);
    }
}
