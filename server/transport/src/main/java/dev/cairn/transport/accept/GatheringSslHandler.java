package dev.cairn.transport.accept;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A TLS handler that lets the engine gather each record from the written buffers. Netty's handler first copies them
 * into one buffer, and allocates another one and a promise for each record. Confined to the connection's event loop.
 *
 * <p>Only writes with the void promise are encrypted here, and only while the engine has nothing else to do. The
 * superclass gets all other writes, and handles handshakes, key updates and closing. To keep the order, it also gets
 * all later writes until it has sent what it has.
 *
 * <p>A record is encrypted as soon as it is full. So less than one record waits here, and only until the next flush.
 */
class GatheringSslHandler extends SslHandler {
    /** The limit of TLS for the plain text of a record. The engine may take a little less. */
    private static final int RECORD_BYTES = 16 << 10;

    /** What TLS allows for the header, the padding and the authentication tag of a record. */
    private static final int OVERHEAD_BYTES = 5 + 2048;

    /** The engine encrypts in its target. That is on the heap, because the ciphers copy a direct buffer twice. */
    private static final ThreadLocal<ByteBuffer> RECORD =
            ThreadLocal.withInitial(() -> ByteBuffer.allocate(RECORD_BYTES + OVERHEAD_BYTES));

    private final Queue<ByteBuf> pending = new ArrayDeque<>(2);
    private long pendingBytes;
    private @Nullable ChannelFuture lastDelegated;

    /** @param tasks runs the delegated tasks of the engine */
    GatheringSslHandler(SSLEngine engine, Executor tasks) {
        super(engine, false, tasks);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) throws Exception {
        if (promise.isVoid() && message instanceof ByteBuf data && data.isReadable() && data.nioBufferCount() == 1) {
            pending.add(data);
            pendingBytes += data.readableBytes();
            encryptWhileAtLeast(ctx, RECORD_BYTES);
        } else {
            delegatePending(ctx);
            delegate(ctx, message, promise);
        }
    }

    @Override
    public void flush(ChannelHandlerContext ctx) throws Exception {
        encryptWhileAtLeast(ctx, 1);
        if (isSuperclassIdle()) {
            ctx.flush();
        } else {
            super.flush(ctx);
        }
    }

    private boolean isSuperclassIdle() {
        return handshakeFuture().isSuccess()
                && (lastDelegated == null || lastDelegated.isSuccess())
                && engine().getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING
                && !engine().isOutboundDone();
    }

    private void encryptWhileAtLeast(ChannelHandlerContext ctx, int bytes) throws Exception {
        while (pendingBytes >= bytes) {
            if (!isSuperclassIdle() || !writeRecord(ctx)) {
                delegatePending(ctx);
            }
        }
    }

    /** Returns false if the engine has produced no record. */
    private boolean writeRecord(ChannelHandlerContext ctx) throws SSLException {
        try {
            ByteBuffer record = RECORD.get().clear();
            SSLEngineResult result = engine().wrap(pendingBuffers(), record);
            int length = result.bytesProduced();
            // This comes first, because the write may report a full socket to a handler that then writes or closes.
            discard(result.bytesConsumed());
            if (length > 0) {
                ctx.write(ctx.alloc().ioBuffer(length).writeBytes(record.array(), 0, length), ctx.voidPromise());
            }
            return length > 0;
        } catch (Throwable failure) {
            // The client could not decrypt anything after a lost record.
            discard(pendingBytes);
            ctx.close();
            throw failure;
        }
    }

    private ByteBuffer[] pendingBuffers() {
        ByteBuffer[] buffers = new ByteBuffer[pending.size()];
        int next = 0;
        for (ByteBuf data : pending) {
            buffers[next++] = data.nioBuffer();
        }
        return buffers;
    }

    /** Removes so many of the first pending bytes. */
    private void discard(long bytes) {
        pendingBytes -= bytes;
        long left = bytes;
        while (left > 0) {
            ByteBuf first = pending.element();
            int some = (int) Math.min(left, first.readableBytes());
            left -= some;
            if (!first.skipBytes(some).isReadable()) {
                pending.remove().release();
            }
        }
    }

    private void delegatePending(ChannelHandlerContext ctx) throws Exception {
        for (ByteBuf data = pending.poll(); data != null; data = pending.poll()) {
            pendingBytes -= data.readableBytes();
            delegate(ctx, data, ctx.voidPromise());
        }
    }

    private void delegate(ChannelHandlerContext ctx, Object message, ChannelPromise promise) throws Exception {
        ChannelPromise written = promise.unvoid();
        lastDelegated = written;
        super.write(ctx, message, written);
    }

    @Override
    public void handlerRemoved0(ChannelHandlerContext ctx) throws Exception {
        discard(pendingBytes);
        super.handlerRemoved0(ctx);
    }
}
