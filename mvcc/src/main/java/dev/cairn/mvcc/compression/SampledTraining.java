package dev.cairn.mvcc.compression;

import com.google.protobuf.ByteString;
import java.util.Optional;

/**
 * Samples the values that a store compresses, and trains dictionaries on them. Confined to one thread at a time.
 *
 * <p>Only values that compress are sampled, so encrypted ones cause no training. At first each of them is a sample.
 * After each training fewer are, down to one of {@value #INTERVAL_MAX}: one training for about 700 MB.
 */
public final class SampledTraining {
    /** Odd, so that two kinds of values that alternate are both sampled. */
    private static final int GROWTH = 7;

    private static final int INTERVAL_MAX = GROWTH * GROWTH * GROWTH;

    private final DictionaryTrainer trainer;
    private final boolean enabled;
    private int interval = 1;
    private long values;

    public SampledTraining(int samplesBytes, boolean enabled) {
        this.trainer = new DictionaryTrainer(samplesBytes);
        this.enabled = enabled;
    }

    public boolean isEnabled() {
        return enabled;
    }

    /** Takes the original of a key-value that was compressed. */
    public void offer(ByteString keyValue) {
        if (enabled && values++ % interval == 0) {
            trainer.add(keyValue);
        }
    }

    /** If there are enough samples, the dictionary to use from now on. A training takes a tenth of a second. */
    public Optional<Dictionary> trainIfDue(Dictionary current) {
        if (!trainer.isFull()) {
            return Optional.empty();
        }
        Dictionary best = trainer.improve(current);
        trainer.clear();
        interval = Math.min(INTERVAL_MAX, interval * GROWTH);
        return Optional.of(best);
    }

    public void sampleRarely() {
        interval = INTERVAL_MAX;
    }

    /** Forgets all samples, and takes every value again. */
    public void restart() {
        trainer.clear();
        interval = 1;
    }
}
