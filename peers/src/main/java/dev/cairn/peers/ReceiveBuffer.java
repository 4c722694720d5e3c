package dev.cairn.peers;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.CompositeByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Received bytes that are not decoded yet. The buffers are kept as received, so that a message in many pieces is not
 * copied into one buffer. Confined to the connection's event loop. Bounded by the decoder, which refuses too large a
 * length as soon as it has read it.
 */
final class ReceiveBuffer {
    private final ByteBufAllocator allocator;
    private @Nullable ByteBuf pending;

    ReceiveBuffer(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    /** Adds a buffer and takes over the reference. */
    void add(ByteBuf more) {
        ByteBuf before = pending;
        if (!more.isReadable()) {
            more.release();
        } else if (before == null) {
            pending = more;
        } else if (before instanceof CompositeByteBuf composite) {
            composite.addFlattenedComponents(true, more);
        } else {
            CompositeByteBuf composite = allocator.compositeBuffer(Integer.MAX_VALUE);
            composite.addFlattenedComponents(true, before);
            composite.addFlattenedComponents(true, more);
            pending = composite;
        }
    }

    /** The bytes to decode; null if there are none. */
    @Nullable
    ByteBuf bytes() {
        return pending;
    }

    int size() {
        ByteBuf there = pending;
        return there == null ? 0 : there.readableBytes();
    }

    /** Releases the bytes that were decoded. */
    void discardRead() {
        ByteBuf there = pending;
        if (there == null) {
            return;
        }
        if (!there.isReadable()) {
            release();
        } else if (there instanceof CompositeByteBuf composite) {
            composite.discardReadComponents();
        }
    }

    void release() {
        ByteBuf there = pending;
        pending = null;
        if (there != null) {
            there.release();
        }
    }
}
