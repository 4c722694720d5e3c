package dev.cairn.transport.listen;

import dev.cairn.http2.HttpRequestHandler;
import dev.cairn.serving.ConnectionMemory;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpExchanges;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.HttpStream;
import dev.cairn.transport.http.StreamingBody;
import io.grpc.Attributes;
import io.grpc.Grpc;
import java.io.Reader;
import java.net.SocketAddress;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ScheduledExecutorService;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Serves a port's pages over HTTP/2 with TLS. Thread-safe. */
final class Http2RequestHandler implements HttpRequestHandler {
    private static final String HEAD = "HEAD";

    private final HttpHandler handler;
    private final int bodyBytesMax;

    Http2RequestHandler(HttpHandler handler, int bodyBytesMax) {
        this.handler = handler;
        this.bodyBytesMax = bodyBytesMax;
    }

    @Override
    public int bodyBytesMax() {
        return bodyBytesMax;
    }

    @Override
    public boolean respondsEarly(Request head) {
        return handler.respondsEarly(convert(head, null));
    }

    private static HttpRequest convert(Request request, @Nullable HttpConnection connection) {
        return HttpRequest.of(request.method(), request.target(), request.headers(), request.body(), true, connection);
    }

    @Override
    public void respond(Request request, Response response) {
        HttpRequest converted = convert(request, new Connection(request.connection(), response));
        HttpExchanges.handle(
                handler, converted, response.eventLoop(), reply -> send(reply, response, request.method()));
    }

    private static void send(HttpResponse reply, Response response, String method) {
        Map<String, String> headers = new TreeMap<>();
        reply.headers().forEach((name, value) -> headers.put(name.toLowerCase(Locale.ROOT), value));
        // HTTP/2 does not allow this header.
        headers.remove("connection");
        headers.put("date", HttpExchanges.date());
        HttpStream stream = reply.stream();
        if (stream != null) {
            response.begin(reply.status(), headers);
            response.whenWritable(stream::onWritable);
            stream.begin(new Parts(response));
            return;
        }
        headers.put("content-length", Integer.toString(reply.body().length));
        response.begin(reply.status(), headers);
        if (!method.equals(HEAD)) {
            response.write(reply.body());
        }
        response.complete();
    }

    private record Parts(Response response) implements HttpStream.Sink {
        @Override
        public boolean isWritable() {
            return response.isWritable();
        }

        @Override
        public void write(byte[] part) {
            response.write(part);
        }

        @Override
        public void write(byte[] part, boolean last) {
            response.write(part);
        }

        @Override
        public void abort() {
            response.abort();
        }

        @Override
        public void end() {
            response.complete();
        }

        @Override
        public void read(boolean more) {
            // Only web sockets use this.
        }
    }

    private record Arriving(Response response) implements StreamingBody {
        @Override
        public void readBy(Reader reader) {
            response.readBody(new Body() {
                @Override
                public void part(byte[] part) {
                    reader.part(part);
                }

                @Override
                public void end() {
                    reader.end();
                }
            });
        }

        @Override
        public void read(boolean more) {
            response.takeBody(more);
        }
    }

    /** The stream, as the handler of its request sees it. The connection may outlive it. */
    private record Connection(Attributes attributes, Response response) implements HttpConnection {
        @Override
        public ScheduledExecutorService eventLoop() {
            return response.eventLoop();
        }

        @Override
        public SocketAddress remoteAddress() {
            return Objects.requireNonNull(attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
        }

        @Override
        public SocketAddress localAddress() {
            return Objects.requireNonNull(attributes.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR));
        }

        @Override
        public @Nullable SSLSession session() {
            return attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        }

        @Override
        public @Nullable StreamingBody body() {
            return response.isBodyToCome() ? new Arriving(response) : null;
        }

        @Override
        public ConnectionMemory memory() {
            return Objects.requireNonNull(attributes.get(ConnectionMemory.KEY));
        }

        @Override
        public boolean isLost() {
            return response.isLost();
        }

        @Override
        public void whenLost(Runnable task) {
            response.whenLost(task);
        }
    }
}
