package dev.cairn.mvcc.compaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The digests of the last compactions. Members use them to compare revisions whose digests can no longer be computed.
 * Thread-safe.
 */
public final class KvHashes {
    private static final int KEPT_MAX = 10;

    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Deque<Stored> newestLast = new ArrayDeque<>();

    public record Stored(long revision, long compacted, int hash) {}

    void store(Stored hash) {
        synchronized (lock) {
            newestLast.addLast(hash);
            if (newestLast.size() > KEPT_MAX) {
                newestLast.removeFirst();
            }
        }
    }

    /** All stored digests, the oldest first. */
    public List<Stored> all() {
        synchronized (lock) {
            return List.copyOf(newestLast);
        }
    }

    public @Nullable Stored find(long revision) {
        synchronized (lock) {
            for (Stored hash : newestLast) {
                if (hash.revision() == revision) {
                    return hash;
                }
            }
            return null;
        }
    }
}
