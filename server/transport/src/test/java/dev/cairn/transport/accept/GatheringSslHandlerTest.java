package dev.cairn.transport.accept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.testing.Seed;
import dev.cairn.testing.tls.Authority;
import io.grpc.netty.shaded.io.netty.buffer.AbstractByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server with the handler writes to a client with Netty's own handler, in one thread. */
class GatheringSslHandlerTest {
    /** A full DATA frame with its header, which is a little longer than a record. */
    private static final int FRAME_BYTES = 16_393;

    private final EmbeddedChannel server = new EmbeddedChannel();
    private final EmbeddedChannel client = new EmbeddedChannel();
    private final CountingAllocator allocator = new CountingAllocator();
    private final ByteArrayOutputStream sent = new ByteArrayOutputStream();
    private final List<ByteBuf> written = new ArrayList<>();
    private final Random content = new Random(1);

    @AfterEach
    void checkThatAllBuffersAreReleased() {
        server.finishAndReleaseAll();
        client.finishAndReleaseAll();
        assertThat(written).allMatch(buffer -> buffer.refCnt() == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void shouldFillRecordsAndAllocateOneBufferForEach(String protocol) throws Exception {
        connect(protocol);
        server.writeAndFlush(next(10));
        exchange();
        server.config().setAllocator(allocator);

        write(30);
        for (int i = 0; i < 8; i++) {
            write(FRAME_BYTES);
        }
        server.flush();

        assertThat(server.outboundMessages()).hasSize(9);
        assertThat(allocator.buffers).isEqualTo(9);
        assertAllReceived();
    }

    @Test
    void shouldKeepTheOrderOfAllKindsOfWritesAcrossKeyUpdates() throws Exception {
        long seed = Seed.choose();
        Random random = new Random(seed);
        connect("TLSv1.3");
        List<ChannelFuture> promised = new ArrayList<>();
        for (int step = 0; step < 300; step++) {
            int bytes = random.nextInt(random.nextInt(3) == 0 ? 40_000 : 4);
            switch (random.nextInt(12)) {
                case 0 -> promised.add(server.write(next(bytes)));
                case 1 -> server.write(Unpooled.wrappedBuffer(next(bytes), next(5)), server.voidPromise());
                case 2 -> tls(server).engine().beginHandshake();
                case 3 -> tls(client).engine().beginHandshake();
                case 4, 5 -> exchange();
                default -> write(bytes);
            }
        }

        assertThat(received()).as("seed %d", seed).isEqualTo(sent.toByteArray());
        assertThat(promised).as("seed %d", seed).allMatch(ChannelFuture::isSuccess);
    }

    @Test
    void shouldSendWhatWasWrittenBeforeTheHandshake() throws Exception {
        install("TLSv1.3");
        write(FRAME_BYTES);
        write(10);

        assertAllReceived();
    }

    @Test
    void shouldReportAFullSocketToAHandlerThatThenWrites() throws Exception {
        connect("TLSv1.3");
        server.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelWritabilityChanged(ChannelHandlerContext ctx) {
                ctx.pipeline().remove(this);
                write(FRAME_BYTES);
                server.flush();
            }
        });
        write(6 * FRAME_BYTES);

        assertThat(written).hasSize(2);
        assertAllReceived();
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void shouldSendTheClosingAlertAfterTheData(String protocol) throws Exception {
        connect(protocol);
        write(FRAME_BYTES);
        server.flush();
        ChannelFuture closed = tls(server).closeOutbound();
        SSLEngine receiver = tls(client).engine();

        assertThat(closed.isSuccess()).isTrue();
        assertAllReceived();
        assertThat(receiver.isInboundDone()).isTrue();
    }

    @Test
    void shouldReleaseWhatWasNotFlushedWhenTheSocketCloses() throws Exception {
        connect("TLSv1.3");
        write(10);
        server.unsafe().close(server.newPromise());
        server.runPendingTasks();

        assertThat(written.get(0).refCnt()).isZero();
    }

    @Test
    void shouldCloseTheConnectionWhenARecordIsLost() throws Exception {
        connect("TLSv1.3");
        allocator.exhausted = true;
        server.config().setAllocator(allocator);
        write(FRAME_BYTES);

        assertThatThrownBy(server::checkException).hasMessage("no memory");
        assertThat(server.isOpen()).isFalse();
    }

    private void connect(String protocol) throws Exception {
        install(protocol);
        exchange();
        assertThat(tls(server).handshakeFuture().isSuccess()).isTrue();
    }

    private void install(String protocol) throws Exception {
        Authority authority = new Authority();
        SSLContext context = authority.context(authority.issue("server"));
        SSLEngine accepting = context.createSSLEngine();
        accepting.setUseClientMode(false);
        SSLEngine dialling = context.createSSLEngine();
        dialling.setUseClientMode(true);
        dialling.setEnabledProtocols(new String[] {protocol});
        server.freezeTime();
        client.freezeTime();
        server.pipeline().addLast(new GatheringSslHandler(accepting, Runnable::run));
        client.pipeline().addLast(new SslHandler(dialling));
    }

    private static SslHandler tls(EmbeddedChannel channel) {
        return channel.pipeline().get(SslHandler.class);
    }

    private ByteBuf next(int length) {
        byte[] bytes = new byte[length];
        content.nextBytes(bytes);
        sent.writeBytes(bytes);
        ByteBuf buffer = Unpooled.buffer(length + 1).writeBytes(bytes);
        written.add(buffer);
        return buffer;
    }

    private void write(int length) {
        server.write(next(length), server.voidPromise());
    }

    private void exchange() {
        server.flush();
        client.flush();
        do {
            transfer(client, server);
            transfer(server, client);
        } while (!client.outboundMessages().isEmpty());
    }

    private static void transfer(EmbeddedChannel from, EmbeddedChannel to) {
        for (ByteBuf records = from.readOutbound(); records != null; records = from.readOutbound()) {
            to.writeInbound(records);
        }
    }

    private byte[] received() {
        exchange();
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (ByteBuf data = client.readInbound(); data != null; data = client.readInbound()) {
            all.writeBytes(ByteBufUtil.getBytes(data));
            data.release();
        }
        return all.toByteArray();
    }

    private void assertAllReceived() {
        assertThat(received()).isEqualTo(sent.toByteArray());
    }

    private static final class CountingAllocator extends AbstractByteBufAllocator {
        private int buffers;
        private boolean exhausted;

        @Override
        protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
            if (exhausted) {
                throw new IllegalStateException("no memory");
            }
            buffers++;
            return Unpooled.buffer(initialCapacity, maxCapacity);
        }

        @Override
        protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
            return newHeapBuffer(initialCapacity, maxCapacity);
        }

        @Override
        public boolean isDirectBufferPooled() {
            return false;
        }
    }
}
