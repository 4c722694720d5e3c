package dev.cairn.mvcc.snapshot;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.compression.Compressor;
import dev.cairn.mvcc.compression.Dictionary;
import dev.cairn.mvcc.compression.SampledTraining;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.threads.ThreadPools;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Compresses the revisions of an import on several threads, and passes them on in their order. Confined to the
 * importing thread, which also runs the consumer, and which compresses whenever it would otherwise wait.
 *
 * <p><b>Memory.</b> Holds {@value #PIECES_PER_THREAD} pieces for each thread, and no more than a batch of the
 * loader beyond the newest piece.
 */
final class ParallelCompression implements AutoCloseable {
    /** Enough to keep the helpers busy while the importing thread writes. */
    private static final int PIECES_PER_THREAD = 8;

    private final StoreLimits limits;
    private final int threads;
    private final SampledTraining training;
    private final BiConsumer<ImportedRevision, Dictionary> consumer;
    private final @Nullable ThreadPoolExecutor helpers;

    /** The pieces that the consumer has not got yet, oldest first. */
    private final Deque<Piece> pending = new ArrayDeque<>();

    /** Those of them that no thread has begun. Shared with the helpers, like the compressors that are not in use. */
    private final Queue<Piece> waiting = new ConcurrentLinkedQueue<>();

    private final Queue<Compressor> idle = new ConcurrentLinkedQueue<>();

    private Piece filling = new Piece(Dictionary.NONE);
    private Dictionary dictionary = Dictionary.NONE;
    private long pendingBytes;

    private static final class Piece {
        final Dictionary dictionary;
        final List<ImportedRevision> originals = new ArrayList<>();
        final CompletableFuture<List<ImportedRevision>> stored = new CompletableFuture<>();
        long bytes;

        Piece(Dictionary dictionary) {
            this.dictionary = dictionary;
        }
    }

    /** @param consumer gets each revision in its stored form, with its dictionary */
    ParallelCompression(StoreOptions options, BiConsumer<ImportedRevision, Dictionary> consumer) {
        this.limits = options.limits();
        this.threads = options.importThreads();
        this.training = new SampledTraining(limits.dictionarySampleBytes(), options.trainsDictionaries());
        this.consumer = consumer;
        this.helpers = threads > 1 ? ThreadPools.create("etcd-import", threads - 1) : null;
    }

    void add(ImportedRevision revision) {
        filling.originals.add(revision);
        filling.bytes += revision.keyValue().size();
        if (filling.bytes >= limits.imagePieceBytes() || filling.originals.size() >= limits.imagePiecePairs()) {
            submit();
            while (pending.size() > threads * PIECES_PER_THREAD || pendingBytes > limits.loadBatchBytes()) {
                passOnOldest();
            }
        }
    }

    /** Returns when the consumer has got all revisions. */
    void drain() {
        submit();
        while (!pending.isEmpty()) {
            passOnOldest();
        }
    }

    private void submit() {
        pending.add(filling);
        pendingBytes += filling.bytes;
        waiting.add(filling);
        filling = new Piece(dictionary);
        // While the helpers get no CPU, this thread compresses the pieces itself, and their tasks stay in the queue.
        if (helpers != null && helpers.getQueue().size() < threads * PIECES_PER_THREAD) {
            helpers.execute(this::compressNext);
        }
    }

    private void passOnOldest() {
        Piece piece = pending.remove();
        pendingBytes -= piece.bytes;
        boolean helped = true;
        while (helped && !piece.stored.isDone()) {
            helped = compressNext();
        }
        List<ImportedRevision> stored = resultOf(piece);
        for (int i = 0; i < stored.size(); i++) {
            ByteString original = piece.originals.get(i).keyValue();
            if (stored.get(i).keyValue().size() < original.size()) {
                training.offer(original);
            }
            consumer.accept(stored.get(i), piece.dictionary);
        }
        dictionary = training.trainIfDue(dictionary).orElse(dictionary);
    }

    private static List<ImportedRevision> resultOf(Piece piece) {
        try {
            return piece.stored.join();
        } catch (CompletionException e) {
            OutOfMemory.check(e.getCause());
            throw e;
        }
    }

    /** Any thread. Returns false if no piece is waiting. */
    private boolean compressNext() {
        Piece piece = waiting.poll();
        if (piece != null) {
            piece.stored.completeAsync(() -> compress(piece), Runnable::run);
        }
        return piece != null;
    }

    private List<ImportedRevision> compress(Piece piece) {
        Compressor compressor = compressorFor(piece.dictionary);
        try {
            List<ImportedRevision> stored = new ArrayList<>(piece.originals.size());
            for (ImportedRevision each : piece.originals) {
                ByteBuffer compressed = compressor.compress(each.keyValue());
                stored.add(compressed == null ? each : each.compressedTo(ByteString.copyFrom(compressed)));
            }
            return stored;
        } finally {
            idle.add(compressor);
        }
    }

    private Compressor compressorFor(Dictionary wanted) {
        Compressor found = idle.poll();
        if (found != null && found.dictionary().id() == wanted.id()) {
            return found;
        }
        if (found != null) {
            found.close();
        }
        return new Compressor(wanted);
    }

    /** Drops the pending revisions, and waits for the helpers. */
    @Override
    public void close() {
        waiting.clear();
        if (helpers != null) {
            helpers.close();
        }
        idle.forEach(Compressor::close);
    }
}
