package dev.cairn.transport.accept;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The first handler of a connection to an address that is served with and without TLS. The first byte shows which one
 * the client uses. Nothing is read before the gate is open, and a connection that sends nothing within the limit is
 * closed. Confined to the connection's event loop.
 */
public final class TlsDetector extends GatedDecoder {
    /** The first byte of a TLS handshake. No plain-text request begins with it. */
    private static final int HANDSHAKE = 22;

    private final UnaryOperator<ChannelHandler> tls;
    private final ChannelHandler next;

    /**
     * @param tls adds TLS before the given handler
     * @param next handles the bytes, after decryption if there is TLS
     */
    public TlsDetector(ServingGate gate, Duration limit, UnaryOperator<ChannelHandler> tls, ChannelHandler next) {
        super(gate, limit);
        this.tls = tls;
        this.next = next;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        beginWhenOpen(ctx, false);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        // This also holds for bytes that arrived before the gate opened.
        if (in.isReadable()) {
            boolean secure = in.getByte(in.readerIndex()) == HANDSHAKE;
            // The new handler receives the unread bytes.
            ctx.pipeline().replace(this, null, secure ? tls.apply(next) : next);
        }
    }
}
