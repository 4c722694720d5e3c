package dev.cairn.http2;

import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.Holding;
import dev.cairn.serving.PortMemory;
import io.grpc.Context;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import io.grpc.netty.shaded.io.netty.util.collection.IntObjectMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Starts a call or an HTTP request from the headers of a new stream, or refuses it. Confined to the event loop. */
final class StreamOpener {
    /** The memory of a decoded header, without its name and value. */
    private static final int HEADER_BYTES = 48;

    private final IntObjectMap<ConnectionStream> streams;
    private final PortServices services;
    private final StreamEnvironment environment;
    private final ConnectionMemory memory;
    private final OutboundFrames out;

    StreamOpener(IntObjectMap<ConnectionStream> streams, PortServices services, StreamEnvironment environment) {
        this.streams = streams;
        this.services = services;
        this.environment = environment;
        this.memory = environment.memory();
        this.out = environment.out();
    }

    void open(int id, Http2Headers decoded, boolean endsStream) throws Http2ProtocolException {
        if (streams.size() >= environment.settings().concurrentStreamsMax()) {
            throw Http2ProtocolException.ofStream(
                    id, Http2.REFUSED_STREAM, "maximum number of concurrent streams exceeded");
        }
        Holding held = memory.longLived();
        if (!held.tryResize(PortMemory.STREAM_BYTES + checkedBytes(id, decoded))) {
            out.refuse(
                    id,
                    endsStream,
                    PortMemory.NO_ROOM,
                    HttpRequestHead.isGrpc(decoded) ? 0 : HttpRequestStream.NO_ROOM);
            return;
        }
        HttpRequestHandler httpHandler = services.httpHandler();
        boolean started = false;
        try {
            ConnectionStream stream = httpHandler != null && !HttpRequestHead.isGrpc(decoded)
                    ? startHttpRequest(id, httpHandler, decoded, held, endsStream)
                    : startCall(id, decoded, held, endsStream);
            started = stream != null;
        } finally {
            if (!started) {
                held.release();
            }
        }
    }

    /** Returns the memory of these headers. As in Go, a tab is the only control character that a value may have. */
    private static long checkedBytes(int id, Http2Headers decoded) throws Http2ProtocolException {
        long bytes = 0;
        for (Map.Entry<CharSequence, CharSequence> header : decoded) {
            CharSequence value = header.getValue();
            for (int i = 0; i < value.length(); i++) {
                char c = value.charAt(i);
                if ((c < ' ' && c != '\t') || c == 0x7f) {
                    throw Http2ProtocolException.ofStream(
                            id, Http2.PROTOCOL_ERROR, "control character in a header value");
                }
            }
            bytes += HEADER_BYTES + header.getKey().length() + value.length();
        }
        return bytes;
    }

    private ConnectionStream startHttpRequest(
            int id, HttpRequestHandler httpHandler, Http2Headers decoded, Holding held, boolean endsStream)
            throws Http2ProtocolException {
        HttpRequestStream stream =
                new HttpRequestStream(environment, httpHandler, id, HttpRequestHead.of(id, decoded), held);
        streams.put(id, stream);
        if (endsStream) {
            stream.end();
        } else {
            stream.begun();
        }
        return stream;
    }

    /** Returns null if the call is refused. */
    private @Nullable ConnectionStream startCall(int id, Http2Headers decoded, Holding held, boolean endsStream)
            throws Http2ProtocolException {
        RequestHead head;
        try {
            head = RequestHead.of(id, decoded);
        } catch (RequestHead.InvalidCallException e) {
            out.refuse(id, endsStream, Status.INTERNAL.withDescription(e.getMessage()), e.httpStatus());
            return null;
        }
        Compression compression = null;
        if (head.encoding() != null && !"identity".equals(head.encoding())) {
            compression = Compression.of(head.encoding(), memory.responseLanes().account());
            if (compression == null) {
                out.refuse(
                        id,
                        endsStream,
                        Status.UNIMPLEMENTED.withDescription(
                                "grpc: Decompressor is not installed for grpc-encoding \"" + head.encoding() + "\""),
                        0);
                return null;
            }
        }
        ServerMethodDefinition<?, ?> method = services.methods().lookupMethod(head.method(), head.authority());
        if (method == null) {
            out.refuse(id, endsStream, Status.UNIMPLEMENTED.withDescription("unknown method " + head.method()), 0);
            return null;
        }
        ServerStreamTracer tracer = services.tracers().newServerStreamTracer(head.method(), head.metadata());
        Context.CancellableContext context = contextOf(tracer, head.timeoutNanos());
        GrpcStream stream = new GrpcStream(environment, id, head, method, tracer, context, compression, held);
        streams.put(id, stream);
        if (head.timeoutNanos() >= 0) {
            context.addListener(late -> environment.turns().onLoop(() -> expire(stream)), Runnable::run);
        }
        stream.start(head.metadata());
        if (endsStream) {
            stream.end();
        }
        return stream;
    }

    private Context.CancellableContext contextOf(ServerStreamTracer tracer, long timeoutNanos) {
        Context context = tracer.filterContext(services.context());
        return timeoutNanos < 0
                ? context.withCancellation()
                : context.withDeadlineAfter(
                        timeoutNanos,
                        TimeUnit.NANOSECONDS,
                        environment.channel().eventLoop());
    }

    /** Called when the context of a call ends. If the call is still open, its deadline has passed. */
    private void expire(GrpcStream stream) {
        if (streams.get(stream.id) == stream) {
            stream.reset(Http2.CANCEL, Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded"));
        }
    }
}
