package dev.cairn.transport.gateway;

import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Limits the data that a client has sent and its call has not read: beyond the limit, the connection is not read.
 * Confined to the connection's event loop.
 */
final class RequestStream {
    /** Reading pauses when more bytes than this are waiting. The last read may exceed the limit. */
    private static final int HELD_BYTES_MAX = 64 << 10;

    private final JsonRequests<?> requests;
    private final int valueBytesMax;
    private final Consumer<Boolean> reading;
    private final IntConsumer tooLong;
    private boolean paused;

    /**
     * @param valueBytesMax maximum length of one JSON value
     * @param reading receives false to pause reading and true to resume it
     * @param tooLong receives the length of a value that exceeds the maximum
     */
    RequestStream(JsonRequests<?> requests, int valueBytesMax, Consumer<Boolean> reading, IntConsumer tooLong) {
        this.requests = requests;
        this.valueBytesMax = valueBytesMax;
        this.reading = reading;
        this.tooLong = tooLong;
    }

    /** Must be called after data has arrived or was read by the call. */
    void drain() {
        int held = requests.held();
        if (held > valueBytesMax) {
            tooLong.accept(held);
            return;
        }
        requests.count();
        // Do not pause while the call waits for a value that is incomplete.
        boolean pause = held > HELD_BYTES_MAX && !requests.awaitsData();
        if (pause != paused) {
            paused = pause;
            reading.accept(!pause);
        }
    }
}
