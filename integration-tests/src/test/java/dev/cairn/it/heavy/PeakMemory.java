package dev.cairn.it.heavy;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * The highest anonymous memory of processes, which is the part that Linux cannot reclaim under a container's limit.
 * Linux records no peak of it, so a thread takes samples. Thread-safe.
 */
final class PeakMemory implements Closeable {
    private static final Pattern ANONYMOUS_KIB = Pattern.compile("RssAnon:\\s+(\\d+)");

    private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
    private final Map<String, Integer> peaksMib = new ConcurrentHashMap<>();

    void follow(String name, long pid) {
        Path status = Path.of("/proc", Long.toString(pid), "status");
        sampler.scheduleWithFixedDelay(() -> sample(name, status), 0, 50, TimeUnit.MILLISECONDS);
    }

    private void sample(String name, Path status) {
        try {
            ANONYMOUS_KIB
                    .matcher(Files.readString(status))
                    .results()
                    .forEach(match -> peaksMib.merge(name, Integer.parseInt(match.group(1)) >> 10, Math::max));
        } catch (IOException e) {
            // The process has ended, and the exception ends its samples.
            throw new UncheckedIOException(e);
        }
    }

    Map<String, Integer> peaksMib() {
        return new TreeMap<>(peaksMib);
    }

    @Override
    public void close() {
        sampler.shutdownNow();
    }
}
