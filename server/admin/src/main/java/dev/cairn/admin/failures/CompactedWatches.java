package dev.cairn.admin.failures;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Recognizes watchers that retry a compacted revision. A healthy client, such as Kubernetes, is refused once for each
 * watcher and then reads its keys again. Thread-safe; remembers about {@value #WATCHES_MAX} watches.
 */
public final class CompactedWatches {
    private static final int WATCHES_MAX = 1024;
    private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Holds only a hash of the key, which may be long. */
    private record Watch(String client, int keyHash, long revision) {}

    private record Attempts(long firstNanos, long lastNanos) {}

    private final Map<Watch, Attempts> attempts = new ConcurrentHashMap<>();

    /** Notes an attempt, and returns whether it is a retry. Equal attempts in one burst may be of many watchers. */
    public boolean isRetry(String client, ByteString key, long revision, long nowNanos) {
        Watch watch = new Watch(client, key.hashCode(), revision);
        if (attempts.size() >= WATCHES_MAX && !attempts.containsKey(watch)) {
            return false;
        }
        Attempts all = attempts.merge(
                watch, new Attempts(nowNanos, nowNanos), (known, one) -> new Attempts(known.firstNanos(), nowNanos));
        return nowNanos - all.firstNanos() > FailureRun.BURST_NANOS;
    }

    public void expire(long nowNanos) {
        attempts.values().removeIf(known -> nowNanos - known.lastNanos() >= KEPT_NANOS);
    }
}
