package dev.cairn.serving;

import dev.cairn.memory.MemoryAccount;
import java.io.InputStream;

/**
 * What a transport counts for a message that waits for its client: all that its reservation does not cover. Immutable.
 *
 * <p>An event may wait for thousands of watchers. So the parts that a message declares as shared count for their first
 * holder, and for the others only once their clients have stopped reading.
 *
 * @param ownBytes count for the connection at once
 * @param sharedBytes are held by other messages too
 * @param end must run once, when the message is sent or dropped
 */
public record ResponseCharge(long ownBytes, long sharedBytes, Runnable end) {
    private static final Runnable NOTHING = () -> {};

    public static ResponseCharge begin(InputStream message, int length, ConnectionMemory memory) {
        MemoryAccount ofAll = memory.port().responses.account;
        if (!(message instanceof WireMessage wire)) {
            return new ResponseCharge(Math.min(length, ofAll.limit() / 2), 0, NOTHING);
        }
        long held = memory.countOfResponse(wire.uncountedBytes());
        WireMessage.Sharing parts = wire.sharing();
        if (parts == null) {
            return new ResponseCharge(held, 0, NOTHING);
        }
        long first = parts.retain();
        long rest = Math.max(0, memory.countOfResponse(length) - held - first);
        // Parts that outlast their first holder belong to no connection, so the account itself counts them.
        return new ResponseCharge(held + first, rest, () -> ofAll.take(first - parts.release()));
    }
}
