package dev.cairn.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.IdentityHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a member or proxy has room for one more watcher, and counts watchers in {@link MemoryUse#WATCHERS}.
 * Thread-safe.
 *
 * <p>Half of the account's reserve is spare room, which is used only when all other room is taken. Only streams with
 * few watchers get it, and no connection gets more than a quarter. So locks, elections and ordinary clients work beside
 * a client that has taken all it can.
 */
public final class WatcherAdmission {
    /** A stream that holds more than this gets no spare room. */
    private static final int SMALL_STREAM_BYTES = 64 << 10;

    private final MemoryAccount account;
    private final long spareBytes;
    private final Object lock = new Object();

    /** By identity, because the addresses of all connections to a Unix socket are equal. */
    @GuardedBy("lock")
    private final Map<@Nullable Object, Long> spareUsedByConnection = new IdentityHashMap<>();

    @GuardedBy("lock")
    private long spareUsed;

    public WatcherAdmission(MemoryPlan plan) {
        account = plan.account(MemoryUse.WATCHERS);
        spareBytes = account.reserve() / 2;
    }

    /** @param connection the same object for all streams of a connection; null for those of the server itself */
    public Share newShare(@Nullable Object connection) {
        return new Share(connection);
    }

    /** The bytes of one stream's watchers. */
    public final class Share {
        private final @Nullable Object connection;

        @GuardedBy("lock")
        private long held;

        /** The part of {@link #held} that is spare room. It is returned first. */
        @GuardedBy("lock")
        private long heldSpare;

        private Share(@Nullable Object connection) {
            this.connection = connection;
        }

        /** Counts the bytes of a new watcher. Returns false, and counts nothing, if the watcher must be refused. */
        public boolean tryTake(long bytes) {
            synchronized (lock) {
                long spareLeft = spareBytes - spareUsed;
                if (bytes > account.room() - spareLeft) {
                    if (bytes > spareLeft
                            || held + bytes > SMALL_STREAM_BYTES
                            || spareUsedByConnection.getOrDefault(connection, 0L) + bytes > spareBytes / 4) {
                        return false;
                    }
                    addSpare(bytes);
                }
                held += bytes;
                account.take(bytes);
                return true;
            }
        }

        /** Returns what the share holds beyond these bytes. */
        public void shrinkTo(long bytes) {
            synchronized (lock) {
                long excess = Math.max(0, held - bytes);
                held -= excess;
                account.release(excess);
                if (heldSpare > 0) {
                    addSpare(-Math.min(excess, heldSpare));
                }
            }
        }

        @GuardedBy("lock")
        private void addSpare(long bytes) {
            heldSpare += bytes;
            spareUsed += bytes;
            spareUsedByConnection.merge(connection, bytes, (before, more) -> before + more == 0 ? null : before + more);
        }
    }
}
