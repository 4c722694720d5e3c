package dev.cairn.http2;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import io.grpc.netty.shaded.io.netty.util.collection.IntObjectHashMap;
import io.grpc.netty.shaded.io.netty.util.collection.IntObjectMap;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One connection of a client, from the HTTP/2 preface to its end. Confined to the connection's event loop, except
 * {@link #submit}, through which other threads submit tasks.
 *
 * <p><b>States.</b> Serving; draining, in which calls continue and new ones are accepted until the client has seen the
 * GOAWAY frame; refusing, in which calls continue and new ones are ignored; ended. The connection closes its socket
 * when it is refusing and the last call has ended, when the client violates the protocol, or when the client has not
 * answered for too long.
 *
 * <p><b>Writing.</b> Frames that are written during one turn of the event loop are collected in one buffer and sent at
 * the end of the turn with one write. A turn is the handling of one read, of the tasks that other threads have queued,
 * or of any other task on the loop that writes to a call.
 *
 * <p><b>Rounds.</b> Of the responses that wait for the client's windows or for the socket, a turn writes one of the
 * {@link Rounds} and continues after the event loop has polled all its sockets. Otherwise a connection with a
 * large window would send a long response at once, while connections whose windows are still small send one frame per
 * poll: the more the busy clients request, the longer these would wait. Responses that can be sent at once do not wait
 * for rounds.
 *
 * <p><b>Reading.</b> A turn handles frames for {@link GrpcSettings#readingTurn}, and the rest after the event loop has
 * polled all its sockets. The cost of a frame says little about its length: a short one may begin a call, or inflate to
 * megabytes.
 *
 * <p><b>Bounds.</b> Messages from a client are bounded by the receive window of their stream. Responses wait for the
 * send window of theirs, and a service that checks {@code isReady} waits too. While the socket accepts no more data,
 * the connection does not read from it either, so a client that sends requests without reading responses is stopped.
 * The connection's own receive window is reopened at once. Streams and what they have received are bounded by the
 * {@link RequestMemory}, and waiting responses by the {@link ResponseBacklog}.
 */
final class GrpcConnection extends ByteToMessageDecoder implements FrameReader.FrameListener {
    /** Receive window of a stream: bytes that a client may send before the service has consumed them. */
    static final int STREAM_WINDOW = 1 << 20;

    /** The memory of a decoded header, without its name and value. */
    private static final int HEADER_BYTES = 48;

    private static final long DRAIN_PING = 0xca18_d8a1L;
    private static final long KEEP_ALIVE_PING = 0xca18_a11eL;
    private static final long DRAIN_LIMIT_SECONDS = 10;

    private final GrpcConnections owner;
    private final GrpcSettings settings;
    private Attributes attributes;
    private final @Nullable HttpRequestHandler httpHandler;
    private final FrameReader reader;
    private final DefaultHttp2HeadersDecoder headers;
    private final IntObjectMap<ConnectionStream> streams = new IntObjectHashMap<>();

    /** Tasks from other threads, in the order in which they were submitted. */
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean turnRequested = new AtomicBoolean();

    private @Nullable ChannelHandlerContext ctx;
    private @Nullable SocketIntake intake;
    private RequestMemory.@Nullable Holding unread;
    /** The wakeups of the connection's event loop. Set before other threads can reach the connection. */
    private volatile @Nullable ConnectionWakeups wakeups;

    private final Runnable turn = this::runTasks;

    // Inbound state.
    private int lastStream;
    private int consumedBytes;
    private boolean draining;
    private int lastAcceptedStream = Integer.MAX_VALUE;
    private boolean ended;
    private long readingSinceNanos;

    /** Frames wait for the next turn. */
    private boolean yielding;

    /** The client has raised the initial window of all streams, and they have not been told. */
    private boolean windowsChanged;

    // Outbound state.
    private @Nullable FrameWriter writer;
    private final Deque<ConnectionStream> queue = new ArrayDeque<>();
    private final ResponseBacklog.Share backlog;
    private boolean roomAwaited;
    private @Nullable Future<?> nextCheck;
    private boolean sentSinceCheck;
    private int sendWindow = Http2.INITIAL_WINDOW;
    private int initialSendWindow = Http2.INITIAL_WINDOW;
    private boolean inTurn;
    private boolean flushing;
    /** Waiting responses have used up their round, and the loop has not polled its sockets since. */
    private boolean roundOver;

    /** The last round has left responses in the queue. */
    private boolean waitedForRound;

    // Keep-alive, and the limit on the client's pings.
    private final PingGuard pings;
    private final BandwidthProbes probes = new BandwidthProbes(
            () -> writer().ping(BandwidthProbes.PAYLOAD, true),
            task -> eventLoop().schedule(() -> run(task), BandwidthProbes.DELAY_MILLIS_MAX, TimeUnit.MILLISECONDS));
    private @Nullable Future<?> timer;
    private long lastReadNanos;

    /** @param httpHandler answers requests that are not gRPC calls; null if only gRPC is served */
    GrpcConnection(GrpcConnections owner, Attributes attributes, @Nullable HttpRequestHandler httpHandler) {
        this.httpHandler = httpHandler;
        this.owner = owner;
        this.settings = owner.settings();
        this.attributes = attributes;
        this.backlog = owner.backlog().share(attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
        this.reader = new FrameReader(this, settings.metadataBytesMax());
        this.pings =
                new PingGuard(httpHandler == null ? settings.pingIntervalMin().toNanos() : PingGuard.ANY_INTERVAL);
        this.headers = new DefaultHttp2HeadersDecoder(true, settings.metadataBytesMax());
    }

    Attributes attributes() {
        return attributes;
    }

    GrpcSettings settings() {
        return settings;
    }

    EventLoop eventLoop() {
        return context().channel().eventLoop();
    }

    ByteBufAllocator allocator() {
        return context().alloc();
    }

    private ChannelHandlerContext context() {
        ChannelHandlerContext known = ctx;
        if (known == null) {
            throw new IllegalStateException("handler is not in a pipeline yet");
        }
        return known;
    }

    private FrameWriter writer() {
        FrameWriter known = writer;
        if (known == null) {
            throw new IllegalStateException("handler is not in a pipeline yet");
        }
        return known;
    }

    // Life cycle

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        ctx = added;
        intake = SocketIntake.takeOver(added.channel());
        intake.stopTiming();
        unread = memory().arriving();
        attributes = attributes.toBuilder()
                .set(RequestMemory.OF_CONNECTION, memory())
                .build();
        writer = new FrameWriter(added);
        wakeups = owner.wakeups(added.channel().eventLoop());
        if (!owner.add(this)) {
            ended = true;
            added.close();
            return;
        }
        added.pipeline().addBefore(added.name(), null, new FullSocket(backlog));
        writeInitialSettings();
        lastReadNanos = System.nanoTime();
        schedule(settings.settingsLimit().toNanos(), this::endUnlessSettingsRead);
    }

    private void writeInitialSettings() {
        FrameWriter to = writer();
        if (settings.concurrentStreamsMax() < Integer.MAX_VALUE) {
            to.settings(
                    Http2.SETTINGS_MAX_CONCURRENT_STREAMS,
                    settings.concurrentStreamsMax(),
                    Http2.SETTINGS_INITIAL_WINDOW_SIZE,
                    STREAM_WINDOW,
                    Http2.SETTINGS_MAX_HEADER_LIST_SIZE,
                    settings.metadataBytesMax());
        } else {
            to.settings(
                    Http2.SETTINGS_INITIAL_WINDOW_SIZE,
                    STREAM_WINDOW,
                    Http2.SETTINGS_MAX_HEADER_LIST_SIZE,
                    settings.metadataBytesMax());
        }
        to.windowUpdate(0, STREAM_WINDOW - Http2.INITIAL_WINDOW);
        to.flush();
    }

    private void schedule(long nanos, Runnable task) {
        Future<?> before = timer;
        if (before != null) {
            before.cancel(false);
        }
        timer = context().executor().schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    private void endUnlessSettingsRead() {
        if (reader.isSettingsRead()) {
            startKeepAlive();
        } else {
            endAtOnce();
        }
    }

    private void startKeepAlive() {
        if (settings.keepsAlive()) {
            schedule(Math.max(0, lastReadNanos + settings.keepAlive().toNanos() - System.nanoTime()), this::keepAlive);
        }
    }

    private void keepAlive() {
        if (System.nanoTime() - lastReadNanos < settings.keepAlive().toNanos()) {
            startKeepAlive();
            return;
        }
        long asked = System.nanoTime();
        writer().ping(KEEP_ALIVE_PING, false);
        writer().flush();
        schedule(settings.keepAliveTimeout().toNanos(), () -> {
            if (lastReadNanos - asked < 0) {
                endAtOnce();
            } else {
                startKeepAlive();
            }
        });
    }

    /** Asks the client to open another connection; calls continue. Thread-safe. */
    void drain() {
        onLoop(() -> {
            if (draining || ended) {
                return;
            }
            draining = true;
            writer().goAway(Http2.STREAM_ID_MASK, Http2.NO_ERROR, "");
            writer().ping(DRAIN_PING, false);
            schedule(TimeUnit.SECONDS.toNanos(DRAIN_LIMIT_SECONDS), this::refuseNewStreams);
        });
    }

    private void refuseNewStreams() {
        if (lastAcceptedStream == Integer.MAX_VALUE && !ended) {
            lastAcceptedStream = lastStream;
            writer().goAway(lastStream, Http2.NO_ERROR, "");
            writer().flush();
            endIfDone();
        }
    }

    /** Ends the connection and its calls unless a response waits for the client. Thread-safe. */
    void endUnlessSending() {
        onLoop(() -> {
            if (!ended && streams.values().stream().allMatch(stream -> stream.waitingBytes == 0)) {
                writer().goAway(lastStream, Http2.NO_ERROR, "");
                end();
            }
        });
    }

    /** Ends the connection and all its calls. Thread-safe. */
    void cut() {
        onLoop(() -> {
            writer().goAway(lastStream, Http2.NO_ERROR, "");
            endAtOnce();
        });
    }

    private void endIfDone() {
        if (lastAcceptedStream != Integer.MAX_VALUE && streams.isEmpty()) {
            end();
        }
    }

    /** Closes the socket once the client has the frames that have been written. */
    private void end() {
        if (ended) {
            return;
        }
        ended = true;
        ByteBuf last = writer().close();
        ChannelHandlerContext to = context();
        Objects.requireNonNull(intake).closeAfter(to.writeAndFlush(last == null ? Unpooled.EMPTY_BUFFER : last));
        if (to.channel().isOpen()) {
            // Closes the socket also if the client does not read them.
            schedule(
                    TimeUnit.SECONDS.toNanos(DRAIN_LIMIT_SECONDS),
                    () -> to.channel().close());
        }
        cancelAll();
    }

    /** Sends what the socket takes now, and does not wait for the client. */
    private void endAtOnce() {
        end();
        context().channel().unsafe().close(context().newPromise());
    }

    private void cancelAll() {
        for (ConnectionStream stream : new ArrayList<>(streams.values())) {
            stream.cancel(Status.CANCELLED.withDescription("connection closed"));
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext inactive) throws Exception {
        release();
        super.channelInactive(inactive);
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext removed) {
        release();
    }

    private void release() {
        ended = true;
        Future<?> running = timer;
        timer = null;
        if (running != null) {
            running.cancel(false);
        }
        if (nextCheck != null) {
            nextCheck.cancel(false);
        }
        cancelAll();
        reader.close();
        FrameWriter last = writer;
        ByteBuf rest = last == null ? null : last.close();
        if (rest != null) {
            rest.release();
        }
        owner.remove(this);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext from, Throwable cause) {
        if (cause instanceof Error) {
            // Netty logs it at the end of the pipeline.
            from.fireExceptionCaught(cause);
        }
        // The socket has failed, so the client cannot be told.
        from.close();
    }

    // Turns

    /** Whether the caller is the event loop. Thread-safe. */
    boolean isOnLoop() {
        ConnectionWakeups here = wakeups;
        return here != null && here.onLoop();
    }

    private void onLoop(Runnable work) {
        if (isOnLoop()) {
            run(work);
        } else {
            submit(work);
        }
    }

    /**
     * Runs the task. What it writes is sent at the end of the current turn, or of a new one. Only from the event loop.
     */
    void run(Runnable work) {
        work.run();
        if (!inTurn && !ended && (!writer().isEmpty() || !queue.isEmpty())) {
            requestTurn();
        }
    }

    /** Runs the task on the event loop, after those that were submitted before. Thread-safe. */
    void submit(Runnable work) {
        tasks.add(work);
        requestTurn();
    }

    private void requestTurn() {
        ConnectionWakeups here = wakeups;
        if (here != null && turnRequested.compareAndSet(false, true)) {
            try {
                here.submit(turn);
            } catch (RejectedExecutionException e) {
                // The event loop has ended, and every connection with it.
                tasks.clear();
            }
        }
    }

    private void runTasks() {
        turnRequested.set(false);
        roundOver = false;
        inTurn = true;
        try {
            for (Runnable next = tasks.poll(); next != null; next = tasks.poll()) {
                next.run();
            }
        } finally {
            inTurn = false;
            endTurn();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext from, Object bytes) throws Exception {
        if (!inTurn) {
            readingSinceNanos = System.nanoTime();
        }
        inTurn = true;
        super.channelRead(from, bytes);
    }

    /** Whether this turn has read for long enough. */
    boolean isTurnOver() {
        return System.nanoTime() - readingSinceNanos > settings.readingTurn().toNanos();
    }

    /** Runs the task in a turn after the event loop has polled all other connections. */
    void runLater(Runnable work) {
        Objects.requireNonNull(wakeups).runAfterPoll(() -> {
            readingSinceNanos = System.nanoTime();
            run(work);
        });
    }

    private void readOn() {
        yielding = false;
        if (ended) {
            return;
        }
        try {
            channelRead(context(), Unpooled.EMPTY_BUFFER);
            channelReadComplete(context());
        } catch (Exception e) {
            exceptionCaught(context(), e);
        }
        updateReading();
    }

    private void updateReading() {
        if (!ended) {
            context()
                    .channel()
                    .config()
                    .setAutoRead(!yielding && context().channel().isWritable());
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext from) throws Exception {
        lastReadNanos = System.nanoTime();
        if (windowsChanged) {
            tellStreamsOfWindow();
        }
        inTurn = false;
        endTurn();
        super.channelReadComplete(from);
        ByteBuf rest = internalBuffer();
        Objects.requireNonNull(unread).resize((rest.isReadable() ? rest.capacity() : 0L) + reader.bufferedBytes());
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext from) throws Exception {
        updateReading();
        if (from.channel().isWritable() && !inTurn && !flushing) {
            endTurn();
        }
        super.channelWritabilityChanged(from);
    }

    private void endTurn() {
        if (ended) {
            return;
        }
        Rounds rounds = Objects.requireNonNull(wakeups).rounds;
        int allowed = roundOver ? 0 : waitedForRound ? rounds.bytesAfterWait() : Rounds.BYTES;
        int left = allowed;
        flushing = true;
        try {
            do {
                while (left > 0 && !queue.isEmpty() && writableNow() > 0) {
                    left -= queue.remove().writeSome(left);
                }
                writer().flush();
            } while (left > 0 && !queue.isEmpty() && writableNow() > 0);
        } finally {
            flushing = false;
        }
        if (left < allowed) {
            rounds.ended();
            waitedForRound = !queue.isEmpty();
        }
        if (!queue.isEmpty() && writableNow() > 0) {
            // The round is used up, or the socket was full until the flush.
            awaitNextRound();
        }
    }

    /** Continues after the event loop has polled all other connections. */
    private void awaitNextRound() {
        roundOver = true;
        ConnectionWakeups here = wakeups;
        if (here != null && turnRequested.compareAndSet(false, true)) {
            here.runAfterPoll(turn);
        }
    }

    // Inbound

    @Override
    protected void decode(ChannelHandlerContext from, ByteBuf in, List<Object> nothing) {
        while (!ended) {
            try {
                if (yielding || !reader.read(in)) {
                    return;
                }
            } catch (Http2ProtocolException e) {
                handleViolation(e);
            }
            if (in.isReadable() && isTurnOver()) {
                yielding = true;
                updateReading();
                runLater(this::readOn);
            }
        }
        in.skipBytes(in.readableBytes());
    }

    private void handleViolation(Http2ProtocolException violation) {
        if (violation.stream() == 0) {
            writer().goAway(lastStream, violation.error(), String.valueOf(violation.getMessage()));
            end();
            return;
        }
        ConnectionStream stream = streams.get(violation.stream());
        if (stream == null) {
            writeReset(violation.stream(), violation.error());
        } else {
            resetStream(stream, violation.error(), Status.CANCELLED.withDescription(violation.getMessage()));
        }
    }

    /** Resets a stream that cannot continue. */
    void resetStream(ConnectionStream stream, int error, Status why) {
        writeReset(stream.id, error);
        stream.cancel(why);
    }

    @Override
    public void data(int id, ByteBuf data, int flowBytes, boolean endsStream) throws Http2ProtocolException {
        consumedBytes += flowBytes;
        if (consumedBytes >= STREAM_WINDOW / 2) {
            writeWindowUpdate(0, consumedBytes);
            consumedBytes = 0;
        }
        ConnectionStream stream = streams.get(id);
        if (stream != null) {
            stream.data(data, flowBytes, endsStream);
        } else if (isIdle(id)) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "DATA frame on idle stream");
        } else if (id <= lastAcceptedStream) {
            throw Http2ProtocolException.ofStream(id, Http2.STREAM_CLOSED, "DATA frame on closed stream");
        }
    }

    private boolean isIdle(int id) {
        return id > lastStream || (id & 1) == 0;
    }

    @Override
    public void headers(int id, ByteBuf block, boolean endsStream) throws Http2ProtocolException {
        // Decode headers of refused and ended streams too: they change the HPACK table.
        Http2Headers decoded;
        try {
            decoded = headers.decodeHeaders(id, block);
        } catch (Http2Exception.HeaderListSizeException e) {
            streamOpened(id);
            refuse(
                    id,
                    endsStream,
                    Status.INTERNAL.withDescription("request headers exceed " + settings.metadataBytesMax() + " bytes"),
                    431);
            return;
        } catch (Http2Exception e) {
            if (Http2Exception.isStreamError(e)) {
                streamOpened(id);
                throw Http2ProtocolException.ofStream(id, (int) e.error().code(), String.valueOf(e.getMessage()));
            }
            throw Http2ProtocolException.ofConnection(Http2.COMPRESSION_ERROR, String.valueOf(e.getMessage()));
        }
        ConnectionStream known = streams.get(id);
        if (known != null) {
            if (known.clientEnded) {
                throw Http2ProtocolException.ofStream(id, Http2.STREAM_CLOSED, "HEADERS frame after END_STREAM");
            }
            for (CharSequence name : decoded.names()) {
                if (name.charAt(0) == ':') {
                    throw Http2ProtocolException.ofStream(
                            id, Http2.PROTOCOL_ERROR, "pseudo-header " + name + " in trailers");
                }
            }
            known.trailers(endsStream);
            return;
        }
        if ((id & 1) == 0) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "client stream ID must be odd");
        }
        if (id <= lastStream) {
            throw Http2ProtocolException.ofConnection(Http2.STREAM_CLOSED, "HEADERS frame on closed stream");
        }
        streamOpened(id);
        if (id > lastAcceptedStream) {
            return;
        }
        if (streams.size() >= settings.concurrentStreamsMax()) {
            throw Http2ProtocolException.ofStream(
                    id, Http2.REFUSED_STREAM, "maximum number of concurrent streams exceeded");
        }
        RequestMemory.Holding held = memory().standing();
        if (!held.tryResize(ConnectionStream.STREAM_BYTES + checkedBytes(id, decoded))) {
            refuse(
                    id,
                    endsStream,
                    RequestMemory.NO_ROOM,
                    HttpRequestHead.isGrpc(decoded) ? 0 : HttpRequestStream.NO_ROOM);
            return;
        }
        HttpRequestHandler httpHandler = this.httpHandler;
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
            int id,
            HttpRequestHandler httpHandler,
            Http2Headers decoded,
            RequestMemory.Holding held,
            boolean endsStream)
            throws Http2ProtocolException {
        HttpRequestStream stream = new HttpRequestStream(this, httpHandler, id, HttpRequestHead.of(id, decoded), held);
        streams.put(id, stream);
        if (endsStream) {
            stream.end();
        } else {
            stream.begun();
        }
        return stream;
    }

    private void streamOpened(int id) {
        lastStream = Math.max(lastStream, id);
    }

    /** Returns null if the call is refused. */
    private @Nullable ConnectionStream startCall(
            int id, Http2Headers decoded, RequestMemory.Holding held, boolean endsStream)
            throws Http2ProtocolException {
        RequestHead head;
        try {
            head = RequestHead.of(id, decoded);
        } catch (RequestHead.InvalidCallException e) {
            refuse(id, endsStream, Status.INTERNAL.withDescription(e.getMessage()), e.httpStatus());
            return null;
        }
        Compression compression = null;
        if (head.encoding() != null && !"identity".equals(head.encoding())) {
            compression = Compression.of(head.encoding(), owner.compressionBudget());
            if (compression == null) {
                refuse(
                        id,
                        endsStream,
                        Status.UNIMPLEMENTED.withDescription(
                                "grpc: Decompressor is not installed for grpc-encoding \"" + head.encoding() + "\""),
                        0);
                return null;
            }
        }
        ServerMethodDefinition<?, ?> method = owner.methods().lookupMethod(head.method(), head.authority());
        if (method == null) {
            refuse(id, endsStream, Status.UNIMPLEMENTED.withDescription("unknown method " + head.method()), 0);
            return null;
        }
        ServerStreamTracer tracer = owner.tracers().newServerStreamTracer(head.method(), head.metadata());
        Context.CancellableContext context = contextOf(tracer, head.timeoutNanos());
        GrpcStream stream = new GrpcStream(this, id, head, method, tracer, context, compression, held);
        streams.put(id, stream);
        if (head.timeoutNanos() >= 0) {
            context.addListener(late -> onLoop(() -> expire(stream)), Runnable::run);
        }
        stream.start(head.metadata());
        if (endsStream) {
            stream.end();
        }
        return stream;
    }

    private Context.CancellableContext contextOf(ServerStreamTracer tracer, long timeoutNanos) {
        Context context = tracer.filterContext(owner.context());
        return timeoutNanos < 0
                ? context.withCancellation()
                : context.withDeadlineAfter(
                        timeoutNanos, TimeUnit.NANOSECONDS, context().executor());
    }

    /** Called when the context of a call ends. If the call is still open, its deadline has passed. */
    private void expire(GrpcStream stream) {
        if (streams.get(stream.id) == stream) {
            resetStream(stream, Http2.CANCEL, Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded"));
        }
    }

    /** Answers a request that does not become a call. */
    private void refuse(int id, boolean endsStream, Status status, int httpStatus) {
        writer().headers(id, true, to -> {
            if (httpStatus == 0) {
                HeaderWriter.writeHeaders(to, new Metadata());
            } else {
                HeaderWriter.writeHttpError(to, httpStatus);
            }
            HeaderWriter.writeTrailers(to, status, new Metadata());
        });
        if (!endsStream) {
            writeReset(id, Http2.NO_ERROR);
        }
    }

    @Override
    public void reset(int id) throws Http2ProtocolException {
        ConnectionStream stream = streams.get(id);
        if (stream != null) {
            stream.cancel(Status.CANCELLED.withDescription("call cancelled by client"));
        } else if (isIdle(id)) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "RST_STREAM frame on idle stream");
        }
    }

    @Override
    public void setting(int id, long value) throws Http2ProtocolException {
        switch (id) {
            case Http2.SETTINGS_ENABLE_PUSH -> {
                if (value > 1) {
                    throw Http2ProtocolException.ofConnection(
                            Http2.PROTOCOL_ERROR, "invalid SETTINGS_ENABLE_PUSH: " + value);
                }
            }
            case Http2.SETTINGS_INITIAL_WINDOW_SIZE -> {
                if (value > Http2.WINDOW_MAX) {
                    throw Http2ProtocolException.ofConnection(
                            Http2.FLOW_CONTROL_ERROR, "flow-control window exceeds 2^31-1 bytes");
                }
                windowsChanged |= value > initialSendWindow;
                initialSendWindow = (int) value;
            }
            case Http2.SETTINGS_MAX_FRAME_SIZE -> {
                if (value < Http2.MIN_FRAME_BYTES_MAX || value > Http2.MAX_FRAME_BYTES_MAX) {
                    throw Http2ProtocolException.ofConnection(
                            Http2.PROTOCOL_ERROR, "invalid SETTINGS_MAX_FRAME_SIZE: " + value);
                }
                // Accepted but not used: with longer frames, one response would delay all others.
            }
            default -> {
                // Other settings have no effect. The size of the header table has none because the server does not use
                // that table.
            }
        }
    }

    /** Once for each turn, however many SETTINGS frames it had, because it visits every stream. */
    private void tellStreamsOfWindow() {
        windowsChanged = false;
        try {
            for (ConnectionStream stream : streams.values()) {
                stream.adjustSendWindow(0);
            }
        } catch (Http2ProtocolException e) {
            // An error that a SETTINGS frame causes is an error of the connection.
            handleViolation(Http2ProtocolException.ofConnection(e.error(), String.valueOf(e.getMessage())));
        }
    }

    @Override
    public void settingsEnd() {
        writer().settingsAcknowledgement();
    }

    @Override
    public void ping(long payload, boolean acknowledges) throws Http2ProtocolException {
        if (!acknowledges) {
            if (pings.isTooMany(!streams.isEmpty(), System.nanoTime())) {
                throw Http2ProtocolException.ofConnection(Http2.ENHANCE_YOUR_CALM, "too_many_pings");
            }
            if (payload == BandwidthProbes.PAYLOAD) {
                probes.onProbe();
            } else {
                writer().ping(payload, true);
            }
        } else if (payload == DRAIN_PING && draining) {
            refuseNewStreams();
        }
    }

    @Override
    public void windowUpdate(int id, int increment) throws Http2ProtocolException {
        if (id == 0) {
            if (increment == 0) {
                throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "WINDOW_UPDATE frame with increment 0");
            }
            if ((long) sendWindow + increment > Http2.WINDOW_MAX) {
                throw Http2ProtocolException.ofConnection(
                        Http2.FLOW_CONTROL_ERROR, "flow-control window exceeds 2^31-1 bytes");
            }
            sendWindow += increment;
            return;
        }
        ConnectionStream stream = streams.get(id);
        if (stream == null && isIdle(id)) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "WINDOW_UPDATE frame on idle stream");
        }
        if (increment == 0) {
            // Such a frame is wrong in every state of the stream, so check it after the end of the call too.
            throw Http2ProtocolException.ofStream(id, Http2.PROTOCOL_ERROR, "WINDOW_UPDATE frame with increment 0");
        }
        if (stream != null) {
            stream.adjustSendWindow(increment);
        }
    }

    // Outbound

    int initialSendWindow() {
        return initialSendWindow;
    }

    /** Returns how many bytes of data one frame may carry now; 0 if data has to wait. */
    int writableNow() {
        if (ended || !context().channel().isWritable()) {
            return 0;
        }
        return Math.max(0, Math.min(sendWindow, Http2.MIN_FRAME_BYTES_MAX));
    }

    /** Has the stream write when there is room. */
    void queue(ConnectionStream stream) {
        queue.add(stream);
    }

    /** The number of streams that wait for room, including some that have ended. */
    int queuedStreams() {
        return queue.size();
    }

    void remove(ConnectionStream stream) {
        streams.remove(stream.id);
        // A queue that the client's window holds up keeps the streams that have ended. Each sweep at least halves it.
        if (queue.size() > 2 * streams.size()) {
            queue.removeIf(queued -> streams.get(queued.id) != queued);
        }
        endIfDone();
    }

    RequestMemory.Share memory() {
        return Objects.requireNonNull(intake).memory();
    }

    ResponseBacklog.Share backlog() {
        return backlog;
    }

    /** Has the connection check its waiting responses, again and again until there are none. */
    void scheduleStallCheck() {
        if (nextCheck == null && !ended) {
            nextCheck = eventLoop()
                    .schedule(() -> run(this::checkStall), ResponseBacklog.CHECK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void checkStall() {
        nextCheck = null;
        boolean sent = sentSinceCheck;
        sentSinceCheck = false;
        for (ConnectionStream stream : new ArrayList<>(streams.values())) {
            stream.checkStall(sent);
        }
        // Other connections may have made room.
        signalRoom();
    }

    /** Called when a stream was not ready because the connection is crowded with responses. */
    void awaitRoom() {
        roomAwaited = true;
        signalRoom();
    }

    void signalRoom() {
        if (roomAwaited && !backlog.isCrowded()) {
            roomAwaited = false;
            streams.values().forEach(ConnectionStream::onRoom);
        } else if (roomAwaited) {
            scheduleStallCheck();
        }
    }

    /** Begins a DATA frame. The caller must write its bytes to the returned buffer. */
    ByteBuf beginData(int id, int bytes) {
        pings.reset();
        probes.beforeData(bytes);
        return writer().data(id, bytes);
    }

    /** Takes the bytes of a DATA frame off the connection's send window. */
    void sent(int bytes) {
        sendWindow -= bytes;
        sentSinceCheck = true;
    }

    void writeHeaders(int id, Metadata metadata) {
        pings.reset();
        writer().headers(id, false, to -> HeaderWriter.writeHeaders(to, metadata));
    }

    /** Writes the headers of a response to a request that is not a gRPC call. */
    void writeHttpHeaders(int id, int status, Map<String, String> headers) {
        pings.reset();
        writer().headers(id, false, to -> HeaderWriter.writeHttpResponse(to, status, headers));
    }

    /** Ends such a response. */
    void writeEnd(int id) {
        writer().dataEnd(id);
    }

    /** Ends a call. Writes the headers too if they have not been sent. */
    void writeTrailers(int id, boolean headersSent, Status status, Metadata metadata) {
        pings.reset();
        writer().headers(id, true, to -> {
            if (!headersSent) {
                HeaderWriter.writeHeaders(to, new Metadata());
            }
            HeaderWriter.writeTrailers(to, status, metadata);
        });
    }

    void writeReset(int id, int error) {
        writer().reset(id, error);
    }

    void writeWindowUpdate(int id, int increment) {
        writer().windowUpdate(id, increment);
    }
}
