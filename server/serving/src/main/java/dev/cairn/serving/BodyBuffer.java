package dev.cairn.serving;

import dev.cairn.memory.MemoryQueue;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Collects the body of an HTTP request of any version, and counts it until it is released. The array grows with the
 * bytes received. A long body needs a {@link RequestReservation} of its whole length, or of the maximum if it has
 * announced none. The caller stops the client while that waits. Confined to the connection's event loop.
 */
public final class BodyBuffer {
    private static final byte[] NO_BYTES = {};

    private final ConnectionMemory memory;
    private final long lengthMax;
    private final boolean announced;
    private final Runnable whenGranted;

    /** What has arrived without a granted reservation. */
    private final Holding unreserved;

    private @Nullable RequestReservation reservation;
    private byte[] bytes = NO_BYTES;
    private int length;

    /**
     * @param contentLength negative if the client has not sent it
     * @param whenGranted runs when {@link #isWaiting} has ended
     */
    public BodyBuffer(ConnectionMemory memory, long contentLength, int bytesMax, Runnable whenGranted) {
        this.memory = memory;
        this.announced = contentLength >= 0;
        this.lengthMax = announced ? Math.min(contentLength, bytesMax) : bytesMax;
        this.whenGranted = whenGranted;
        this.unreserved = memory.buffered();
    }

    public int length() {
        return length;
    }

    public boolean isWaiting() {
        return reservation != null && reservation.isWaiting();
    }

    /** The bytes that have room and have not arrived. */
    public long expectedBytes() {
        return isReserved() ? lengthMax - length : 0;
    }

    private boolean isReserved() {
        return reservation != null && !reservation.isWaiting();
    }

    /** Returns false if the request must be refused, because there is no room for what the client has sent already. */
    public boolean add(ByteBuf part) {
        int needed = length + part.readableBytes();
        if (reservation == null && needsReservation(needed)) {
            reservation = memory.toReceive();
            if (reservation.request(PortMemory.countOfBody(lengthMax), this::onGranted)) {
                unreserved.release();
            }
        }
        if (needed > bytes.length) {
            int capacity = (int) Math.max(needed, Math.min(2L * bytes.length, lengthMax));
            if (!isReserved() && !unreserved.tryResize(capacity)) {
                return false;
            }
            bytes = Arrays.copyOf(bytes, capacity);
        }
        part.readBytes(bytes, length, part.readableBytes());
        length = needed;
        return true;
    }

    private boolean needsReservation(int needed) {
        long known = announced ? lengthMax : needed;
        return known > MemoryQueue.SHORT_BYTES || (known > PortMemory.STREAM_BYTES && memory.isFullOfRequests());
    }

    private void onGranted() {
        unreserved.release();
        whenGranted.run();
    }

    /** Returns the body, which stays counted. One that is complete while it waits has no reason to wait any longer. */
    public byte[] take() {
        if (reservation != null && reservation.isWaiting()) {
            reservation.release();
        } else if (reservation != null) {
            reservation.arrived(PortMemory.countOfBody(length));
        }
        byte[] whole = length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
        bytes = NO_BYTES;
        return whole;
    }

    public void release() {
        bytes = NO_BYTES;
        unreserved.release();
        if (reservation != null) {
            reservation.release();
        }
    }
}
