package dev.cairn.memory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The queue in which long messages wait for the memory of one account. Thread-safe. Each waiting ticket belongs to a
 * stream or a connection, whose numbers are bounded.
 *
 * <p><b>Progress.</b> A ticket is granted whole. Each {@link Kind} is granted half of the account's reserve whatever
 * else is counted, and one ticket of any size if it has no other. So while a ticket waits, another is granted, whose
 * release runs the queue again: no timer and no other account has to wake it. A single ticket may overdraw the pool,
 * which makes the other accounts give back what they have borrowed.
 *
 * <p><b>Order.</b> Connections take turns, and one that would hold more than it leaves is passed over. Every second
 * turn belongs to the connection that has joined last. Otherwise it would wait until each stalled client before it has
 * been admitted and found out. Shorter tickets do not pass the one whose turn it is, or it could wait for ever.
 *
 * <p><b>One slow list blocks nobody else.</b> Messages never wait for a list. Lists that fit pass the first one as long
 * as a ticket is still held that was granted before it became the first, because it probably waits for that one anyway.
 */
public final class MemoryQueue {
    /** Shorter messages need no ticket. Their connections count them. */
    public static final int SHORT_BYTES = 32 << 10;

    /** What a ticket is for. */
    public enum Kind {
        /** The bytes of a request that is received, or the buffers of a response that is sent. */
        MESSAGE(FillLevel.BULK),
        /** What a request grows by when it is decoded. The holder has a ticket for its message meanwhile. */
        DECODING(FillLevel.BULK),
        /** A response whose length shows only while it is built, and which may take the whole account. */
        LIST(FillLevel.ORDINARY);

        private final FillLevel level;

        Kind(FillLevel level) {
            this.level = level;
        }
    }

    private enum State {
        NEW,
        WAITING,
        GRANTED,
        RELEASED
    }

    private final MemoryAccount account;

    /** Guards all changes of this object, its lanes and its tickets. No callback runs under it. */
    private final Object lock = new Object();

    private final Turns messages = new Turns(Kind.MESSAGE);
    private final Turns decodings = new Turns(Kind.DECODING);
    private final Turns lists = new Turns(Kind.LIST);

    private long lastArrival;

    MemoryQueue(MemoryAccount account) {
        this.account = account;
    }

    public Lane newLane(Kind kind) {
        return new Lane(turnsOf(kind));
    }

    private Turns turnsOf(Kind kind) {
        return switch (kind) {
            case MESSAGE -> messages;
            case DECODING -> decodings;
            case LIST -> lists;
        };
    }

    public long grantedBytes(Kind kind) {
        return turnsOf(kind).grantedBytes;
    }

    /** Whether the ticket whose turn it is does not fit, so that the holders of others are in its way. */
    public boolean isBlocked(Kind kind) {
        grantAndWake(null);
        return turnsOf(kind).blocked;
    }

    /** Returns whether the caller's own ticket is among those granted. That one is not woken. */
    private boolean grantAndWake(@Nullable Ticket own) {
        List<Ticket> granted = new ArrayList<>();
        synchronized (lock) {
            if (own != null) {
                own.enqueue();
            }
            // Lists go first, because a list that does not fit limits the messages.
            lists.grantAll(granted);
            decodings.grantAll(granted);
            messages.grantAll(granted);
        }
        boolean ownGranted = granted.remove(own);
        granted.forEach(ticket -> ticket.wake.run());
        return ownGranted;
    }

    /** The lanes of one kind that have waiting tickets, in the order of their turns. */
    private final class Turns {
        private final Kind kind;
        private final Set<Lane> lanes = new LinkedHashSet<>();
        private @Nullable Lane newest;
        private boolean turnOfNewest;

        private volatile long grantedBytes;
        private volatile boolean blocked;

        /** The first ticket that waits for others. Each new one begins an epoch. */
        private @Nullable Ticket front;

        private long epoch;
        private int holders;
        private int holdersOfEarlierEpochs;

        Turns(Kind kind) {
            this.kind = kind;
        }

        void grantAll(List<Ticket> granted) {
            for (Ticket next = next(); next != null; next = next()) {
                next.dequeue();
                next.grant(next.bytes);
                granted.add(next);
            }
        }

        private @Nullable Ticket next() {
            long room = lanes.isEmpty() ? 0 : room();
            Lane oldest = firstLane(room, Long.MAX_VALUE);
            setFront(oldest == null ? null : oldest.first());
            if (oldest == null) {
                blocked = false;
                return null;
            }
            Lane lane = turnOfNewest && newest != null && newest.mayAddFirst(room) ? newest : oldest;
            blocked = lane.first().bytes > room && !isIdle();
            Lane passing = blocked && mayPass() ? firstLane(room, room) : null;
            return !blocked ? lane.first() : passing == null ? null : passing.first();
        }

        private @Nullable Lane firstLane(long room, long bytesMax) {
            for (Lane lane : lanes) {
                if (lane.first().bytes <= bytesMax && lane.mayAddFirst(room)) {
                    return lane;
                }
            }
            return null;
        }

        private void setFront(@Nullable Ticket first) {
            if (first != front) {
                front = first;
                epoch++;
                holdersOfEarlierEpochs = holders;
            }
        }

        private boolean mayPass() {
            return kind == Kind.LIST && holdersOfEarlierEpochs > 0;
        }

        private long room() {
            long ofReserve = guaranteedBytes() - grantedBytes;
            return this == messages && lists.blocked ? ofReserve : Math.max(ofReserve, kind.level.room(account));
        }

        /** Whether a ticket of any size is granted. A list may fill the account, so the messages must have drained. */
        private boolean isIdle() {
            return holders == 0 && (this != lists || messages.grantedBytes <= guaranteedBytes());
        }

        private long guaranteedBytes() {
            return account.reserve() / 2;
        }
    }

    /** The tickets of one kind that one connection has. They are granted in the order of their arrival. */
    public final class Lane {
        private final Turns turns;
        private final NavigableSet<Ticket> waiting = new TreeSet<>(Comparator.comparingLong(each -> each.arrival));
        private volatile long grantedBytes;

        private Lane(Turns turns) {
            this.turns = turns;
        }

        public long grantedBytes() {
            return grantedBytes;
        }

        public boolean hasWaiting() {
            synchronized (lock) {
                return !waiting.isEmpty();
            }
        }

        /** @param wake runs on any thread when the ticket is granted after a wait; it may run after the release */
        public Ticket newTicket(long bytes, Runnable wake) {
            return new Ticket(this, bytes, wake);
        }

        /** Counts bytes that exist already. Later tickets wait for them as for any other. */
        public Ticket grantNow(long bytes) {
            Ticket ticket = new Ticket(this, bytes, () -> {});
            synchronized (lock) {
                ticket.grant(bytes);
            }
            return ticket;
        }

        private Ticket first() {
            return waiting.first();
        }

        private boolean mayAddFirst(long room) {
            return grantedBytes == 0 || grantedBytes + first().bytes <= room;
        }

        private void leaveTurns() {
            turns.lanes.remove(this);
            if (turns.newest == this) {
                turns.newest = null;
            }
        }
    }

    /** The memory of one message. It counts in the account from its grant to its release. */
    public final class Ticket {
        private final Lane lane;
        private final Turns turns;
        private final Runnable wake;
        private long bytes;
        private State state = State.NEW;

        /** 0 if the ticket has never waited. */
        private long arrival;

        private long grantEpoch;
        private boolean claimed;

        private Ticket(Lane lane, long bytes, Runnable wake) {
            this.lane = lane;
            this.turns = lane.turns;
            this.bytes = bytes;
            this.wake = wake;
        }

        /** Joins the queue, and returns whether the ticket is granted at once. Called at most once. */
        public boolean request() {
            return grantAndWake(this);
        }

        /** As {@link #request}, but the ticket is woken also if it is granted at once. */
        public void requestAndWake() {
            if (request()) {
                wake.run();
            }
        }

        /** The bytes that are granted now. */
        public long bytes() {
            synchronized (lock) {
                return state == State.GRANTED ? bytes : 0;
            }
        }

        Lane lane() {
            return lane;
        }

        /** Creates a ticket for the same call, which keeps the place of this one in its lane. */
        Ticket successor(Lane in, long newBytes, Runnable newWake) {
            Ticket next = new Ticket(in, newBytes, newWake);
            synchronized (lock) {
                next.arrival = arrival;
            }
            return next;
        }

        /** Grants this many bytes in all, if that is possible without a wait and without passing others unfairly. */
        boolean tryGrow(long newBytes) {
            synchronized (lock) {
                long held = state == State.GRANTED ? bytes : 0;
                boolean hasTurn = state == State.GRANTED
                        || (state == State.NEW && (turns.blocked ? turns.mayPass() : lane.waiting.isEmpty()));
                if (!hasTurn || !fits(held, newBytes - held)) {
                    return false;
                }
                grant(newBytes);
                return true;
            }
        }

        private boolean fits(long held, long more) {
            long room = turns.room();
            if (turns.grantedBytes == held) {
                return turns != lists || more <= Math.max(room, account.room());
            }
            return more <= room && (lane.grantedBytes == held || lane.grantedBytes + more <= room);
        }

        /** Returns what a granted ticket has beyond these bytes. */
        public void shrink(long newBytes) {
            synchronized (lock) {
                if (state != State.GRANTED || newBytes >= bytes) {
                    return;
                }
                grant(newBytes);
            }
            grantAndWake(null);
        }

        /** From now on, only {@link #release} ends the ticket. Returns the bytes that are granted. */
        long claim() {
            synchronized (lock) {
                claimed = true;
                return bytes();
            }
        }

        /** Releases the ticket, unless a {@link ResponseReservation} has taken it over. */
        public void cancel() {
            end(false);
        }

        /** Returns the bytes, or leaves the queue. Idempotent. */
        public void release() {
            end(true);
        }

        private void end(boolean evenIfClaimed) {
            synchronized (lock) {
                if (state == State.RELEASED || (claimed && !evenIfClaimed)) {
                    return;
                }
                if (state == State.GRANTED) {
                    count(-bytes);
                    turns.holders--;
                    turns.holdersOfEarlierEpochs -= grantEpoch < turns.epoch ? 1 : 0;
                } else if (state == State.WAITING && lane.waiting.remove(this) && lane.waiting.isEmpty()) {
                    lane.leaveTurns();
                }
                state = State.RELEASED;
            }
            grantAndWake(null);
        }

        private void enqueue() {
            if (state != State.NEW) {
                return;
            }
            state = State.WAITING;
            arrival = arrival == 0 ? ++lastArrival : arrival;
            lane.waiting.add(this);
            if (turns.lanes.add(lane)) {
                turns.newest = lane;
            }
        }

        private void dequeue() {
            turns.turnOfNewest = lane != turns.newest;
            lane.waiting.remove(this);
            lane.leaveTurns();
            if (!lane.waiting.isEmpty()) {
                turns.lanes.add(lane);
            }
        }

        private void grant(long newBytes) {
            count(state == State.GRANTED ? newBytes - bytes : newBytes);
            bytes = newBytes;
            if (state != State.GRANTED) {
                state = State.GRANTED;
                grantEpoch = turns.epoch;
                turns.holders++;
            }
        }

        private void count(long more) {
            long all = turns.grantedBytes;
            long own = lane.grantedBytes;
            turns.grantedBytes = all + more;
            lane.grantedBytes = own + more;
            account.take(more);
        }
    }
}
