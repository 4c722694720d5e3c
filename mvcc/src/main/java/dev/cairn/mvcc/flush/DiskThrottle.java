package dev.cairn.mvcc.flush;

import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Limits the speed of work that shares the disk with writers. After a step during which something was written, it
 * pauses for as long as the step took, so that writers get at least half of the disk's time. It does not pause when
 * nothing was written, or when the work is urgent.
 *
 * <p>Confined to the thread that does the work.
 */
final class DiskThrottle implements LongConsumer {
    private final LongSupplier revision;
    private final BooleanSupplier urgent;
    private long lastRevision;

    /**
     * @param revision returns the current revision
     * @param urgent whether other threads will soon have to wait for the work to end
     */
    DiskThrottle(LongSupplier revision, BooleanSupplier urgent) {
        this.revision = revision;
        this.urgent = urgent;
        this.lastRevision = revision.getAsLong();
    }

    @Override
    public void accept(long stepNanos) {
        LockSupport.parkNanos(pauseNanos(stepNanos));
    }

    long pauseNanos(long stepNanos) {
        long current = revision.getAsLong();
        boolean written = current != lastRevision;
        lastRevision = current;
        return written && !urgent.getAsBoolean() ? stepNanos : 0;
    }
}
