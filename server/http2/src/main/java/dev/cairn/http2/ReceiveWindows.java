package dev.cairn.http2;

import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.PortMemory;
import java.util.Collection;
import java.util.concurrent.TimeUnit;

/**
 * The windows that a connection offers to its client. Confined to the connection's event loop.
 *
 * <p>The window of the connection is reopened at once, so that a stream that waits never holds up another. A stream
 * begins with {@link #STREAM_BYTES}, and gets the window for the rest of a message when that has its memory.
 *
 * <p>A thousand waiting streams would still bring a thousand initial windows. So while any stream waits, the initial
 * window is {@link #NARROW_BYTES}. The client sees that setting before any later window update, so at most one window
 * of the connection arrives under the old setting.
 */
final class ReceiveWindows {
    static final int CONNECTION_BYTES = PortMemory.WINDOW_BYTES;

    /** The default of the protocol. Clients that cannot split a request rely on it. */
    static final int STREAM_BYTES = Http2.INITIAL_WINDOW;

    /** Enough for the length of a message, and for a small request. */
    static final int NARROW_BYTES = 2048;

    /** A stream that receives data. */
    interface Receiver {
        /** Whether the request cannot go on before memory is free. */
        boolean awaitsMemory();

        /** Reopens the stream's window if the stream can take more data. */
        void updateReceiveWindow();
    }

    private final FrameWriter writer;
    private final Turns turns;
    private final Collection<? extends Receiver> streams;
    private int initialBytes = STREAM_BYTES;
    private int consumedBytes;

    ReceiveWindows(FrameWriter writer, Turns turns, Collection<? extends Receiver> streams) {
        this.writer = writer;
        this.turns = turns;
        this.streams = streams;
    }

    /** The initial window of all streams, as last sent to the client. */
    int initialBytes() {
        return initialBytes;
    }

    void onData(int flowBytes) {
        consumedBytes += flowBytes;
        if (consumedBytes >= CONNECTION_BYTES / 2) {
            writer.windowUpdate(0, consumedBytes);
            consumedBytes = 0;
        }
    }

    /** A stream has begun to wait for memory. */
    void narrow() {
        if (initialBytes != NARROW_BYTES) {
            announce(NARROW_BYTES);
            // The setting also shrinks the windows of the streams that may go on.
            streams.forEach(Receiver::updateReceiveWindow);
            widenLater();
        }
    }

    /** Each change makes both sides visit all streams, so the window does not follow every single wait. */
    private void widenLater() {
        turns.schedule(this::widen, ConnectionMemory.CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void widen() {
        if (streams.stream().anyMatch(Receiver::awaitsMemory)) {
            widenLater();
        } else {
            announce(STREAM_BYTES);
        }
    }

    private void announce(int bytes) {
        initialBytes = bytes;
        writer.settings(Http2.SETTINGS_INITIAL_WINDOW_SIZE, bytes);
    }
}
