package dev.cairn.rpc;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;

/**
 * A response of known length. The transport reads it at once or in pieces, also directly into its own memory. So a
 * response that waits for a slow client uses only the memory of its parts, without a copy. Confined to one thread at a
 * time.
 */
abstract class EncodedStream extends InputStream implements KnownLength, Drainable, ReadableByteChannel {
    private int left;
    private boolean closed;

    EncodedStream(int size) {
        this.left = size;
    }

    /** Copies the next bytes into the target until it is full or nothing is left. */
    abstract void fill(ByteBuffer target) throws IOException;

    /** Writes all remaining bytes. */
    abstract void writeRest(OutputStream target) throws IOException;

    @Override
    public final int drainTo(OutputStream target) throws IOException {
        int drained = left;
        writeRest(target);
        left = 0;
        return drained;
    }

    @Override
    public final int read(byte[] target, int offset, int length) throws IOException {
        return read(ByteBuffer.wrap(target, offset, length));
    }

    /**
     * Like {@link #read(byte[], int, int)}, for any kind of memory. Fills the target as long as there are bytes left.
     */
    @Override
    public final int read(ByteBuffer target) throws IOException {
        int wanted = target.remaining();
        fill(target);
        int done = wanted - target.remaining();
        left -= done;
        return done == 0 && wanted > 0 ? -1 : done;
    }

    @Override
    public final int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public final int available() {
        return left;
    }

    @Override
    public final boolean isOpen() {
        return !closed;
    }

    @Override
    public void close() {
        closed = true;
    }
}
