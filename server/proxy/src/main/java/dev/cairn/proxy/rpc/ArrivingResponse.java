package dev.cairn.proxy.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import dev.cairn.memory.MemoryQueue.Ticket;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.serving.WireMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The memory of the response that a member sends for one call. Thread-safe: the event loop of the member's connection
 * adds bytes, and that of the client ends the call.
 *
 * <p>gRPC neither reveals the length of a message in advance nor pauses within one. So a read that finds no memory is
 * abandoned, waits for a ticket with nothing in memory, and is sent again. Other calls cannot be repeated, so their
 * reservations are urgent.
 */
public final class ArrivingResponse {
    private final Object lock = new Object();
    private final ResponseLanes lanes;

    @GuardedBy("lock")
    private ResponseReservation memory;

    @GuardedBy("lock")
    private long takenBytes;

    @GuardedBy("lock")
    private boolean heardOfMember;

    @GuardedBy("lock")
    private @Nullable Ticket awaited;

    @GuardedBy("lock")
    private boolean ended;

    private volatile boolean read;

    public ArrivingResponse(ResponseLanes lanes) {
        this.lanes = lanes;
        this.memory = ResponseReservation.urgent(lanes.account());
    }

    /** Begins an attempt at a read, with the ticket for which the last one has waited. */
    public void beginRead() {
        read = true;
        synchronized (lock) {
            if (!ended) {
                replace(ResponseReservation.of(lanes, awaited));
                awaited = null;
            }
        }
    }

    boolean isRead() {
        return read;
    }

    @GuardedBy("lock")
    private void replace(ResponseReservation next) {
        memory.close();
        memory = next;
        takenBytes = 0;
    }

    /** Counts this many bytes of the current message from now on. Returns false if they do not fit. */
    public boolean tryResize(long bytes) {
        synchronized (lock) {
            heardOfMember = true;
            if (bytes < takenBytes) {
                memory.release(takenBytes - bytes);
            } else if (ended || !memory.tryTake(bytes - takenBytes)) {
                return false;
            }
            takenBytes = bytes;
            return true;
        }
    }

    /**
     * Drops what has arrived, and waits for the memory that the read has lacked. Returns false if it has lacked none,
     * or if waiting cannot help.
     *
     * @param repeat runs on any thread, perhaps under a lock, so it must only pass a task to an executor
     */
    public boolean awaitMemory(Runnable repeat) {
        Ticket ticket;
        synchronized (lock) {
            ticket = memory.nextTicket(repeat);
            awaited = ticket;
            replace(ResponseReservation.UNCOUNTED);
        }
        if (ticket != null) {
            ticket.requestAndWake();
        }
        return ticket != null;
    }

    /**
     * Returns the unused part of the ticket if nothing has arrived since the last call, so that a silent member keeps
     * no other read waiting. Returns whether the read still has a ticket for bytes that are to come.
     */
    boolean trimIfSilent() {
        synchronized (lock) {
            if (!heardOfMember) {
                memory.trim();
                return false;
            }
            heardOfMember = false;
            return memory.hasTicket();
        }
    }

    /** Passes the memory on to the message for the client. */
    public WireMessage toMessage(ByteString response) {
        synchronized (lock) {
            int size = response.size();
            memory.release(Math.max(0, takenBytes - size));
            memory.trim();
            long heldBytes = Math.max(0, size - takenBytes);
            WireMessage message =
                    WireMessage.ofParts(Empty.getDefaultInstance(), List.of(response), size, heldBytes, memory);
            replace(ResponseReservation.UNCOUNTED);
            return message;
        }
    }

    /** The call has ended. Idempotent. */
    public void end() {
        synchronized (lock) {
            ended = true;
            replace(ResponseReservation.UNCOUNTED);
            if (awaited != null) {
                awaited.cancel();
            }
        }
    }
}
