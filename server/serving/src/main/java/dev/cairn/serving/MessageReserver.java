package dev.cairn.serving;

import com.google.protobuf.MessageLite;
import dev.cairn.memory.MemoryQueue.Ticket;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Reserves the memory for the generated messages of one call, one at a time. A sender whose message does not fit drops
 * it, unless it is shared or counted elsewhere, and offers it again when it is woken. Confined to the call's event
 * loop.
 */
public final class MessageReserver {
    /** A message that is sent in pieces is held as objects and as their encoding. */
    private static final int COPIES = 2;

    private final @Nullable ResponseLanes lanes;
    private final Executor eventLoop;
    private @Nullable Ticket ticket;
    private boolean waiting;

    /** @param lanes null if no port counts the call, which then never waits */
    public MessageReserver(@Nullable ResponseLanes lanes, Executor eventLoop) {
        this.lanes = lanes;
        this.eventLoop = eventLoop;
    }

    /**
     * Returns the message with its memory, or null if it has to wait.
     *
     * @param repeat runs when there is memory. It must lead to another offer, or to {@link #cancel}
     */
    public @Nullable WireMessage offer(MessageLite message, Runnable repeat) {
        if (lanes == null) {
            return WireMessage.of(message, ResponseReservation.UNCOUNTED);
        }
        if (waiting) {
            return null;
        }
        ResponseReservation memory = ResponseReservation.of(lanes, ticket);
        ticket = null;
        try (memory) {
            if (memory.tryTakeBuffers((long) COPIES * message.getSerializedSize())) {
                memory.trim();
                return WireMessage.of(message, memory);
            }
        }
        await(memory, repeat);
        return null;
    }

    private void await(ResponseReservation failed, Runnable repeat) {
        Runnable wake = () -> {
            try {
                eventLoop.execute(() -> {
                    if (waiting) {
                        waiting = false;
                        repeat.run();
                    }
                });
            } catch (RejectedExecutionException e) {
                // The event loop has ended, and every call with it.
            }
        };
        Ticket next = Objects.requireNonNull(failed.nextTicket(wake));
        ticket = next;
        waiting = true;
        next.requestAndWake();
    }

    /** Ends the wait, and returns the memory that no message has used. It must be called when the call ends. */
    public void cancel() {
        waiting = false;
        if (ticket != null) {
            ticket.cancel();
            ticket = null;
        }
    }
}
