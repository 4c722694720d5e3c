package dev.cairn.http2;

import dev.cairn.serving.BodyBuffer;
import dev.cairn.serving.Holding;
import dev.cairn.serving.PortMemory;
import io.grpc.Attributes;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The stream of one request that is not a gRPC call, with its response. Confined to the connection's event loop.
 *
 * <p>The request body is collected, up to the limit for bodies, and passed on as a whole, unless the handler answers
 * while the body arrives. Parts of the response that the client's windows do not allow yet are queued here; the sender
 * checks {@link #isWritable}.
 */
final class HttpRequestStream extends ConnectionStream implements HttpRequestHandler.Response {
    /** The response is not writable while this many bytes are queued. */
    private static final int WAITING_BYTES_MAX = 64 << 10;

    private static final int TOO_LARGE = 413;
    static final int NO_ROOM = 429;

    private final HttpRequestHandler httpHandler;
    private final HttpRequestHead head;
    private final Attributes attributes;

    // Inbound state.
    private @Nullable BodyBuffer body;
    private boolean early;
    private boolean paused;
    private HttpRequestHandler.@Nullable Body reader;

    // Outbound state.
    private final Deque<ByteBuf> waiting = new ArrayDeque<>();
    private boolean begun;
    private boolean complete;
    private volatile boolean closed;
    private boolean full;
    private @Nullable Runnable lost;
    private @Nullable Runnable writable;

    HttpRequestStream(
            StreamEnvironment environment, HttpRequestHandler httpHandler, int id, HttpRequestHead head, Holding held) {
        super(environment, id, head.contentLength(), held);
        this.httpHandler = httpHandler;
        this.head = head;
        this.attributes = environment.attributes();
    }

    // Inbound

    /** Passes the request on before its body has arrived, if the handler wants that. */
    void begun() {
        if (head.contentLength() >= 0) {
            return;
        }
        HttpRequestHandler.Request request = request(new byte[0]);
        if (httpHandler.respondsEarly(request)) {
            early = true;
            httpHandler.respond(request, this);
        }
    }

    private HttpRequestHandler.Request request(byte[] bytes) {
        return new HttpRequestHandler.Request(head.method(), head.target(), head.headers(), bytes, attributes);
    }

    @Override
    void receive(ByteBuf data, boolean endsStream) throws Http2ProtocolException {
        HttpRequestHandler.Body to = reader;
        if (to != null) {
            if (data.isReadable()) {
                to.part(ByteBufUtil.getBytes(data));
            }
            afterData(endsStream);
            return;
        }
        if (received > httpHandler.bodyBytesMax()) {
            refuse(TOO_LARGE);
            return;
        }
        if (body == null) {
            body = new BodyBuffer(memory, head.contentLength(), httpHandler.bodyBytesMax(), this::reopenWindow);
        }
        checkContentLength();
        if (!body.add(data)) {
            refuse(NO_ROOM);
            return;
        }
        if (awaitsMemory()) {
            windows.narrow();
        }
        afterData(endsStream);
    }

    private void refuse(int status) {
        if (begun) {
            abort();
        } else {
            begin(status, Map.of("content-length", "0"));
            complete();
        }
    }

    private void afterData(boolean endsStream) throws Http2ProtocolException {
        if (endsStream) {
            end();
        } else {
            updateReceiveWindow();
        }
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    @Override
    public boolean awaitsMemory() {
        return body != null && body.isWaiting();
    }

    @Override
    public void updateReceiveWindow() {
        if (!paused && !awaitsMemory()) {
            openReceiveWindow(body == null ? 0 : body.expectedBytes(), reader != null);
        }
    }

    private void reopenWindow() {
        turns.run(this::updateReceiveWindow);
    }

    @Override
    public boolean isBodyToCome() {
        return early;
    }

    @Override
    public void readBody(HttpRequestHandler.Body newReader) {
        reader = newReader;
        if (body != null) {
            newReader.part(body.take());
            dropBody();
            reopenWindow();
        }
        if (clientEnded) {
            newReader.end();
        }
    }

    @Override
    public void takeBody(boolean more) {
        paused = !more;
        reopenWindow();
    }

    @Override
    void deliverEnd() {
        if (early) {
            HttpRequestHandler.Body to = reader;
            if (to != null) {
                to.end();
            }
            return;
        }
        httpHandler.respond(request(body == null ? new byte[0] : body.take()), this);
    }

    private void dropBody() {
        if (body != null) {
            body.release();
            body = null;
        }
    }

    // Outbound

    @Override
    public EventExecutor eventLoop() {
        return turns.eventLoop();
    }

    @Override
    public boolean isLost() {
        return closed;
    }

    @Override
    public void whenLost(Runnable task) {
        lost = task;
    }

    @Override
    public void whenWritable(Runnable task) {
        writable = task;
    }

    @Override
    public boolean isWritable() {
        full = waitingBytes >= WAITING_BYTES_MAX;
        return !full;
    }

    @Override
    public void begin(int status, Map<String, String> headers) {
        if (!closed && !begun) {
            begun = true;
            turns.run(() -> out.writeHttpHeaders(id, status, headers));
        }
    }

    @Override
    public void write(byte[] part) {
        if (!closed && !complete && part.length > 0 && hold(countOf(part.length))) {
            waiting.add(Unpooled.wrappedBuffer(part));
            waitingBytes += part.length;
            turns.run(this::queue);
        }
    }

    private long countOf(int partBytes) {
        return PortMemory.STREAM_BYTES + memory.countOfResponse(partBytes);
    }

    @Override
    public void complete() {
        if (!closed && !complete) {
            complete = true;
            if (waitingBytes == 0) {
                turns.run(this::finish);
            }
        }
    }

    @Override
    public void abort() {
        if (!closed) {
            turns.run(() -> reset(Http2.INTERNAL_ERROR, Status.INTERNAL));
        }
    }

    @Override
    int writeFrame(int bytes) {
        ByteBuf frame = out.beginData(id, bytes);
        long released = 0;
        for (int left = bytes; left > 0; ) {
            ByteBuf first = waiting.element();
            int some = Math.min(left, first.readableBytes());
            frame.writeBytes(first, some);
            left -= some;
            if (!first.isReadable()) {
                released += countOf(waiting.remove().capacity());
            }
        }
        release(released);
        out.sent(bytes);
        if (waitingBytes == 0 && complete) {
            finish();
            return bytes;
        }
        queue();
        Runnable task = writable;
        if (full && task != null && waitingBytes < WAITING_BYTES_MAX) {
            full = false;
            // Submitted as a task, so that it does not run within a write.
            turns.submit(() -> {
                if (!closed) {
                    task.run();
                }
            });
        }
        return bytes;
    }

    private void finish() {
        out.writeEnd(id);
        if (!clientEnded) {
            // Tells the client to stop sending, because the response is complete.
            out.writeReset(id, Http2.NO_ERROR);
        }
        lost = null;
        close();
    }

    @Override
    Runnable abandon(Status why) {
        if (closed) {
            return () -> {};
        }
        close();
        Runnable task = lost;
        lost = null;
        return task == null ? () -> {} : task;
    }

    private void close() {
        closed = true;
        leaveConnection();
        dropBody();
    }

    @Override
    void discardResponse() {
        waiting.clear();
    }
}
