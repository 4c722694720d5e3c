package dev.cairn.peers;

import dev.cairn.gotext.GoErrors;
import dev.cairn.incident.Incident;
import dev.cairn.raft.message.Message;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.threads.ThreadOwner;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObjectAggregator;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Locale;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends snapshots to one peer, one at a time, each on its own connection so that no other message waits for it.
 * {@link #submit} and {@link #stop} may be called by any thread; the rest is confined to one event loop. The transport
 * limits the number of waiting snapshots.
 *
 * <p>At most one chunk of a database is in memory. A job on the host's executor reads it, the event loop writes it, and
 * the next one is read when the connection has taken it.
 */
final class SnapshotSender {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

    private static final int CHUNK_BYTES = 256 << 10;
    private static final int RESPONSE_BYTES_MAX = 64 << 10;

    /** A transfer is aborted if the peer takes no chunk for this time. */
    private static final Duration STALL_LIMIT = Duration.ofSeconds(30);

    /** The peer may have to sync gigabytes to its disk before it responds. */
    private static final Duration RESPONSE_LIMIT = Duration.ofMinutes(5);

    /** The pause after the second failure in a row, for example on a full disk. It doubles up to the limit. */
    private static final Duration PAUSE_MIN = Duration.ofMillis(500);

    private static final int PAUSE_DOUBLINGS_MAX = 4;

    private final Peer.Link link;
    private final Executor blocking;
    private final Runnable ended;
    private final ArrayDeque<SnapshotSource> waiting = new ArrayDeque<>();
    private @Nullable Transfer current;
    private boolean stopped;

    /** The transfers since the last successful one that have failed after they had sent a part of their database. */
    private int failures;

    /** @param ended run once for each submitted snapshot */
    SnapshotSender(Peer.Link link, Executor blocking, Runnable ended) {
        this.link = link;
        this.blocking = blocking;
        this.ended = ended;
    }

    void submit(SnapshotSource source) {
        link.loop().execute(() -> {
            waiting.add(source);
            next();
        });
    }

    void stop() {
        link.loop().execute(() -> {
            stopped = true;
            Transfer running = current;
            if (running != null) {
                running.fail("stopped");
            }
            next();
        });
    }

    private void next() {
        while (current == null) {
            SnapshotSource source = waiting.poll();
            if (source == null) {
                return;
            }
            Transfer transfer = new Transfer(source);
            current = transfer;
            if (stopped) {
                transfer.fail("stopped");
            } else {
                transfer.start();
            }
        }
    }

    /** The transfer of one snapshot. */
    private final class Transfer {
        private final SnapshotSource source;
        private final Message message;
        private final PeerUrl url = link.picker().pick();
        private final byte[] chunk = new byte[CHUNK_BYTES];
        private final long begunNanos = System.nanoTime();
        private @Nullable Channel channel;
        private @Nullable Future<?> timer;
        private long sentBytes;
        private boolean begun;
        private boolean over;
        private boolean delivered;

        /** Used by jobs only, of which at most one runs at a time. */
        private @Nullable InputStream database;

        private boolean jobRunning;

        Transfer(SnapshotSource source) {
            this.source = source;
            this.message = source.message();
        }

        void start() {
            begun = true;
            link.listener().snapshotSendBegun(link.peer());
            LOG.atInfo()
                    .setMessage("sending database snapshot")
                    .addKeyValue("format", source.format().name().toLowerCase(Locale.ROOT))
                    .addKeyValue("snapshot-index", index())
                    .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                    .log();
            link.connector()
                    .connect(
                            link.loop(),
                            url,
                            pipeline -> pipeline.addLast(
                                    new HttpObjectAggregator(RESPONSE_BYTES_MAX), new ResponseHandler()))
                    .addListener(done -> {
                        if (!done.isSuccess()) {
                            fail(GoErrors.text(done.cause()));
                            return;
                        }
                        Channel connected = (Channel) done.getNow();
                        if (over) {
                            connected.close();
                            return;
                        }
                        channel = connected;
                        writeHead(connected);
                    });
        }

        private long index() {
            var snapshot = message.snapshot();
            return snapshot == null ? 0 : snapshot.metadata().index();
        }

        private void writeHead(Channel to) {
            HttpRequest request = new DefaultHttpRequest(
                    HttpVersion.HTTP_1_1, HttpMethod.POST, source.format().path());
            request.headers().set("Host", url.authority());
            request.headers().set("Content-Type", "application/octet-stream");
            request.headers().set("Transfer-Encoding", "chunked");
            PeerHeaders.introduce(request.headers(), link.config(), link.claims());
            to.write(request);
            ByteBuf head = to.alloc().ioBuffer();
            MessageStreamFormat.write(message, head);
            write(to, head);
        }

        /** Writes a part of the body, and reads the next one when it has been sent. */
        private void write(Channel to, ByteBuf part) {
            int bytes = part.readableBytes();
            limit(STALL_LIMIT, "no progress");
            to.writeAndFlush(new DefaultHttpContent(part)).addListener((ChannelFutureListener) written -> {
                if (!written.isSuccess()) {
                    fail(GoErrors.text(written.cause()));
                    return;
                }
                sentBytes += bytes;
                link.listener().sent(link.peer(), bytes);
                readChunk(to);
            });
        }

        private void readChunk(Channel to) {
            if (over) {
                return;
            }
            jobRunning = true;
            try {
                blocking.execute(() -> {
                    int count = 0;
                    String failure = null;
                    try {
                        InputStream in = database;
                        if (in == null) {
                            in = source.open();
                            database = in;
                        }
                        count = in.readNBytes(chunk, 0, chunk.length);
                    } catch (IOException | RuntimeException e) {
                        failure = GoErrors.text(e);
                    }
                    int bytes = count;
                    String reason = failure;
                    link.loop().execute(() -> chunkRead(to, bytes, reason));
                });
            } catch (RejectedExecutionException e) {
                jobRunning = false;
                fail(GoErrors.text(e));
            }
        }

        private void chunkRead(Channel to, int bytes, @Nullable String failure) {
            jobRunning = false;
            if (over) {
                release();
            } else if (failure != null) {
                fail(failure);
            } else if (bytes > 0) {
                write(to, Unpooled.wrappedBuffer(chunk, 0, bytes));
            } else {
                limit(RESPONSE_LIMIT, "no response");
                to.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
            }
        }

        private void limit(Duration limit, String what) {
            stopTimer();
            timer = link.loop()
                    .schedule(
                            () -> fail(what + " within " + limit.toSeconds() + " s"),
                            limit.toNanos(),
                            TimeUnit.NANOSECONDS);
        }

        private void stopTimer() {
            Future<?> running = timer;
            timer = null;
            if (running != null) {
                running.cancel(false);
            }
        }

        void responded(PeerHttpConnection.Result result) {
            if (PostOutcome.isMemberRemoved(result)) {
                link.host().removedFromCluster(link.peer());
            }
            if (result instanceof PeerHttpConnection.Result.Response response
                    && response.status() == SnapshotReceiver.DAMAGED_CONTENT) {
                source.refusedAsDamaged();
            }
            String failure = PostOutcome.failure(result);
            if (failure == null) {
                delivered = true;
                end("");
            } else {
                fail(failure);
            }
        }

        void fail(String reason) {
            if (!over) {
                end(reason);
            }
        }

        private void end(String failure) {
            over = true;
            stopTimer();
            Channel used = channel;
            if (used != null) {
                used.close();
            }
            if (begun) {
                link.listener().snapshotSendEnded(link.peer(), delivered, System.nanoTime() - begunNanos);
            }
            if (delivered) {
                link.status().activate();
                LOG.atInfo()
                        .setMessage("sent database snapshot")
                        .addKeyValue("snapshot-index", index())
                        .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                        .addKeyValue("bytes", sentBytes)
                        .log();
            } else {
                ThreadOwner.report(
                        Incident.SNAPSHOT_NOT_SENT, "peer " + Long.toHexString(link.peer()) + ": " + failure);
                LOG.atWarn()
                        .setMessage("failed to send database snapshot")
                        .addKeyValue("snapshot-index", index())
                        .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                        .addKeyValue("bytes", sentBytes)
                        .addKeyValue("error", failure)
                        .log();
                link.picker().unreachable(url);
                link.status().deactivate("sendMsgSnap", "post", failure);
                link.listener().sendFailed(link.peer());
                link.host().reportUnreachable(message.to());
            }
            report();
            if (!jobRunning) {
                release();
            }
        }

        /** Raft sends the next snapshot as soon as it knows of a failure, so a pause delays that report. */
        private void report() {
            boolean wasCostly = !delivered && !stopped && sentBytes >= CHUNK_BYTES;
            failures = delivered ? 0 : failures + (wasCostly ? 1 : 0);
            if (wasCostly && failures > 1) {
                long pauseNanos = PAUSE_MIN.toNanos() << Math.min(failures - 2, PAUSE_DOUBLINGS_MAX);
                link.loop()
                        .schedule(
                                () -> link.host().reportSnapshot(message.to(), false),
                                pauseNanos,
                                TimeUnit.NANOSECONDS);
            } else {
                link.host().reportSnapshot(message.to(), delivered);
            }
        }

        /** Closes the database on the executor that read it. Called only when no job uses it. */
        private void release() {
            boolean was = delivered;
            Runnable closing = () -> {
                InputStream in = database;
                if (in != null) {
                    try {
                        in.close();
                    } catch (IOException e) {
                        LOG.atWarn()
                                .setMessage("failed to close sent database snapshot")
                                .addKeyValue("error", GoErrors.text(e))
                                .log();
                    }
                }
                source.release(was);
            };
            try {
                blocking.execute(closing);
            } catch (RejectedExecutionException e) {
                // The host is stopping.
                closing.run();
            }
            ended.run();
            current = null;
            next();
        }

        private final class ResponseHandler extends SimpleChannelInboundHandler<FullHttpResponse> {
            private @Nullable String failure;

            @Override
            protected void channelRead0(ChannelHandlerContext ctx, FullHttpResponse response) {
                if (!over) {
                    responded(new PeerHttpConnection.Result.Response(
                            response.status().code(), response.content().toString(StandardCharsets.UTF_8)));
                }
            }

            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                OutOfMemory.check(cause);
                failure = GoErrors.text(cause);
                ctx.close();
            }

            @Override
            public void channelInactive(ChannelHandlerContext ctx) {
                String reason = failure;
                fail(reason == null ? "EOF" : reason);
            }
        }
    }
}
