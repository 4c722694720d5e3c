package dev.cairn.member.housekeeping;

import dev.cairn.loops.Duty;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.store.StoreSpace;
import java.util.function.BooleanSupplier;

/**
 * Measures how long a compaction has waited for readers and how much the store has grown meanwhile, and gives up those
 * whose {@link HistoryHolder} does not permit that. A duty of the flushing thread.
 */
public final class CompactionWaitLimit implements Duty {
    private final StoreSpace store;
    private final BackendQuota quota;
    private final BooleanSupplier refusesWrites;
    private boolean waiting;
    private long sinceNanos;
    private long bytesBefore;

    /** @param refusesWrites whether the NOSPACE alarm is raised */
    public CompactionWaitLimit(StoreSpace store, BackendQuota quota, BooleanSupplier refusesWrites) {
        this.store = store;
        this.quota = quota;
        this.refusesWrites = refusesWrites;
    }

    @Override
    public int doWork(long nowNanos) {
        if (!store.compactionWaitsForReader()) {
            waiting = false;
            return 0;
        }
        long bytes = quota.bytesInUse();
        if (!waiting) {
            waiting = true;
            sinceNanos = nowNanos;
            bytesBefore = bytes;
        }
        // Without a quota, the store must still not fill its disk.
        long room = quota.limitBytes() < 0 ? BackendQuota.DEFAULT_BYTES : quota.limitBytes() - bytesBefore;
        double usedPercent = room > 0 ? 100.0 * (bytes - bytesBefore) / room : 0;
        boolean full = room <= 0 || refusesWrites.getAsBoolean();
        for (HistoryHolder holder : HistoryHolder.values()) {
            if (holder.takesTooMuchRoom(usedPercent)
                    || holder.delaysTooLong(nowNanos - sinceNanos, full, store.isCompactionAwaited())) {
                store.dropReaders(holder);
            }
        }
        return 0;
    }
}
