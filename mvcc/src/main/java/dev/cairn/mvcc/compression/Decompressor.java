package dev.cairn.mvcc.compression;

import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdDictDecompress;
import java.nio.ByteBuffer;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongFunction;
import java.util.zip.DataFormatException;

/**
 * Restores the originals of {@link CompressedKeyValue}s. Thread-safe.
 *
 * <p><b>Native memory.</b> Keeps a context of about 100 KB for each concurrent caller, and up to
 * {@value #DICTIONARIES_MAX} dictionaries. Callers use them under the read lock; they are freed under the write lock.
 */
public final class Decompressor implements AutoCloseable {
    /** More than a store has at one time. Beyond it, all are freed, and those still in use are loaded again. */
    private static final int DICTIONARIES_MAX = 128;

    private final ReadWriteLock lock = new ReentrantReadWriteLock();
    private final Map<Long, ZstdDictDecompress> dictionaries = new ConcurrentHashMap<>();
    private final Deque<Context> idle = new ConcurrentLinkedDeque<>();

    private static final class Context {
        final ZstdDecompressCtx zstd = new ZstdDecompressCtx();
        long dictionary = Dictionary.NONE.id();
    }

    /**
     * Writes the original key-value at the position of the target, and advances that.
     *
     * @param source finds a dictionary by its id; called only for one that is not loaded yet
     * @throws DataFormatException when the result is not the original
     */
    public void decompress(ByteBuffer compressed, LongFunction<Dictionary> source, ByteBuffer to)
            throws DataFormatException {
        ByteBuffer original = to.slice(to.position(), CompressedKeyValue.length(compressed));
        ByteBuffer fields = CompressedKeyValue.fields(compressed);
        int offset = CompressedKeyValue.valueOffset(compressed);
        int valueBytes = original.remaining() - fields.remaining();
        original.put(0, fields, 0, offset).put(offset + valueBytes, fields, offset, fields.remaining() - offset);
        try {
            decompressValue(compressed, source, original.slice(offset, valueBytes));
        } catch (RuntimeException e) {
            ZstdLibrary.rethrowUnlessRefusal(e);
            throw new DataFormatException(e.getMessage());
        }
        if (CompressedKeyValue.crc(original) != CompressedKeyValue.checksum(compressed)) {
            throw new DataFormatException("checksum mismatch");
        }
        to.position(to.position() + original.remaining());
    }

    private void decompressValue(ByteBuffer compressed, LongFunction<Dictionary> source, ByteBuffer to) {
        if (dictionaries.size() > DICTIONARIES_MAX) {
            close();
        }
        lock.readLock().lock();
        try {
            Context context = Objects.requireNonNullElseGet(idle.pollFirst(), Context::new);
            try {
                select(context, CompressedKeyValue.dictionary(compressed), source);
                decompressFrame(context.zstd, CompressedKeyValue.frame(compressed), to);
            } finally {
                idle.addFirst(context);
            }
        } finally {
            lock.readLock().unlock();
        }
    }

    private void select(Context context, long dictionary, LongFunction<Dictionary> source) {
        if (context.dictionary == dictionary) {
            return;
        }
        if (dictionary == Dictionary.NONE.id()) {
            context.zstd.reset();
        } else {
            context.zstd.loadDict(dictionaries.computeIfAbsent(
                    dictionary,
                    id -> new ZstdDictDecompress(source.apply(id).content().toByteArray())));
        }
        context.dictionary = dictionary;
    }

    /** Both buffers start at 0. */
    private static void decompressFrame(ZstdDecompressCtx zstd, ByteBuffer frame, ByteBuffer to) {
        if (!frame.isDirect()) {
            // Only a backend in memory returns such buffers, and their arrays are not accessible.
            byte[] copy = new byte[frame.limit()];
            frame.get(copy);
            to.put(zstd.decompress(copy, to.limit()));
        } else if (to.isDirect()) {
            zstd.decompressDirectByteBuffer(to, 0, to.limit(), frame, 0, frame.limit());
        } else {
            zstd.decompressDirectByteBufferToByteArray(
                    to.array(), to.arrayOffset(), to.limit(), frame, 0, frame.limit());
        }
    }

    /** Frees the native memory. A later call allocates what it needs again. */
    @Override
    public void close() {
        lock.writeLock().lock();
        try {
            idle.forEach(context -> context.zstd.close());
            idle.clear();
            for (ZstdDictDecompress each : dictionaries.values()) {
                each.close();
            }
            dictionaries.clear();
        } finally {
            lock.writeLock().unlock();
        }
    }
}
