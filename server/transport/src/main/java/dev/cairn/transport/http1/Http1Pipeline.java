package dev.cairn.transport.http1;

import dev.cairn.serving.FullSocket;
import dev.cairn.serving.PortMemory;
import dev.cairn.serving.SocketIntake;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.SiteGuard;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import org.jspecify.annotations.Nullable;

/**
 * Sets up a connection for HTTP/1. Stateless.
 *
 * <pre>
 * socket → SocketIntake → FullSocket → Http1Codec → Http1Bodies → Http1Handler → HttpHandler
 * </pre>
 */
public final class Http1Pipeline {
    private Http1Pipeline() {}

    /** For a listener that takes only complete requests, and does not count unread responses. */
    public static void install(ChannelHandlerContext after, HttpHandler handler, int bodyBytesMax) {
        install(after, handler, bodyBytesMax, null, null);
    }

    /**
     * Adds the handlers after the given context.
     *
     * @param inParts handles the requests that it knows before their bodies are complete, and passes on all others; may
     *     be null. Its requests may last for any time, so the idle limit then closes only a connection that is silent
     * @param memory counts what a client does not read; may be null
     */
    public static void install(
            ChannelHandlerContext after,
            HttpHandler handler,
            int bodyBytesMax,
            @Nullable ChannelHandler inParts,
            @Nullable PortMemory memory) {
        // Each handler is added directly after the given one, so the last one comes first.
        String name = after.name();
        SocketIntake intake =
                SocketIntake.takeOver(after.channel(), () -> memory == null ? PortMemory.unlimited() : memory);
        TrafficFlag traffic = new TrafficFlag();
        after.pipeline().addAfter(name, null, new Http1Handler(handler, bodyBytesMax, intake, traffic));
        after.pipeline()
                .addAfter(
                        name,
                        null,
                        new Http1Bodies(
                                intake.memory(),
                                bodyBytesMax,
                                head -> handler.respondsEarly(HttpRequest.of(
                                        head.method().name(), head.uri(), Http1Request.headersOf(head), new byte[0]))));
        if (inParts != null) {
            after.pipeline().addAfter(name, null, inParts);
            after.pipeline().addAfter(name, null, new BrowserDetour());
            after.pipeline().addAfter(name, null, traffic);
        }
        after.pipeline().addAfter(name, null, new Http1Codec(intake.memory().arriving()));
        if (memory != null) {
            after.pipeline().addAfter(name, null, new FullSocket(intake.memory()));
        }
    }

    /**
     * Keeps browsers from the handler that takes requests in parts, which comes before the port's {@link SiteGuard}.
     * Their requests get a path that this handler does not know, so it passes them on to the guard.
     */
    private static final class BrowserDetour extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest head
                    && SiteGuard.isFromBrowser(
                            HttpRequest.of(head.method().name(), "/", Http1Request.headersOf(head), new byte[0]))) {
                head.setUri("/");
            }
            ctx.fireChannelRead(message);
        }
    }
}
