package dev.cairn.mvcc.accounting;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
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
 *
 * <p>Samples are kept in buffers that are used again. As objects they would all become garbage in the old generation:
 * 100 MB an hour at a thousand operations a second.
 */
public final class KeySampler {
    private static final int SAMPLES_PER_WEIGHT = 64;
    private static final int INTERVALS = 10;
    private static final int KEY_BYTES_MAX = 256;

    private record Weighted(ByteString key, long weight) {}

    /** The samples of one interval, each as weight, length and key. */
    private static final class Interval {
        ByteBuffer samples = ByteBuffer.allocate(0);
        int count;
        long startNanos;

        void restart() {
            samples.clear();
            count = 0;
            startNanos = System.nanoTime();
        }

        void add(ByteString key, long weight) {
            int bytes = Long.BYTES + Short.BYTES + key.size();
            if (samples.remaining() < bytes) {
                samples = ByteBuffer.allocate(2 * (samples.position() + bytes)).put(samples.flip());
            }
            key.copyTo(samples.putLong(weight).putShort((short) key.size()));
            count++;
        }

        void copyTo(List<Weighted> all) {
            ByteBuffer from = samples.duplicate().flip();
            while (from.hasRemaining()) {
                long weight = from.getLong();
                all.add(new Weighted(ByteString.copyFrom(from, from.getShort()), weight));
            }
        }
    }

    private final Object lock = new Object();

    /** The last interval is the current one. */
    @GuardedBy("lock")
    private final Deque<Interval> intervals = new ArrayDeque<>();

    /** Written under the lock. */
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
        ByteString start = key.size() > KEY_BYTES_MAX ? key.substring(0, KEY_BYTES_MAX) : key;
        synchronized (lock) {
            Interval current = intervals.getLast();
            current.add(start, drawn);
            weight = 1L << (current.count / SAMPLES_PER_WEIGHT);
        }
    }

    /** Call once a second. */
    public void nextInterval() {
        synchronized (lock) {
            Interval next = intervals.size() > INTERVALS ? intervals.removeFirst() : new Interval();
            next.restart();
            intervals.addLast(next);
            weight = 1;
        }
    }

    /** Passes on the start of each sampled key with the operations that it stands for. Returns the time covered. */
    public Duration forEach(ObjLongConsumer<ByteString> visitor) {
        List<Weighted> samples = new ArrayList<>();
        long nanos;
        synchronized (lock) {
            intervals.forEach(interval -> interval.copyTo(samples));
            nanos = System.nanoTime() - intervals.getFirst().startNanos;
        }
        samples.forEach(sample -> visitor.accept(sample.key(), sample.weight()));
        return Duration.ofNanos(nanos);
    }
}
