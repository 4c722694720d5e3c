package dev.cairn.memory;

import dev.cairn.memory.MemoryQueue.Kind;
import dev.cairn.memory.MemoryQueue.Lane;

/** The places of one connection in the queue for the memory of responses. Thread-safe. */
public final class ResponseLanes {
    final MemoryAccount account;
    final Lane messages;
    final Lane lists;

    /** Whether the buffers of responses are reserved, because a transport may keep them for long. */
    final boolean reservesBuffers;

    private ResponseLanes(MemoryAccount account, boolean reservesBuffers) {
        this.account = account;
        this.messages = account.queue().newLane(Kind.MESSAGE);
        this.lists = account.queue().newLane(Kind.LIST);
        this.reservesBuffers = reservesBuffers;
    }

    public static ResponseLanes ofConnection(MemoryAccount responses) {
        return new ResponseLanes(responses, true);
    }

    /** For all callers that no port counts, such as those in the same process. They read into their own memory. */
    public static ResponseLanes ofOtherCallers(MemoryAccount responses) {
        return new ResponseLanes(responses, false);
    }

    public MemoryAccount account() {
        return account;
    }

    public long grantedBytes() {
        return messages.grantedBytes() + lists.grantedBytes();
    }

    public boolean hasWaiting() {
        return messages.hasWaiting() || lists.hasWaiting();
    }

    /** Whether a response waits only because of other connections. */
    public boolean isKeptWaiting() {
        return isKeptWaiting(messages) || isKeptWaiting(lists);
    }

    private static boolean isKeptWaiting(Lane lane) {
        return lane.grantedBytes() == 0 && lane.hasWaiting();
    }
}
