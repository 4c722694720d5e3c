package dev.cairn.member.access;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.member.api.MemberStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Lets calls wait until this member has applied a certain entry, because their token is created by it. Thread-safe: any
 * thread adds a wait, the apply loop reports applied entries, and one duty ends waits that have timed out.
 *
 * <p>Bounded by {@link #WAITING_MAX}; further waits are refused. While there are no waits, an applied entry costs one
 * volatile read.
 */
public final class AppliedIndexWaits {
    static final int WAITING_MAX = 1000;

    private record Wait(long index, long deadlineNanos, BooleanSupplier abandoned, Consumer<Boolean> onEnd) {
        boolean isOver(long nowNanos) {
            return deadlineNanos - nowNanos <= 0 || abandoned.getAsBoolean();
        }
    }

    private final MemberStatus status;
    private final long timeoutNanos;
    private final Object lock = new Object();

    /** The wait for the smallest index is first. */
    @GuardedBy("lock")
    private final PriorityQueue<Wait> waiting = new PriorityQueue<>(Comparator.comparingLong(Wait::index));

    /** The smallest index that a call waits for. Written under the lock. */
    private volatile long least = Long.MAX_VALUE;

    public AppliedIndexWaits(MemberStatus status, long timeoutMillis) {
        this.status = status;
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    }

    /**
     * Waits for an entry.
     *
     * @param abandoned whether the caller has given up; called under a lock, so it must not block
     * @param onEnd called once, with whether the entry was applied in time; must continue on another thread
     * @return false when there are too many waits; {@code onEnd} is then not called
     */
    boolean await(long index, long nowNanos, BooleanSupplier abandoned, Consumer<Boolean> onEnd) {
        synchronized (lock) {
            if (waiting.size() >= WAITING_MAX) {
                return false;
            }
            waiting.add(new Wait(index, nowNanos + timeoutNanos, abandoned, onEnd));
            least = Math.min(least, index);
        }
        // The entry may have been applied since the caller checked.
        applied(status.appliedIndex());
        return true;
    }

    /** Reports that an entry is applied and visible to readers. Apply loop only. */
    public void applied(long index) {
        if (index < least) {
            return;
        }
        List<Wait> due = new ArrayList<>();
        synchronized (lock) {
            Wait next = waiting.peek();
            while (next != null && next.index() <= index) {
                due.add(waiting.remove());
                next = waiting.peek();
            }
            publishLeast();
        }
        due.forEach(wait -> wait.onEnd().accept(true));
    }

    /**
     * Ends waits that have timed out or are abandoned.
     *
     * @return the number of these waits
     */
    public int doWork(long nowNanos) {
        if (least == Long.MAX_VALUE) {
            return 0;
        }
        List<Wait> late = new ArrayList<>();
        synchronized (lock) {
            waiting.removeIf(wait -> wait.isOver(nowNanos) && late.add(wait));
            publishLeast();
        }
        late.forEach(wait -> wait.onEnd().accept(false));
        return late.size();
    }

    @GuardedBy("lock")
    private void publishLeast() {
        Wait next = waiting.peek();
        least = next == null ? Long.MAX_VALUE : next.index();
    }
}
