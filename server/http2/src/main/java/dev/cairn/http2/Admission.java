package dev.cairn.http2;

import dev.cairn.memory.FillLevel;
import dev.cairn.memory.MemoryAccount;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The queue in which long messages wait for room in an account. Thread-safe. Each waiting ticket belongs to a stream or
 * a connection, whose numbers are bounded.
 *
 * <p><b>Progress.</b> A ticket is granted whole, so a message that has begun can always be completed. Half of the
 * account's reserve can be granted whatever else is counted, and one ticket of any size if no other is granted. So
 * while a ticket waits, another is granted, whose release runs the queue again. No other account has to wake it.
 *
 * <p><b>Order.</b> Connections take turns, and one that the rule of {@link FairShares} stops is passed over. Every
 * second turn belongs to the connection that has joined last. Otherwise it would wait until each stalled client before
 * it has been admitted and found out.
 */
final class Admission {
    /** Shorter messages need no ticket while their connection is not crowded. */
    static final int SHORT_BYTES = 32 << 10;

    private enum State {
        WAITING,
        GRANTED,
        RELEASED
    }

    private final MemoryAccount account;

    /** Guards all changes of this object, its lanes and its tickets. No callback runs under it. */
    private final Object lock = new Object();

    /** The lanes with waiting tickets, in the order of their turns. */
    private final Set<Lane> turns = new LinkedHashSet<>();

    private @Nullable Lane newest;
    private boolean turnOfNewest;
    private volatile long grantedBytes;
    private volatile boolean starved;

    Admission(MemoryAccount account) {
        this.account = account;
    }

    Lane newLane() {
        return new Lane();
    }

    long grantedBytes() {
        return grantedBytes;
    }

    /** Grants what fits by now. Returns whether a connection still waits although it has been granted nothing. */
    boolean recheck() {
        grantAndWake(null);
        return starved;
    }

    /** Returns whether the caller's own ticket is among those granted. That one is not woken. */
    private boolean grantAndWake(@Nullable Ticket own) {
        List<Ticket> granted = new ArrayList<>();
        synchronized (lock) {
            if (own != null) {
                own.enqueue();
            }
            for (Ticket next = next(); next != null; next = next()) {
                next.grant();
                granted.add(next);
            }
        }
        boolean ownGranted = granted.remove(own);
        granted.forEach(ticket -> ticket.wake.run());
        return ownGranted;
    }

    /** The ticket whose turn it is, if it fits. Shorter ones do not pass it, or it could wait for ever. */
    private @Nullable Ticket next() {
        Lane lane = null;
        long room = 0;
        if (!turns.isEmpty()) {
            // A granted ticket may not be counted in the account yet.
            long uncounted = Math.max(0, grantedBytes - account.used());
            room = Math.max(
                    FillLevel.BULK.of(account.reserve()) - grantedBytes, FillLevel.BULK.room(account) - uncounted);
            lane = nextLane(room);
        }
        starved = lane != null && grantedBytes > 0 && lane.first().bytes > room;
        return lane == null || starved ? null : lane.first();
    }

    private @Nullable Lane nextLane(long room) {
        if (turnOfNewest && newest != null && newest.mayAdd(room)) {
            return newest;
        }
        for (Lane lane : turns) {
            if (lane.mayAdd(room)) {
                return lane;
            }
        }
        return null;
    }

    /** The tickets of one connection. They are granted in their order. */
    final class Lane {
        private final Set<Ticket> waiting = new LinkedHashSet<>();
        private volatile long ownBytes;

        long grantedBytes() {
            return ownBytes;
        }

        /** Whether this connection waits only because of others. */
        boolean isKeptWaiting() {
            synchronized (lock) {
                return ownBytes == 0 && !waiting.isEmpty();
            }
        }

        /**
         * @param counts whether the ticket counts its bytes in the account, because its holder does not
         * @param wake runs on any thread when the ticket is granted after a wait; it may run after the release
         */
        Ticket newTicket(long bytes, boolean counts, Runnable wake) {
            return new Ticket(this, bytes, counts, wake);
        }

        private Ticket first() {
            return waiting.iterator().next();
        }

        private boolean mayAdd(long room) {
            return ownBytes == 0 || ownBytes + first().bytes <= room;
        }

        private void leaveTurns() {
            turns.remove(this);
            if (newest == this) {
                newest = null;
            }
        }
    }

    /** The room for one message. */
    final class Ticket {
        private final Lane lane;
        private final boolean counts;
        private final Runnable wake;
        private long bytes;
        private State state = State.WAITING;

        private Ticket(Lane lane, long bytes, boolean counts, Runnable wake) {
            this.lane = lane;
            this.bytes = bytes;
            this.counts = counts;
            this.wake = wake;
        }

        /** Joins the queue, and returns whether the ticket is granted at once. Must be the first call. */
        boolean request() {
            return grantAndWake(this);
        }

        long bytes() {
            synchronized (lock) {
                return bytes;
            }
        }

        /** Returns what a granted ticket has beyond these bytes. */
        void shrink(long newBytes) {
            synchronized (lock) {
                if (state != State.GRANTED || newBytes >= bytes) {
                    return;
                }
                count(newBytes - bytes);
                bytes = newBytes;
            }
            grantAndWake(null);
        }

        /** Returns the room, or leaves the queue. Idempotent. */
        void release() {
            synchronized (lock) {
                if (state == State.GRANTED) {
                    count(-bytes);
                } else if (lane.waiting.remove(this) && lane.waiting.isEmpty()) {
                    lane.leaveTurns();
                }
                state = State.RELEASED;
            }
            grantAndWake(null);
        }

        private void enqueue() {
            lane.waiting.add(this);
            if (turns.add(lane)) {
                newest = lane;
            }
        }

        private void grant() {
            state = State.GRANTED;
            count(bytes);
            turnOfNewest = lane != newest;
            lane.waiting.remove(this);
            lane.leaveTurns();
            if (!lane.waiting.isEmpty()) {
                turns.add(lane);
            }
        }

        private void count(long more) {
            long all = grantedBytes;
            long own = lane.ownBytes;
            grantedBytes = all + more;
            lane.ownBytes = own + more;
            if (counts) {
                account.take(more);
            }
        }
    }
}
