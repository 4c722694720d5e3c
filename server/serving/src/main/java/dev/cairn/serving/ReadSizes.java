package dev.cairn.serving;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.util.UncheckedBooleanSupplier;
import java.util.concurrent.TimeUnit;

/**
 * Bounds the turns of a protocol whose decoder cannot stop in the middle of a read. A turn ends with the read that uses
 * up its time, and reads are shorter where bytes are costly, such as those of thousands of tiny chunks.
 * Confined to the connection's event loop.
 */
final class ReadSizes extends AdaptiveRecvByteBufAllocator {
    private static final long READ_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
    private static final int BYTES_MIN = 512;
    private static final int BYTES_MAX = 64 << 10;

    /** Netty's default for sockets. */
    private static final int READS_PER_POLL = 16;

    private int bytesMax = 8 * BYTES_MIN;
    private long turnNanos;

    ReadSizes() {
        maxMessagesPerRead(READS_PER_POLL);
    }

    /** Handling a read of this length has taken this long. */
    void measured(int bytes, long nanos) {
        turnNanos += nanos;
        long fitting = nanos > READ_NANOS ? bytes * READ_NANOS / nanos : 2L * Math.max(bytes, bytesMax / 2);
        bytesMax = Math.clamp(fitting, BYTES_MIN, BYTES_MAX);
    }

    boolean isTurnOver() {
        return turnNanos >= READ_NANOS;
    }

    void beginTurn() {
        turnNanos = 0;
    }

    /** No more reads will be measured. */
    void lift() {
        bytesMax = BYTES_MAX;
    }

    @Override
    @SuppressWarnings("deprecation") // Netty has no other type for the result.
    public Handle newHandle() {
        return new Limited((ExtendedHandle) super.newHandle());
    }

    private final class Limited extends DelegatingHandle implements ExtendedHandle {
        private final ExtendedHandle adaptive;

        Limited(ExtendedHandle adaptive) {
            super(adaptive);
            this.adaptive = adaptive;
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            return allocator.ioBuffer(Math.min(guess(), bytesMax));
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
            return !isTurnOver() && adaptive.continueReading(maybeMoreData);
        }

        @Override
        public boolean continueReading() {
            return !isTurnOver() && adaptive.continueReading();
        }
    }
}
