package dev.cairn.member.defragment;

import dev.cairn.member.apply.BackendQuota;
import dev.cairn.member.thread.Duty;
import dev.cairn.mvcc.store.MvccStore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a slow client from filling the store. A long response is read from the store while it is sent, and may delay
 * compactions meanwhile. etcd has such a response in memory, so its writes never depend on a reader.
 *
 * <p>The readers are given up once the store has used half of the room that it had when the wait began. A store that
 * was nearly full then gives them a minute, because the compaction is its cure. A duty of the flushing thread.
 */
public final class SlowReaderLimit implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(SlowReaderLimit.class);
    private static final long FULL_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final double NEARLY_FULL = 0.9;

    private final MvccStore store;
    private final BackendQuota quota;

    private boolean waiting;
    private long sinceNanos;
    private long bytesBefore;

    public SlowReaderLimit(MvccStore store, BackendQuota quota) {
        this.store = store;
        this.quota = quota;
    }

    @Override
    public int doWork(long nowNanos) {
        if (quota.limitBytes() < 0 || !store.compactionWaitsForReader()) {
            waiting = false;
            return 0;
        }
        long bytes = quota.bytesInUse();
        if (!waiting) {
            waiting = true;
            sinceNanos = nowNanos;
            bytesBefore = bytes;
        }
        long room = quota.limitBytes() - bytesBefore;
        boolean filling = room > 0 && bytes - bytesBefore > room / 2;
        boolean full = bytes >= quota.limitBytes() * NEARLY_FULL && nowNanos - sinceNanos > FULL_WAIT_NANOS;
        int dropped = filling || full ? store.dropSlowReaders() : 0;
        if (dropped > 0) {
            LOG.atWarn()
                    .setMessage("dropped responses to slow clients, because they delay a compaction and the database is"
                            + " running out of space")
                    .addKeyValue("responses", dropped)
                    .addKeyValue("current-db-size-in-use-bytes", bytes)
                    .addKeyValue("quota-size-bytes", quota.limitBytes())
                    .log();
        }
        return 0;
    }
}
