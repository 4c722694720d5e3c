package dev.cairn.server;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Returns memory to the system after a burst of large writes. Such writes reach the old generation, which the serial
 * and parallel collectors let grow to its limit and keep. A full collection shrinks it but stops all requests, so it is
 * requested only if the heap has doubled since the last one, and when the process is nearly idle. A process that is
 * never idle waits an hour for that.
 *
 * <p>Confined to the thread that runs it, every {@link #INTERVAL}.
 */
final class HeapTrimmer implements Runnable {
    static final Duration INTERVAL = Duration.ofSeconds(3);

    /** A tenth of one core. */
    private static final long IDLE_CPU_NANOS = INTERVAL.toNanos() / 10;

    private static final long GROWTH_BYTES_MIN = 128 << 20;

    private static final long WAITS_MAX = Duration.ofHours(1).dividedBy(INTERVAL);

    private final LongSupplier heapBytes;
    private final LongSupplier cpuNanos;
    private final Runnable collect;
    private long trimmedBytes;
    private long lastCpuNanos;
    private long waits;

    HeapTrimmer(LongSupplier heapBytes, LongSupplier cpuNanos, Runnable collect) {
        this.heapBytes = heapBytes;
        this.cpuNanos = cpuNanos;
        this.collect = collect;
        this.trimmedBytes = heapBytes.getAsLong();
    }

    static HeapTrimmer ofProcess() {
        // Without a CPU time, the process counts as always busy.
        return new HeapTrimmer(
                Runtime.getRuntime()::totalMemory,
                () -> ProcessHandle.current()
                        .info()
                        .totalCpuDuration()
                        .map(Duration::toNanos)
                        .orElseGet(System::nanoTime),
                System::gc);
    }

    @Override
    public void run() {
        if (heapBytes.getAsLong() - trimmedBytes < Math.max(trimmedBytes, GROWTH_BYTES_MIN)) {
            return;
        }
        long before = lastCpuNanos;
        lastCpuNanos = cpuNanos.getAsLong();
        if (lastCpuNanos - before <= IDLE_CPU_NANOS || ++waits > WAITS_MAX) {
            waits = 0;
            collect.run();
            trimmedBytes = heapBytes.getAsLong();
        }
    }
}
