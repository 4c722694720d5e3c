package dev.cairn.mvcc.compression;

import com.github.luben.zstd.ZstdDictTrainer;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects {@link #SAMPLES_BYTES} of samples and trains one dictionary on them. Confined to one thread at a time. The
 * result depends only on the samples.
 */
public final class DictionaryTrainer {
    /** Training on this much takes about a tenth of a second. */
    private static final int SAMPLES_BYTES = 2 << 20;

    /** A dictionary helps with the beginning of a value; later parts refer to earlier ones. */
    private static final int SAMPLE_BYTES_MAX = 32 << 10;

    private static final int DICTIONARY_BYTES = 110 << 10;

    /** One of this many samples is left out of the training, to judge the result. */
    private static final int HELD_OUT_EVERY = 5;

    private final List<ByteString> samples = new ArrayList<>();
    private int bytes;

    /** Copies a sample, unless there are enough. */
    public void add(ByteString sample) {
        if (!isFull()) {
            int length = Math.min(sample.size(), SAMPLE_BYTES_MAX);
            samples.add(ByteString.copyFrom(sample.asReadOnlyByteBuffer(), length));
            bytes += length;
        }
    }

    public boolean isFull() {
        return bytes >= SAMPLES_BYTES;
    }

    /** A new dictionary if there are enough samples and it is clearly better; otherwise the current one. */
    public Dictionary improve(Dictionary current) {
        if (!isFull()) {
            return current;
        }
        ZstdDictTrainer trainer = new ZstdDictTrainer(bytes, DICTIONARY_BYTES, Compressor.LEVEL);
        List<ByteString> heldOut = new ArrayList<>();
        for (int i = 0; i < samples.size(); i++) {
            if (i % HELD_OUT_EVERY == 0) {
                heldOut.add(samples.get(i));
            } else {
                trainer.addSample(samples.get(i).toByteArray());
            }
        }
        Dictionary trained;
        try {
            trained = Dictionary.of(trainer.trainSamples());
        } catch (RuntimeException e) {
            ZstdLibrary.rethrowUnlessRefusal(e);
            // The library refuses samples in which it finds nothing to learn.
            return current;
        }
        boolean better = Compressor.isWorthwhile(compressedBytes(heldOut, current), compressedBytes(heldOut, trained));
        return better ? trained : current;
    }

    private static long compressedBytes(List<ByteString> samples, Dictionary dictionary) {
        try (Compressor compressor = new Compressor(dictionary)) {
            return samples.stream().mapToLong(compressor::compressedBytes).sum();
        }
    }
}
