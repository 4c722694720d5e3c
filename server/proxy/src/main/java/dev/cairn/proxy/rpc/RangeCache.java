package dev.cairn.proxy.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches range responses by request, for serializable reads. Thread-safe.
 *
 * <p>A write through the proxy invalidates the responses that it may change, and prevents pending ones from being
 * cached. The proxy learns nothing of writes that bypass it, or of changes of users and roles. So a response is served
 * only for {@link #LIFETIME} after it was requested; then a member checks the caller again.
 *
 * <p>Bounded by {@link #ENTRIES_MAX} responses and by its account; the least recently used response is evicted first. A
 * response of more than {@link #RESPONSE_BYTES_MAX} bytes is not cached. Pending responses are bounded by the calls in
 * flight.
 */
final class RangeCache {
    static final int ENTRIES_MAX = 2048;
    static final int RESPONSE_BYTES_MAX = 1 << 20;

    static final Duration LIFETIME = Duration.ofSeconds(3);

    /** Each operation is compared with all cached ranges, so a larger transaction invalidates all keys instead. */
    static final int TXN_OPERATIONS_MAX = 512;

    private static final ByteString NO_END = ByteString.copyFrom(new byte[] {0});

    /** The cache key. It includes the token, since users may have different permissions. */
    private record CacheKey(RangeRequest request, String token) {
        boolean touches(ByteString key, ByteString end) {
            return overlap(request.getKey(), request.getRangeEnd(), key, end);
        }

        boolean single() {
            return request.getRangeEnd().isEmpty();
        }
    }

    private record Entry(ByteString response, long bytes, long requestedNanos) {}

    /** A pending response. Its fields are guarded by the cache's lock. */
    final class Pending {
        private final CacheKey cacheKey;
        private final long requestedNanos = nanoTime.getAsLong();
        private boolean changed;

        private Pending(CacheKey cacheKey) {
            this.cacheKey = cacheKey;
        }

        /** The response has arrived. */
        void take(ByteString response) {
            lock.lock();
            try {
                pending.remove(this);
                if (!changed) {
                    put(cacheKey, response, requestedNanos);
                }
            } finally {
                lock.unlock();
            }
        }

        /** The call has failed; there is no response. */
        void drop() {
            lock.lock();
            try {
                pending.remove(this);
            } finally {
                lock.unlock();
            }
        }
    }

    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final LinkedHashMap<CacheKey, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * The entries of {@link #entries} that a write may change: single-key reads indexed by key, and range reads, which
     * are searched one by one.
     */
    @GuardedBy("lock")
    private final NavigableMap<ByteString, Set<CacheKey>> singles =
            new TreeMap<>(ByteString.unsignedLexicographicalComparator());

    @GuardedBy("lock")
    private final Set<CacheKey> ranges = new HashSet<>();

    @GuardedBy("lock")
    private final Set<Pending> pending = new HashSet<>();

    private final MemoryAccount memory;
    private final LongSupplier nanoTime;

    @GuardedBy("lock")
    private long compactedRevision;

    RangeCache(MemoryAccount memory, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.memory = memory;
    }

    /** Returns true if the requested revision is known to be compacted. */
    boolean isCompacted(RangeRequest request) {
        lock.lock();
        try {
            return request.getRevision() > 0 && request.getRevision() < compactedRevision;
        } finally {
            lock.unlock();
        }
    }

    /** Returns null if the response is not cached. */
    @Nullable
    ByteString get(RangeRequest request, String token) {
        lock.lock();
        try {
            CacheKey cacheKey = cacheKey(request, token);
            Entry entry = entries.get(cacheKey);
            if (entry != null && nanoTime.getAsLong() - entry.requestedNanos() >= LIFETIME.toNanos()) {
                remove(cacheKey);
                return null;
            }
            return entry == null ? null : entry.response();
        } finally {
            lock.unlock();
        }
    }

    /** Must be called before the request is sent to the members. */
    Pending await(RangeRequest request, String token) {
        Pending awaited = new Pending(cacheKey(request, token));
        lock.lock();
        try {
            pending.add(awaited);
        } finally {
            lock.unlock();
        }
        return awaited;
    }

    /** A linearizable response can also serve serializable requests, so both share one cache key. */
    private static CacheKey cacheKey(RangeRequest request, String token) {
        return new CacheKey(
                request.getSerializable()
                        ? request
                        : request.toBuilder().setSerializable(true).build(),
                token);
    }

    /**
     * Called when a range may change, or has just been changed.
     *
     * @param end empty for a single key
     */
    void invalidate(ByteString key, ByteString end) {
        lock.lock();
        try {
            for (Pending awaited : pending) {
                awaited.changed |= isCurrent(awaited.cacheKey) && awaited.cacheKey.touches(key, end);
            }
            List<CacheKey> touched = new ArrayList<>();
            if (end.isEmpty()) {
                touched.addAll(singles.getOrDefault(key, Set.of()));
            } else {
                NavigableMap<ByteString, Set<CacheKey>> from = singles.tailMap(key, true);
                for (Map.Entry<ByteString, Set<CacheKey>> at : from.entrySet()) {
                    if (!end.equals(NO_END) && compare(at.getKey(), end) >= 0) {
                        break;
                    }
                    touched.addAll(at.getValue());
                }
            }
            for (CacheKey cacheKey : ranges) {
                if (cacheKey.touches(key, end)) {
                    touched.add(cacheKey);
                }
            }
            touched.forEach(this::remove);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Invalidates the keys of both branches: invalidating too much costs a call to a member, invalidating too little
     * causes a wrong response. A comparison may have shown that the cached value of its key is outdated.
     */
    void invalidate(TxnRequest txn) {
        if (invalidateWrites(txn, TXN_OPERATIONS_MAX - txn.getCompareCount()) < 0) {
            invalidate(ByteString.EMPTY, NO_END);
        } else {
            txn.getCompareList().forEach(compare -> invalidate(compare.getKey(), compare.getRangeEnd()));
        }
    }

    /** Returns how many more operations may be visited; a negative number if some were not visited. */
    private int invalidateWrites(TxnRequest txn, int operationsMax) {
        int left = operationsMax;
        for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
            for (RequestOp operation : branch) {
                if (--left < 0) {
                    return left;
                }
                if (operation.hasRequestPut()) {
                    invalidate(operation.getRequestPut().getKey(), ByteString.EMPTY);
                } else if (operation.hasRequestDeleteRange()) {
                    DeleteRangeRequest deletion = operation.getRequestDeleteRange();
                    invalidate(deletion.getKey(), deletion.getRangeEnd());
                } else if (operation.hasRequestTxn()) {
                    left = invalidateWrites(operation.getRequestTxn(), left);
                }
            }
        }
        return left;
    }

    /** Revisions older than this one are compacted. */
    void compact(long revision) {
        lock.lock();
        try {
            compactedRevision = Math.max(compactedRevision, revision);
            List<CacheKey> gone = new ArrayList<>();
            for (CacheKey cacheKey : entries.keySet()) {
                if (!isCurrent(cacheKey) && cacheKey.request().getRevision() < compactedRevision) {
                    gone.add(cacheKey);
                }
            }
            gone.forEach(this::remove);
        } finally {
            lock.unlock();
        }
    }

    int size() {
        lock.lock();
        try {
            return entries.size();
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private void put(CacheKey cacheKey, ByteString response, long requestedNanos) {
        long size = (long) response.size()
                + cacheKey.request().getSerializedSize()
                + cacheKey.token().length();
        long revision = cacheKey.request().getRevision();
        // Unknown fields can take a hundred times their length in memory.
        boolean sizeKnown = cacheKey.request().getUnknownFields().isEmpty();
        if (!sizeKnown || size > RESPONSE_BYTES_MAX || (revision > 0 && revision < compactedRevision)) {
            return;
        }
        remove(cacheKey);
        entries.put(cacheKey, new Entry(response, size, requestedNanos));
        memory.take(size);
        if (isCurrent(cacheKey)) {
            if (cacheKey.single()) {
                singles.computeIfAbsent(cacheKey.request().getKey(), key -> new HashSet<>())
                        .add(cacheKey);
            } else {
                ranges.add(cacheKey);
            }
        }
        while (entries.size() > ENTRIES_MAX || (!entries.isEmpty() && memory.isOverdrawn())) {
            Iterator<CacheKey> oldest = entries.keySet().iterator();
            remove(oldest.next());
        }
    }

    @GuardedBy("lock")
    private void remove(CacheKey cacheKey) {
        Entry entry = entries.remove(cacheKey);
        if (entry == null) {
            return;
        }
        memory.release(entry.bytes());
        ranges.remove(cacheKey);
        ByteString key = cacheKey.request().getKey();
        Set<CacheKey> same = singles.get(key);
        if (same != null && same.remove(cacheKey) && same.isEmpty()) {
            singles.remove(key);
        }
    }

    /** Whether the request reads the current state. The state at a past revision never changes. */
    private static boolean isCurrent(CacheKey cacheKey) {
        return cacheKey.request().getRevision() <= 0;
    }

    private static boolean overlap(ByteString key, ByteString end, ByteString otherKey, ByteString otherEnd) {
        return isBefore(key, otherKey, otherEnd) && isBefore(otherKey, key, end);
    }

    /** Whether a range that starts at {@code start} starts before the end of the other range. */
    private static boolean isBefore(ByteString start, ByteString key, ByteString end) {
        if (end.isEmpty()) {
            return compare(start, key) <= 0;
        }
        return end.equals(NO_END) || compare(start, end) < 0;
    }

    private static int compare(ByteString one, ByteString other) {
        return ByteString.unsignedLexicographicalComparator().compare(one, other);
    }
}
