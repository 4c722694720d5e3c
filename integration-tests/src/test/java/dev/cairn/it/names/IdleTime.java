package dev.cairn.it.names;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Measures by samples for how long no child process of this JVM runs or waits for a core. Waiting for a name server or
 * for a timer adds to this time, and a busy machine does not. Needs Linux. Thread-safe.
 */
final class IdleTime implements AutoCloseable {
    private static final long SAMPLE_MILLIS = 100;

    private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong idleMillis = new AtomicLong();

    /** @param begun whether the time counts already */
    IdleTime(BooleanSupplier begun) {
        Runnable sample = () -> {
            if (begun.getAsBoolean() && ProcessHandle.current().children().noneMatch(IdleTime::needsCore)) {
                idleMillis.addAndGet(SAMPLE_MILLIS);
            }
        };
        var _ = sampler.scheduleAtFixedRate(sample, 0, SAMPLE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static boolean needsCore(ProcessHandle process) {
        File[] threads = new File("/proc/" + process.pid() + "/task").listFiles();
        return threads != null && Stream.of(threads).anyMatch(IdleTime::isRunnable);
    }

    private static boolean isRunnable(File thread) {
        try {
            return Files.readString(thread.toPath().resolve("stat")).contains(") R ");
        } catch (IOException e) {
            // The thread has ended.
            return false;
        }
    }

    Duration elapsed() {
        return Duration.ofMillis(idleMillis.get());
    }

    @Override
    public void close() {
        sampler.shutdownNow();
    }
}
