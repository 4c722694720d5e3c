package dev.cairn.transport.accept;

import dev.cairn.transport.http.EarlyDiagnosis;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * The first handler of a connection that a client port accepts before it serves. It lets a connection that announces
 * the {@link EarlyDiagnosis} pass, and stops reading any other until the gate opens. It reads little more than one TLS
 * record. Confined to the connection's event loop.
 */
final class EarlyDiagnosisDetector extends GatedDecoder {
    private static final int HANDSHAKE = 22;
    private static final int RECORD_LENGTH_OFFSET = 3;
    private static final int RECORD_HEAD_BYTES = 5;

    /** An entry of ALPN's list begins with its length. A false match gains nothing, so the hello is not parsed. */
    private static final String ALPN_ENTRY = (char) EarlyDiagnosis.PROTOCOL.length() + EarlyDiagnosis.PROTOCOL;

    private final Supplier<ChannelHandler> diagnosis;
    private final ChannelHandler usual;

    /**
     * @param diagnosis creates the first handler for the doctor, with the same TLS as for any client
     * @param usual the first handler for all others
     */
    EarlyDiagnosisDetector(ServingGate gate, Duration limit, Supplier<ChannelHandler> diagnosis, ChannelHandler usual) {
        super(gate, limit);
        this.diagnosis = diagnosis;
        this.usual = usual;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        beginWhenOpen(ctx, true);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (gate.isOpen()) {
            // The new handler receives the unread bytes.
            ctx.pipeline().replace(this, null, usual);
            return;
        }
        if (in.readableBytes() < RECORD_HEAD_BYTES) {
            return;
        }
        int start = in.readerIndex();
        boolean secure = in.getByte(start) == HANDSHAKE;
        int needed = secure
                ? RECORD_HEAD_BYTES + in.getUnsignedShort(start + RECORD_LENGTH_OFFSET)
                : EarlyDiagnosis.REQUEST_START.length();
        if (in.readableBytes() < needed) {
            return;
        }
        String first = in.toString(start, needed, StandardCharsets.ISO_8859_1);
        if (first.contains(secure ? ALPN_ENTRY : EarlyDiagnosis.REQUEST_START)) {
            ctx.pipeline().replace(this, null, diagnosis.get());
        } else {
            ctx.channel().config().setAutoRead(false);
        }
    }

    /** The superclass would read on, because nothing has been decoded. */
    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        ctx.fireChannelReadComplete();
    }
}
