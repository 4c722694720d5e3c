package dev.cairn.transport.listen;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http1.Http1Pipeline;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: the idle limit ends connections that are not used, but no stream or snapshot between members. Method: a channel
 * in memory with a virtual clock.
 */
class Http1IdleLimitTest {
    private static final String LONG_POST = "POST /long HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n";
    private static final String CHUNK = "1\r\na\r\n";

    private static final HttpHandler NO_PAGES = request -> {
        throw new AssertionError("unexpected request");
    };

    private final EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    @Test
    void shouldKeepAStreamToAPeer() {
        install(new TakesAllRequests());
        channel.writeInbound(bytes("GET /long HTTP/1.1\r\nHost: a\r\n\r\n"));
        channel.writeOutbound(new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK));

        passMinutes(60, () -> channel.writeOutbound(new DefaultHttpContent(bytes("a"))));
        assertThat(channel.isOpen()).isTrue();
    }

    @Test
    void shouldKeepASnapshotFromAPeerUntilItFallsSilent() {
        install(new TakesAllRequests());
        channel.writeInbound(bytes(LONG_POST));

        passMinutes(60, () -> channel.writeInbound(bytes(CHUNK)));
        assertThat(channel.isOpen()).isTrue();
        passMinutes(20, () -> {});
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void shouldCloseAClientThatTakesTooLongForARequest() {
        install(null);
        channel.writeInbound(bytes(LONG_POST));

        passMinutes(9, () -> channel.writeInbound(bytes(CHUNK)));
        assertThat(channel.isOpen()).isTrue();
        passMinutes(1, () -> channel.writeInbound(bytes(CHUNK)));
        assertThat(channel.isOpen()).isFalse();
    }

    private void install(@Nullable ChannelHandler inParts) {
        channel.freezeTime();
        Http1Pipeline.install(channel.pipeline().firstContext(), NO_PAGES, 1 << 20, inParts, null);
    }

    private void passMinutes(int minutes, Runnable eachMinute) {
        for (int i = 0; i < minutes && channel.isOpen(); i++) {
            eachMinute.run();
            channel.advanceTimeBy(1, TimeUnit.MINUTES);
            channel.runPendingTasks();
        }
    }

    private static ByteBuf bytes(String text) {
        return Unpooled.copiedBuffer(text, StandardCharsets.UTF_8);
    }

    private static final class TakesAllRequests extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ReferenceCountUtil.release(message);
        }
    }
}
