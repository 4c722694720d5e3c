package dev.cairn.mvcc.snapshot;

import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.function.BooleanSupplier;

/**
 * Hands the output of a generator, which writes pieces of any length, to a reader in the lengths that it asks for.
 * Confined to one thread at a time. Holds one piece.
 */
public final class PendingBytes implements WritableByteChannel {
    private final BooleanSupplier generator;
    private ByteBuffer bytes = ByteBuffer.allocate(0);
    private int taken;
    private boolean more = true;

    /** @param generator writes the next piece to this channel, and returns false if that was the last one */
    public PendingBytes(BooleanSupplier generator) {
        this.generator = generator;
    }

    /** Fills the buffer with the next bytes. It is not filled completely only at the end of the output. */
    public void fill(ByteBuffer to) {
        while (to.hasRemaining() && (taken < bytes.position() || more)) {
            if (taken == bytes.position()) {
                bytes.clear();
                taken = 0;
                more = generator.getAsBoolean();
            }
            int count = Math.min(bytes.position() - taken, to.remaining());
            to.put(bytes.array(), taken, count);
            taken += count;
        }
    }

    @Override
    public int write(ByteBuffer from) {
        int count = from.remaining();
        bytes = withRoom(bytes, count).put(from);
        return count;
    }

    /** The buffer, which is being filled, or a copy of it with room for this many further bytes. */
    static ByteBuffer withRoom(ByteBuffer buffer, int bytes) {
        return buffer.remaining() >= bytes
                ? buffer
                : ByteBuffer.allocate(Math.addExact(buffer.position(), Math.max(bytes, buffer.position() / 2)))
                        .put(buffer.flip());
    }

    @Override
    public boolean isOpen() {
        return true;
    }

    @Override
    public void close() {}
}
