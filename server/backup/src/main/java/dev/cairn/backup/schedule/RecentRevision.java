package dev.cairn.backup.schedule;

import dev.cairn.mvcc.store.StoreReads;
import java.time.Duration;

/** Remembers the revision that the store had between one and two periods ago. One thread updates; any reads. */
final class RecentRevision {
    private final StoreReads store;
    private final Duration period;
    private long sampledNanos;
    private long newer;
    private volatile long older;

    RecentRevision(StoreReads store, Duration period, long nowNanos) {
        this.store = store;
        this.period = period;
        sampledNanos = nowNanos;
        newer = store.currentRevision();
        older = newer;
    }

    void update(long nowNanos) {
        if (Duration.ofNanos(nowNanos - sampledNanos).compareTo(period) >= 0) {
            sampledNanos = nowNanos;
            older = newer;
            newer = store.currentRevision();
        }
    }

    /** Returns the remembered revision. Until the second period has passed, that is the revision at the start. */
    long get() {
        return older;
    }
}
