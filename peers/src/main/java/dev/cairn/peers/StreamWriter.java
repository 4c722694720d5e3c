package dev.cairn.peers;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.gotext.GoErrors;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Message;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sending side of one stream to one peer: a bounded queue, and the connection on which the peer has requested the
 * stream, if there is one.
 *
 * <p>{@link #offer} and {@link #flush} may be called by any thread; each connection is confined to its event loop. A
 * new connection replaces the previous one.
 *
 * <p>All queued messages are combined into a few large writes and one flush. Nothing is encoded while the connection is
 * not writable. So its buffers hold at most its water mark and one message, and the queue holds only references to data
 * that the log keeps anyway. A connection on which no write completes within the write timeout is closed, since the
 * peer has gone without closing it.
 */
final class StreamWriter {
    private static final Logger LOG = LoggerFactory.getLogger(StreamWriter.class);

    static final int QUEUE_MESSAGES_MAX = 4096;

    /** The approximate size of a write when many messages are queued. */
    private static final int WRITE_BYTES = 256 << 10;

    // Estimates of what a message and an entry take besides the payload. The buffer grows if they are too low.
    private static final long MESSAGE_HEAD_BYTES = 128;
    private static final long ENTRY_HEAD_BYTES = 32;

    private static final int HEARTBEAT_BYTES = 64;

    private final StreamKind kind;
    private final Peer.Link link;
    private final ArrayBlockingQueue<Message> queue = new ArrayBlockingQueue<>(QUEUE_MESSAGES_MAX);
    private final Object lock = new Object();
    private volatile @Nullable Connection attached;

    @GuardedBy("lock")
    private boolean stopped;

    StreamWriter(Peer.Link link, StreamKind kind) {
        this.link = link;
        this.kind = kind;
    }

    /** Whether the peer has opened the stream. */
    boolean isAttached() {
        return attached != null;
    }

    /** Queues a message; returns false if the queue is full. {@link #flush} sends it. */
    boolean offer(Message message) {
        return queue.offer(message);
    }

    /** Schedules sending of the queued messages. */
    void flush() {
        Connection current = attached;
        if (current != null && !queue.isEmpty()) {
            current.wake();
        }
    }

    /**
     * Starts to write to the response on this channel, whose header has been sent. Called on the channel's event loop.
     * The channel must no longer encode HTTP.
     *
     * @return the connection, which the channel's handler must inform of the channel's events
     */
    Connection attach(Channel channel) {
        Connection connection = new Connection(channel);
        Connection before;
        boolean refused;
        boolean lost;
        synchronized (lock) {
            refused = stopped;
            before = attached;
            lost = dropQueue();
            if (!refused) {
                attached = connection;
            }
        }
        if (refused) {
            connection.end();
            return connection;
        }
        reportLost(lost);
        if (before != null) {
            LOG.atWarn()
                    .setMessage("closed TCP streaming connection with remote peer")
                    .addKeyValue("stream-writer-type", kind.title())
                    .addKeyValue(
                            "local-member-id", Long.toHexString(link.config().localId()))
                    .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                    .log();
            before.end();
        }
        connection.start();
        link.status().activate();
        LOG.atInfo()
                .setMessage("established TCP streaming connection with remote peer")
                .addKeyValue("stream-writer-type", kind.title())
                .addKeyValue("local-member-id", Long.toHexString(link.config().localId()))
                .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                .log();
        return connection;
    }

    /** Ends the stream permanently. */
    void stop() {
        Connection current;
        synchronized (lock) {
            stopped = true;
            current = attached;
            attached = null;
            queue.clear();
        }
        if (current != null) {
            current.end();
        }
    }

    private void detach(Connection connection, String reason) {
        boolean lost;
        synchronized (lock) {
            if (attached != connection) {
                return;
            }
            attached = null;
            lost = dropQueue();
        }
        reportLost(lost);
        link.status().deactivate(kind.title(), "write", reason);
        LOG.atWarn()
                .setMessage("lost TCP streaming connection with remote peer")
                .addKeyValue("stream-writer-type", kind.title())
                .addKeyValue("local-member-id", Long.toHexString(link.config().localId()))
                .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                .addKeyValue("error", reason)
                .log();
    }

    /**
     * Messages queued for one connection are not sent on the next. The Raft core is informed and sends again what is
     * needed.
     */
    private void reportLost(boolean lost) {
        if (lost) {
            link.host().reportUnreachable(link.peer());
        }
    }

    private boolean dropQueue() {
        boolean lost = !queue.isEmpty();
        queue.clear();
        return lost;
    }

    /** One attached connection. Confined to the channel's event loop, except for {@link #wake} and {@link #end}. */
    final class Connection implements Runnable {
        private final Channel channel;
        private final StreamEncoder encoder = kind.encoder();
        private final AtomicBoolean scheduled = new AtomicBoolean();
        private @Nullable Future<?> heartbeat;
        private int writesInFlight;
        private long progressNanos;

        private Connection(Channel channel) {
            this.channel = channel;
        }

        private void start() {
            long interval = link.config().heartbeatInterval().toNanos();
            heartbeat =
                    channel.eventLoop().scheduleAtFixedRate(this::heartbeat, interval, interval, TimeUnit.NANOSECONDS);
        }

        private void wake() {
            if (scheduled.compareAndSet(false, true)) {
                channel.eventLoop().execute(this);
            }
        }

        /** Runs on the event loop after {@link #wake}. */
        @Override
        public void run() {
            scheduled.set(false);
            drain();
        }

        /** Writes the queued messages. Called when the channel became writable, or when messages were queued. */
        void drain() {
            boolean written = false;
            while (attached == this && !queue.isEmpty() && channel.isWritable()) {
                List<Message> batch = new ArrayList<>();
                long bytes = takeBatch(batch);
                if (batch.isEmpty()) {
                    break;
                }
                ByteBuf out = HttpChunks.begin(channel.alloc(), (int) Math.min(bytes, MessageFormat.MESSAGE_BYTES_MAX));
                try {
                    for (Message message : batch) {
                        encoder.encode(message, out);
                    }
                } catch (IllegalArgumentException e) {
                    // The message exceeds the size limit, and a part of it may have been encoded, so the connection
                    // cannot be used any more.
                    out.release();
                    failed(GoErrors.text(e));
                    return;
                }
                write(out);
                written = true;
            }
            if (written) {
                channel.flush();
            }
        }

        /** Takes the messages of one write. Returns a capacity for them, because a buffer that grows is copied. */
        private long takeBatch(List<Message> batch) {
            long bytes = 0;
            Message message;
            while (bytes < WRITE_BYTES && (message = queue.poll()) != null) {
                batch.add(message);
                bytes += MESSAGE_HEAD_BYTES
                        + message.context().size()
                        + ENTRY_HEAD_BYTES * message.entries().size()
                        + Entry.payloadBytes(message.entries());
            }
            return bytes;
        }

        private void heartbeat() {
            if (attached != this) {
                return;
            }
            if (writesInFlight > 0) {
                if (System.nanoTime() - progressNanos
                        > link.config().writeTimeout().toNanos()) {
                    failed("no write completed within "
                            + link.config().writeTimeout().toMillis() + " ms");
                }
                // No heartbeat is needed: the pending data replaces it.
                return;
            }
            ByteBuf out = HttpChunks.begin(channel.alloc(), HEARTBEAT_BYTES);
            encoder.encode(LinkHeartbeat.MESSAGE, out);
            write(out);
            channel.flush();
        }

        private void write(ByteBuf out) {
            int bytes = out.readableBytes();
            if (writesInFlight++ == 0) {
                progressNanos = System.nanoTime();
            }
            ChannelFuture write = channel.write(HttpChunks.finish(out));
            write.addListener((ChannelFutureListener) done -> {
                writesInFlight--;
                progressNanos = System.nanoTime();
                if (done.isSuccess()) {
                    link.listener().sent(link.peer(), bytes);
                } else {
                    failed(GoErrors.text(done.cause()));
                }
            });
        }

        private void failed(String reason) {
            if (attached == this) {
                link.listener().sendFailed(link.peer());
                link.host().reportUnreachable(link.peer());
            }
            closed(reason);
            channel.close();
        }

        /** The channel is closed, or about to be closed. */
        void closed(String reason) {
            stopHeartbeat();
            detach(this, reason);
        }

        /** Ends the stream from this side. */
        private void end() {
            channel.eventLoop().execute(() -> {
                stopHeartbeat();
                channel.writeAndFlush(HttpChunks.last()).addListener(ChannelFutureListener.CLOSE);
                // The connection must also be closed if the peer takes no more data.
                channel.eventLoop()
                        .schedule(
                                () -> channel.close(),
                                link.config().writeTimeout().toNanos(),
                                TimeUnit.NANOSECONDS);
            });
        }

        private void stopHeartbeat() {
            Future<?> running = heartbeat;
            heartbeat = null;
            if (running != null) {
                running.cancel(false);
            }
        }
    }
}
