package dev.cairn.serving;

import dev.cairn.memory.FillLevel;
import dev.cairn.memory.MemoryAccount;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Divides one account among the connections of a port. Thread-safe, without locks.
 *
 * <p>The rule of fairness is that <b>a connection may add to what it holds while it holds less than the room that is
 * left</b>. So one connection gets at most half of the room, and those that hold the most are stopped first. Each kind
 * of work measures the room up to its own {@link FillLevel}, so that bulk waits long before small calls do. What cannot
 * wait is refused at {@link #REFUSAL_FACTOR} times the room.
 *
 * <p>A connection that holds at most {@link #LIGHT_BYTES} is exempt. If such connections push the account far beyond
 * its limit, the connection that holds the most is closed. Refusing newcomers would let one client keep all others out.
 * The bytes of a closing connection stay counted until its event loop has dropped them, or the heap would be filled
 * twice.
 */
final class FairShares {
    static final int LIGHT_BYTES = 64 << 10;

    private static final int REFUSAL_FACTOR = 4;
    private static final long CLOSED = -1;

    final MemoryAccount account;
    private final LongSupplier admittedBytes;
    private final Set<Share> shares = ConcurrentHashMap.newKeySet();

    /** @param admittedBytes the part of the account that drains by itself, and is no reason to refuse anything */
    FairShares(MemoryAccount account, LongSupplier admittedBytes) {
        this.account = account;
        this.admittedBytes = admittedBytes;
    }

    /** @param evict retires the share at once, and closes its connection soon; called on any thread */
    Share open(Runnable evict) {
        Share share = new Share(evict);
        shares.add(share);
        return share;
    }

    int size() {
        return shares.size();
    }

    /** What the connections hold, without the other users of the account. This visits every connection. */
    long heldBytes() {
        return shares.stream().mapToLong(Share::bytes).sum();
    }

    private long room() {
        return account.room() + admittedBytes.getAsLong();
    }

    /** Closes the connections that hold the most until the account, once they have ended, is below its ceiling. */
    void enforceLimit() {
        for (Share largest = nextToEvict(); largest != null; largest = nextToEvict()) {
            largest.evict.run();
        }
    }

    private long bytesAboveCeiling() {
        return account.used() - admittedBytes.getAsLong() - account.limit() - account.reserve() / 2;
    }

    private @Nullable Share nextToEvict() {
        if (bytesAboveCeiling() <= 0) {
            return null;
        }
        Share largest = null;
        long openBytes = 0;
        long closingBytes = 0;
        for (Share each : shares) {
            long bytes = each.bytes();
            if (each.retired) {
                closingBytes += bytes;
            } else {
                openBytes += bytes;
                largest = largest == null || bytes > largest.bytes() ? each : largest;
            }
        }
        // The account is read again, because a connection may have ended during the scan. If the open connections hold
        // less than half, the account has other users, and closing more would not help.
        return bytesAboveCeiling() > closingBytes && openBytes >= account.limit() / 2 ? largest : null;
    }

    /** What one connection holds. Only its event loop adds to it; any thread may read and retire it. */
    final class Share {
        private final Runnable evict;
        private final AtomicLong held = new AtomicLong();
        private volatile boolean retired;

        private Share(Runnable evict) {
            this.evict = evict;
        }

        long bytes() {
            return Math.max(0, held.get());
        }

        /**
         * Whether work of this level has to wait.
         *
         * @param exemptBytes the part of this share that does not count against it
         */
        boolean isFull(FillLevel level, long exemptBytes) {
            long own = bytes() - exemptBytes;
            // The reserve is checked first, because the room depends on the counters of all accounts.
            return own > LIGHT_BYTES
                    && own >= level.of(account.reserve()) - account.used()
                    && own >= level.room(account);
        }

        /** Counts the bytes, unless they have to be refused. See {@link #isFull} for the exempt bytes. */
        boolean tryTake(long bytes, long exemptBytes) {
            if (retired) {
                return false;
            }
            long own = bytes() - exemptBytes;
            if (own + bytes > LIGHT_BYTES
                    && own >= REFUSAL_FACTOR * (account.reserve() - account.used())
                    && own >= REFUSAL_FACTOR * room()) {
                return false;
            }
            add(bytes);
            enforceLimit();
            return !retired;
        }

        /**
         * Counts the bytes if the whole account is then overdrawn by at most this much, and far enough below the levels
         * at which connections are closed.
         */
        boolean tryOverdraw(long bytes, long overdraftMax) {
            long overdraft = Math.min(overdraftMax, FillLevel.ORDINARY.of(account.reserve()));
            if (retired || bytes > room() + overdraft || bytesAboveCeiling() + bytes > 0) {
                return false;
            }
            add(bytes);
            return true;
        }

        /** Counts bytes that cannot be refused. If they do not fit, this connection or another one is closed. */
        void take(long bytes) {
            add(bytes);
            enforceLimit();
            if (!retired
                    && bytes() > LIGHT_BYTES
                    && account.used() > account.reserve()
                    && room() < -account.reserve()) {
                evict.run();
            }
        }

        void release(long bytes) {
            add(-bytes);
        }

        boolean isRetired() {
            return retired;
        }

        /** The connection is about to close. The share admits nothing more, but still counts. Idempotent. */
        void retire() {
            retired = true;
        }

        /** Returns all bytes. Afterwards, the share counts nothing and admits nothing. Idempotent. */
        void close() {
            retire();
            shares.remove(this);
            account.release(Math.max(0, held.getAndSet(CLOSED)));
        }

        /** Counts bytes for which the caller has found room. */
        void add(long bytes) {
            if (bytes != 0
                    && held.getAndAccumulate(bytes, (was, more) -> was == CLOSED ? CLOSED : was + more) != CLOSED) {
                account.take(bytes);
            }
        }
    }
}
