package dev.cairn.http2;

import dev.cairn.serving.FullSocket;
import dev.cairn.serving.SocketIntake;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The state of a connection, with its one timer: for the first settings, for keep-alive, and for the end. Confined to
 * the connection's event loop.
 */
final class Lifecycle {
    private static final long DRAIN_PING = 0xca18_d8a1L;
    private static final long KEEP_ALIVE_PING = 0xca18_a11eL;
    private static final long DRAIN_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A connection only moves down this list. It can end in every state. */
    private enum State {
        /** The client has not sent its settings. */
        OPENING,
        SERVING,
        /** Calls continue, and new ones are accepted until the client has seen the GOAWAY frame. */
        DRAINING,
        /** Calls continue, and new ones are ignored. The connection ends with its last call. */
        REFUSING,
        ENDED
    }

    private final ChannelHandlerContext ctx;
    private final GrpcSettings settings;
    private final SocketIntake intake;
    private final OutboundFrames out;
    private final Collection<ConnectionStream> streams;

    private State state = State.OPENING;
    private int lastStream;
    private int lastAcceptedStream = Integer.MAX_VALUE;
    private @Nullable Future<?> timer;
    private long aliveNanos = System.nanoTime();

    Lifecycle(
            ChannelHandlerContext ctx,
            GrpcSettings settings,
            SocketIntake intake,
            OutboundFrames out,
            Collection<ConnectionStream> streams) {
        this.ctx = ctx;
        this.settings = settings;
        this.intake = intake;
        this.out = out;
        this.streams = streams;
    }

    /** Sends the server's settings, and starts the time limit for those of the client. */
    void open() {
        FrameWriter to = out.writer;
        if (settings.concurrentStreamsMax() < Integer.MAX_VALUE) {
            to.settings(
                    Http2.SETTINGS_MAX_CONCURRENT_STREAMS,
                    settings.concurrentStreamsMax(),
                    Http2.SETTINGS_INITIAL_WINDOW_SIZE,
                    ReceiveWindows.STREAM_BYTES,
                    Http2.SETTINGS_MAX_HEADER_LIST_SIZE,
                    settings.metadataBytesMax());
        } else {
            to.settings(
                    Http2.SETTINGS_INITIAL_WINDOW_SIZE,
                    ReceiveWindows.STREAM_BYTES,
                    Http2.SETTINGS_MAX_HEADER_LIST_SIZE,
                    settings.metadataBytesMax());
        }
        to.windowUpdate(0, ReceiveWindows.CONNECTION_BYTES - Http2.INITIAL_WINDOW);
        to.flush();
        schedule(settings.settingsLimit().toNanos(), this::endUnlessServing);
    }

    void onSettings() {
        if (state == State.OPENING) {
            state = State.SERVING;
        }
    }

    boolean isEnded() {
        return state == State.ENDED;
    }

    void onStreamOpened(int id) {
        lastStream = Math.max(lastStream, id);
    }

    /** Whether the client has never opened this stream. */
    boolean isIdle(int id) {
        return id > lastStream || (id & 1) == 0;
    }

    /** Whether the stream came after the last GOAWAY frame. */
    boolean ignores(int id) {
        return id > lastAcceptedStream;
    }

    /** The client has sent something, or has made room in a full socket, where a ping may still wait behind data. */
    void onSignOfLife() {
        aliveNanos = System.nanoTime();
    }

    void onPingAcknowledged(long payload) {
        if (payload == DRAIN_PING) {
            refuseNewStreams();
        }
    }

    private void endUnlessServing() {
        if (state == State.SERVING) {
            startKeepAlive();
        } else {
            endAtOnce();
        }
    }

    private void startKeepAlive() {
        if (settings.keepsAlive()) {
            schedule(Math.max(0, aliveNanos + settings.keepAlive().toNanos() - System.nanoTime()), this::keepAlive);
        }
    }

    private void keepAlive() {
        if (System.nanoTime() - aliveNanos < settings.keepAlive().toNanos()) {
            startKeepAlive();
            return;
        }
        long asked = System.nanoTime();
        out.writer.ping(KEEP_ALIVE_PING, false);
        out.writer.flush();
        schedule(settings.keepAliveTimeout().toNanos(), () -> {
            if (aliveNanos - asked < 0 && !FullSocket.isDraining(ctx.channel())) {
                endAtOnce();
            } else {
                startKeepAlive();
            }
        });
    }

    /** Asks the client to open another connection; calls continue. */
    void drain() {
        if (state == State.OPENING || state == State.SERVING) {
            state = State.DRAINING;
            out.writer.goAway(Http2.STREAM_ID_MASK, Http2.NO_ERROR, "");
            out.writer.ping(DRAIN_PING, false);
            schedule(DRAIN_LIMIT_NANOS, this::refuseNewStreams);
        }
    }

    private void refuseNewStreams() {
        if (state == State.DRAINING) {
            state = State.REFUSING;
            lastAcceptedStream = lastStream;
            out.writer.goAway(lastStream, Http2.NO_ERROR, "");
            out.writer.flush();
            endIfDone();
        }
    }

    void endIfDone() {
        if (state == State.REFUSING && streams.isEmpty()) {
            end();
        }
    }

    /** Ends the connection and its calls unless a response waits for the client. */
    void endUnlessSending() {
        if (streams.stream().allMatch(stream -> stream.waitingBytes == 0)) {
            goAway(Http2.NO_ERROR, "");
        }
    }

    /** Tells the client why the connection ends, and ends it. */
    void goAway(int error, String why) {
        out.writer.goAway(lastStream, error, why);
        end();
    }

    /** Ends the connection and all its calls. */
    void cut() {
        out.writer.goAway(lastStream, Http2.NO_ERROR, "");
        endAtOnce();
    }

    /** Closes the socket once the client has the frames that have been written. */
    private void end() {
        if (state == State.ENDED) {
            return;
        }
        state = State.ENDED;
        intake.closeAfter(ctx.writeAndFlush(out.close()));
        if (ctx.channel().isOpen()) {
            // Closes the socket also if the client does not read them.
            schedule(DRAIN_LIMIT_NANOS, () -> ctx.channel().close());
        }
        cancelStreams();
    }

    /** Sends what the socket takes now, and does not wait for the client. */
    private void endAtOnce() {
        end();
        ctx.channel().unsafe().close(ctx.newPromise());
    }

    /** The socket is closed, or will be without another frame. Idempotent. */
    void onClosed() {
        state = State.ENDED;
        cancelTimer();
        out.close().release();
        cancelStreams();
    }

    private void cancelStreams() {
        for (ConnectionStream stream : new ArrayList<>(streams)) {
            stream.cancel(Status.CANCELLED.withDescription("connection closed"));
        }
    }

    private void schedule(long nanos, Runnable task) {
        cancelTimer();
        timer = ctx.executor().schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }
}
