package dev.cairn.member.loop;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps log entries in memory for members that are being sent a snapshot. Such a member needs the entries after the
 * snapshot once it has installed it; without them it would need another snapshot, and so on. Thread-safe; the lock is
 * held only briefly.
 *
 * <p>There is one hold for each snapshot in flight. The sender of snapshots bounds their number.
 */
public final class LogPins {
    private final List<Hold> held = new ArrayList<>();

    /** One reason to keep entries. */
    public final class Hold {
        private final long index;

        /** When the hold ends by itself; null while that is not set. Guarded by the list. */
        private @Nullable Long untilNanos;

        private Hold(long index) {
            this.index = index;
        }

        /** Ends the hold at this time. */
        public void releaseAt(long nanos) {
            synchronized (held) {
                untilNanos = nanos;
            }
        }

        /** Ends the hold now. Idempotent. */
        public void release() {
            synchronized (held) {
                held.remove(this);
            }
        }
    }

    /** Keeps the entries after this index. */
    public Hold hold(long index) {
        Hold hold = new Hold(index);
        synchronized (held) {
            held.add(hold);
        }
        return hold;
    }

    /** The smallest index after which all entries must be kept; {@link Long#MAX_VALUE} when there is no hold. */
    long least(long nowNanos) {
        synchronized (held) {
            held.removeIf(hold -> hold.untilNanos != null && hold.untilNanos - nowNanos <= 0);
            return held.stream().mapToLong(hold -> hold.index).min().orElse(Long.MAX_VALUE);
        }
    }
}
