package dev.cairn.memory;

import dev.cairn.memory.MemoryQueue.Lane;
import dev.cairn.memory.MemoryQueue.Ticket;
import org.jspecify.annotations.Nullable;

/**
 * The memory of one response, from its first key to its last byte on the wire. Its builder opens it in a {@code try}
 * block, and takes bytes before it uses them. The finished message then takes it over. Used by one thread at a time.
 *
 * <p>Taking never waits, because half-built responses would wait for each other. A read that does not fit is dropped,
 * and is built again with the {@linkplain #nextTicket next ticket}. The response to a write cannot be built again, so
 * it has an {@linkplain #urgent urgent} reservation.
 *
 * <p>Up to {@link MemoryQueue#SHORT_BYTES} need no ticket, so an ordinary get touches no shared counter. A transport
 * counts the {@link #uncountedBytes} of each response that waits for its client.
 */
public final class ResponseReservation implements AutoCloseable {
    /** Counts nothing and refuses nothing. It suits what is bounded otherwise, such as the messages of a stream. */
    public static final ResponseReservation UNCOUNTED = new ResponseReservation(null, null);

    private static final Runnable NOTHING = () -> {};

    private final @Nullable MemoryAccount account;

    /** Null if the response cannot wait. */
    private final @Nullable ResponseLanes lanes;

    private long usedBytes;

    /** The bytes that an urgent reservation has taken from the account. */
    private long urgentBytes;

    private @Nullable Ticket ticket;
    private long ticketBytes;

    /** Whether the used bytes include the buffers of the message. */
    private boolean hasBuffers;

    // The next ticket, if a take has failed and waiting can help.
    private @Nullable Lane lackingLane;
    private long wantedBytes;

    private boolean handedOver;

    private ResponseReservation(@Nullable MemoryAccount account, @Nullable ResponseLanes lanes) {
        this.account = account;
        this.lanes = lanes;
    }

    /**
     * Opens the reservation for one attempt at a response that can be built again.
     *
     * @param granted the ticket that the last attempt has waited for; null for the first attempt
     */
    public static ResponseReservation of(ResponseLanes lanes, @Nullable Ticket granted) {
        ResponseReservation memory = new ResponseReservation(lanes.account, lanes);
        if (granted != null) {
            memory.ticket = granted;
            memory.ticketBytes = granted.claim();
        }
        return memory;
    }

    /** For a response that cannot wait. All of these together may overdraw the account by half of its reserve. */
    public static ResponseReservation urgent(MemoryAccount responses) {
        return new ResponseReservation(responses, null);
    }

    /** Takes more bytes for what the response is built of. Returns false, and takes nothing, if they do not fit. */
    public boolean tryTake(long more) {
        if (account == null) {
            return true;
        }
        long needed = usedBytes + more;
        // The step spares most calls the lock of the queue.
        boolean fits = needed <= account.limit()
                && (lanes == null
                        ? tryTakeUrgently(account, more, needed <= MemoryQueue.SHORT_BYTES)
                        : tryCover(lanes.lists, needed, MemoryQueue.SHORT_BYTES));
        if (fits) {
            usedBytes = needed;
        } else if (lanes != null) {
            long bytesMax = account.capacityAtRest();
            lackingLane = needed <= bytesMax ? lanes.lists : null;
            // The rest is unknown. Doubling keeps the work of all failed attempts below twice that of the last one.
            wantedBytes = Math.min(needed + usedBytes, bytesMax);
        }
        return fits;
    }

    /** Bytes that do not fit must not be counted even briefly: a port that sees them would drop other responses. */
    private boolean tryTakeUrgently(MemoryAccount from, long more, boolean always) {
        if (!always && isOverdrawnBy(from, more)) {
            return false;
        }
        from.take(more);
        if (!always && isOverdrawnBy(from, 0)) {
            // Another thread has taken the same bytes.
            from.release(more);
            return false;
        }
        urgentBytes += more;
        return true;
    }

    private static boolean isOverdrawnBy(MemoryAccount account, long more) {
        long wanted = account.used() + more;
        return wanted > account.reserve() && wanted > account.capacity() + account.reserve() / 2;
    }

    private boolean tryCover(Lane lane, long needed, long stepBytes) {
        if (needed <= Math.max(MemoryQueue.SHORT_BYTES, ticketBytes)) {
            return true;
        }
        if (ticket == null || ticket.lane() != lane) {
            // The response may have waited for its buffers, and have become a list meanwhile.
            releaseTicket();
            ticket = lane.newTicket(0, NOTHING);
        }
        if (!ticket.tryGrow(needed + stepBytes)) {
            return false;
        }
        ticketBytes = needed + stepBytes;
        return true;
    }

    /** Returns bytes that were needed only while the response was built. */
    public void release(long bytes) {
        if (account != null) {
            usedBytes -= bytes;
            if (lanes == null) {
                urgentBytes -= bytes;
                account.release(bytes);
            }
        }
    }

    /** Takes the buffers that the finished message needs while it is sent. Returns false if they do not fit. */
    public boolean tryTakeBuffers(long bytes) {
        if (lanes == null || !lanes.reservesBuffers) {
            return true;
        }
        long needed = usedBytes + countOfBuffers(lanes.account, bytes);
        Lane lane = ticket == null ? lanes.messages : ticket.lane();
        if (!tryCover(lane, needed, 0)) {
            lackingLane = lane;
            wantedBytes = Math.max(needed, ticketBytes);
            return false;
        }
        usedBytes = needed;
        hasBuffers = true;
        return true;
    }

    /** What buffers of this size count. Those of a huge message are never all in use, and must leave room. */
    public static long countOfBuffers(MemoryAccount responses, long bytes) {
        return Math.min(bytes, responses.limit() / 4);
    }

    /**
     * Creates the ticket for the next attempt, after this one has found no memory. The caller requests it once this
     * reservation is closed, and cancels it when the call ends.
     *
     * @return null if memory was not the reason, or if waiting cannot help
     */
    public @Nullable Ticket nextTicket(Runnable wake) {
        if (lackingLane == null) {
            return null;
        }
        return ticket == null
                ? lackingLane.newTicket(wantedBytes, wake)
                : ticket.successor(lackingLane, wantedBytes, wake);
    }

    /**
     * Creates the ticket for the buffers of an urgent response, which waits with what it holds. The caller requests it.
     *
     * @param waitingBytes the memory that the message takes until then
     * @return null if there is no memory to wait in
     */
    public @Nullable Ticket ticketForBuffers(ResponseLanes in, long waitingBytes, long bytes, Runnable wake) {
        if (account == null || !in.reservesBuffers || !tryTakeUrgently(account, waitingBytes, false)) {
            return null;
        }
        ticket = in.messages.newTicket(countOfBuffers(account, bytes), wake);
        hasBuffers = true;
        return ticket;
    }

    /** The part of a message with buffers of this size that no account has. */
    public long uncountedBytes(long bufferBytes) {
        return (hasBuffers ? 0 : bufferBytes) + Math.max(0, usedBytes - ticketBytes - urgentBytes);
    }

    /** Whether others may be waiting for this memory. */
    public boolean hasTicket() {
        return ticket != null;
    }

    /** Returns the granted bytes that are not used. */
    public void trim() {
        if (ticket != null && ticketBytes > usedBytes) {
            ticketBytes = usedBytes;
            ticket.shrink(usedBytes);
        }
    }

    /**
     * Makes the caller the owner: {@link #close} does nothing from now on, and {@link #closeAsOwner} must be called.
     */
    public ResponseReservation handOver() {
        if (account != null) {
            handedOver = true;
        }
        return this;
    }

    /** Returns all bytes, unless the reservation has been handed over. Idempotent. */
    @Override
    public void close() {
        if (!handedOver) {
            closeAsOwner();
        }
    }

    /** Returns all bytes. Idempotent. */
    public void closeAsOwner() {
        if (account != null) {
            if (urgentBytes != 0) {
                account.release(urgentBytes);
            }
            urgentBytes = 0;
            usedBytes = 0;
            releaseTicket();
        }
    }

    private void releaseTicket() {
        ticketBytes = 0;
        if (ticket != null) {
            ticket.release();
        }
    }
}
