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

    /** The bytes that were generated and not taken yet. */
    private ByteBuffer pending = number(StoreStream.MAGIC);

    private long frames;
    private long dictionaryId = Dictionary.NONE.id();
    private boolean ended;

    public StoreStreamWriter(StoreImage image) {
        this.image = image;
        this.tables =
                image.buckets().stream().filter(bucket -> !bucket.revisions()).iterator();
    }

    /** Fills the buffer with the next bytes. The buffer is not filled completely only at the end of the stream. */
    public void fill(ByteBuffer to) {
        while (to.hasRemaining() && (pending.hasRemaining() || !ended)) {
            if (!pending.hasRemaining()) {
                pending.clear();
                generate();
                pending.flip();
            }
            int count = Math.min(pending.remaining(), to.remaining());
            to.put(pending.array(), pending.position(), count);
            pending.position(pending.position() + count);
        }
    }

    private void generate() {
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
            ended = true;
        }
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
        pending = StoreStream.withRoom(
                pending, StoreStream.HEAD_BYTES + key.remaining() + value.remaining() + StoreStream.CHECKSUM_BYTES);
        int start = pending.position();
        pending.put(kind).putInt(key.remaining()).putInt(value.remaining());
        pending.put(key.duplicate()).put(value.duplicate());
        pending.putInt(StoreStream.checksum(frames++, pending.array(), start, pending.position()));
    }

    private static ByteBuffer number(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(0, value);
    }
}
