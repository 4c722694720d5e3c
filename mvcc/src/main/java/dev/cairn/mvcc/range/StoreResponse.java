package dev.cairn.mvcc.range;

import com.google.protobuf.MessageLite;
import dev.cairn.memory.ResponseReservation;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A response, and those of its key-values that are still in the store. Whoever receives it sends or closes them.
 *
 * @param message the response without those key-values
 * @param deferred the lists of key-values, by the identity of the messages in the response that they belong to. Each is
 *     written after the other fields of its message. Only puts, deletions and transactions have any
 * @param memory counts the lists
 * @param postponed the ranges of a transaction that are still empty in the message; null if there are none. Such a
 *     response must not be sent: they deliver the complete one
 */
public record StoreResponse(
        MessageLite message,
        Map<MessageLite, DeferredRange> deferred,
        ResponseReservation memory,
        @Nullable PostponedRanges postponed)
        implements AutoCloseable {
    /** A response that is in memory as a whole. */
    public static StoreResponse of(MessageLite message) {
        return new StoreResponse(message, Map.of(), ResponseReservation.UNCOUNTED, null);
    }

    /** The length of the encoded response. It omits the growth of the lengths that precede embedded messages. */
    public long estimatedSize() {
        return message.getSerializedSize()
                + deferred.values().stream()
                        .mapToLong(DeferredRange::encodedBytes)
                        .sum();
    }

    @Override
    public void close() {
        if (postponed != null) {
            postponed.cancel();
            return;
        }
        deferred.values().forEach(DeferredRange::close);
        memory.closeAsOwner();
    }
}
