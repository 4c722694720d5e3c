package dev.cairn.mvcc.accounting;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.ObjLongConsumer;

/**
 * Samples the keys of recent operations, from which rates are estimated for any prefix. Thread-safe.
 *
 * <p>Each interval takes its first {@value #SAMPLES_PER_WEIGHT} operations, then as many with a chance of a half and a
 * weight of 2, and so on. So low rates are exact, sums of weights are unbiased, and a million operations leave fewer
 * than a thousand samples.
 */
public final class KeySampler {
    private static final int SAMPLES_PER_WEIGHT = 64;
    private static final int INTERVALS = 10;
    private static final int KEY_BYTES_MAX = 256;

    private record Weighted(ByteString key, long weight) {}

    private record Interval(long startNanos, List<Weighted> samples) {}

    private final Object lock = new Object();

    // Written under the lock. The last interval is the current one.
    private final Deque<Interval> intervals = new ArrayDeque<>();
    private volatile long weight = 1;

    KeySampler() {
        nextInterval();
    }

    public void record(ByteString key) {
        long drawn = weight;
        if ((ThreadLocalRandom.current().nextLong() & (drawn - 1)) == 0) {
            add(key, drawn);
        }
    }

    private void add(ByteString key, long drawn) {
        Weighted sample = new Weighted(KeyRange.copyOf(key.substring(0, Math.min(key.size(), KEY_BYTES_MAX))), drawn);
        synchronized (lock) {
            List<Weighted> samples = intervals.getLast().samples();
            samples.add(sample);
            weight = 1L << (samples.size() / SAMPLES_PER_WEIGHT);
        }
    }

    /** Call once a second. */
    public void nextInterval() {
        synchronized (lock) {
            if (intervals.size() > INTERVALS) {
                intervals.removeFirst();
            }
            intervals.addLast(new Interval(System.nanoTime(), new ArrayList<>()));
            weight = 1;
        }
    }

    /** Passes on the start of each sampled key with the operations that it stands for. Returns the time covered. */
    public Duration forEach(ObjLongConsumer<ByteString> visitor) {
        List<Weighted> samples = new ArrayList<>();
        long nanos;
        synchronized (lock) {
            intervals.forEach(interval -> samples.addAll(interval.samples()));
            nanos = System.nanoTime() - intervals.getFirst().startNanos();
        }
        samples.forEach(sample -> visitor.accept(sample.key(), sample.weight()));
        return Duration.ofNanos(nanos);
    }
}
