package dev.cairn.transport.accept;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects the protocol of a connection from its first bytes, without consuming them, and replaces itself with the
 * handlers of that protocol: the HTTP/2 preface selects gRPC, an HTTP/1 request line the HTTP handlers. Anything else,
 * or nothing within the time limit, closes the connection, as in etcd. Confined to the connection's event loop.
 *
 * <p>One kind of request, recognised by its first bytes, can be answered while the gate is closed. All other bytes stay
 * unread until the gate opens.
 *
 * <p>States: waiting for the gate, waiting for enough bytes, decided. The time limit starts when the gate opens.
 * Buffered data is bounded by the maximum length of a request line.
 */
public final class FirstBytesHandler extends GatedDecoder {
    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] HTTP1 = " HTTP/1.".getBytes(StandardCharsets.US_ASCII);
    private static final int LINE_BYTES_MAX = 4096;

    /** Over TLS, etcd has no limit of its own for the request line. */
    private static final int ENCRYPTED_LINE_BYTES_MAX = 64 << 10;

    private final @Nullable Protocol http2;
    private final @Nullable Protocol http1;
    private @Nullable EarlyRequest early;
    private boolean decided;

    /** Adds the handlers of a protocol after the given context. They receive the bytes when that handler is removed. */
    @FunctionalInterface
    public interface Protocol {
        void install(ChannelHandlerContext after);
    }

    /**
     * A request that is answered before the gate opens.
     *
     * @param beginning the first bytes of the connection
     */
    public record EarlyRequest(byte[] beginning, Protocol protocol) {}

    /** A protocol that is null is not served. */
    public FirstBytesHandler(ServingGate gate, Duration limit, @Nullable Protocol http2, @Nullable Protocol http1) {
        this(gate, limit, http2, http1, null);
    }

    /** @param early null for none */
    public FirstBytesHandler(
            ServingGate gate,
            Duration limit,
            @Nullable Protocol http2,
            @Nullable Protocol http1,
            @Nullable EarlyRequest early) {
        super(gate, limit);
        this.early = early;
        this.http2 = http2;
        this.http1 = http1;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        beginWhenOpen(ctx, early != null);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (decided) {
            return;
        }
        if (!gate.isOpen()) {
            decideEarly(ctx, in);
            return;
        }
        int available = in.readableBytes();
        if (available == 0) {
            return;
        }
        int same = samePrefix(in, available, PREFACE);
        if (same == PREFACE.length) {
            decide(ctx, in, http2);
        } else if (same < available) {
            decideByLine(ctx, in);
        }
        // Otherwise the bytes received so far are a part of the preface.
    }

    private void decideEarly(ChannelHandlerContext ctx, ByteBuf in) {
        EarlyRequest request = early;
        if (request == null) {
            return;
        }
        int available = in.readableBytes();
        int same = samePrefix(in, available, request.beginning());
        if (same == request.beginning().length) {
            decide(ctx, in, request.protocol());
        } else if (same < available) {
            early = null;
            ctx.channel().config().setAutoRead(false);
        }
    }

    private static int samePrefix(ByteBuf in, int available, byte[] wanted) {
        int length = Math.min(available, wanted.length);
        int at = in.readerIndex();
        for (int i = 0; i < length; i++) {
            if (in.getByte(at + i) != wanted[i]) {
                return i;
            }
        }
        return length;
    }

    private void decideByLine(ChannelHandlerContext ctx, ByteBuf in) {
        int start = in.readerIndex();
        if (in.getByte(start) < ' ') {
            // No request begins with a control character, as TLS records do, or with a byte beyond ASCII, which is
            // negative here.
            decide(ctx, in, null);
            return;
        }
        int most = ctx.pipeline().get(SslHandler.class) == null ? LINE_BYTES_MAX : ENCRYPTED_LINE_BYTES_MAX;
        int length = Math.min(in.readableBytes(), most);
        int end = in.indexOf(start, start + length, (byte) '\n');
        if (end >= 0) {
            decide(ctx, in, endsWithHttp1(in, start, end) ? http1 : null);
        } else if (length == most) {
            // The request line is too long.
            decide(ctx, in, null);
        }
    }

    private static boolean endsWithHttp1(ByteBuf in, int start, int end) {
        int last = end > start && in.getByte(end - 1) == '\r' ? end - 1 : end;
        int version = last - 1 - HTTP1.length;
        if (version <= start || in.getByte(last - 1) < '0' || in.getByte(last - 1) > '1') {
            return false;
        }
        for (int i = 0; i < HTTP1.length; i++) {
            if (in.getByte(version + i) != HTTP1[i]) {
                return false;
            }
        }
        return true;
    }

    private void decide(ChannelHandlerContext ctx, ByteBuf in, @Nullable Protocol protocol) {
        decided = true;
        if (protocol == null) {
            in.skipBytes(in.readableBytes());
            ctx.close();
            return;
        }
        EarlyInputEnd.release(ctx, protocol != http2);
        protocol.install(ctx);
        // Passes the unread bytes to the following handlers.
        ctx.pipeline().remove(this);
    }
}
