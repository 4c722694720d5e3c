package dev.cairn.peers;

import static java.util.Objects.requireNonNull;

import dev.cairn.gotext.GoErrors;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends messages to a member with one POST request each, on a few connections. Used while the member has not opened a
 * stream, and for members that are not peers yet. {@link #offer} and {@link #flush} may be called by any thread; the
 * rest is confined to one event loop.
 *
 * <p>Usually it bridges only the start of a member, when each TLS handshake delays the streams. So it uses one
 * connection until that has delivered more messages than the queue holds, and again after a failure.
 */
final class Pipeline {
    private static final Logger LOG = LoggerFactory.getLogger(Pipeline.class);

    static final int QUEUE_MESSAGES_MAX = 64;
    private static final int CONNECTIONS = 4;
    private static final String PATH = "/raft";

    private static final int RESPONSE_BYTES_MAX = 64 << 10;

    private final Peer.Link link;
    private final Duration limit;
    private final ArrayBlockingQueue<Message> queue = new ArrayBlockingQueue<>(QUEUE_MESSAGES_MAX);
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final List<PeerHttpConnection> connections = new ArrayList<>(CONNECTIONS);
    private boolean stopped;

    /** Whether the last response said that the peer belongs to another cluster. */
    private boolean inOtherCluster;

    /** Messages delivered since the last failure. */
    private long delivered;

    /** Sent in place of the queued heartbeat. Reads cause so many that they would keep appends out of the queue. */
    private volatile @Nullable Message newestHeartbeat;

    Pipeline(Peer.Link link) {
        this.link = link;
        this.limit = link.config().dialTimeout().plus(link.config().readTimeout());
        for (int i = 0; i < CONNECTIONS; i++) {
            connections.add(new PeerHttpConnection(link.loop(), link.connector(), RESPONSE_BYTES_MAX));
        }
    }

    /** Queues a message; returns false if the queue is full. {@link #flush} sends it. */
    boolean offer(Message message) {
        if (message.type() == MessageType.HEARTBEAT) {
            newestHeartbeat = message;
            return queue.stream().anyMatch(queued -> queued.type() == MessageType.HEARTBEAT) || queue.offer(message);
        }
        return queue.offer(message);
    }

    /** Schedules sending of the queued messages. */
    void flush() {
        if (!queue.isEmpty() && scheduled.compareAndSet(false, true)) {
            link.loop().execute(() -> {
                scheduled.set(false);
                pump();
            });
        }
    }

    void stop() {
        link.loop().execute(() -> {
            stopped = true;
            queue.clear();
            connections.forEach(PeerHttpConnection::close);
        });
    }

    private void pump() {
        for (PeerHttpConnection connection : delivered > QUEUE_MESSAGES_MAX ? connections : connections.subList(0, 1)) {
            while (!stopped && !connection.isBusy()) {
                Message message = queue.poll();
                if (message == null) {
                    return;
                }
                post(connection, message.type() == MessageType.HEARTBEAT ? requireNonNull(newestHeartbeat) : message);
            }
        }
    }

    private void post(PeerHttpConnection connection, Message message) {
        PeerUrl url = link.picker().pick();
        ByteBuf body;
        int bytes;
        try {
            bytes = MessageFormat.sizeOf(message);
            body = ByteBufAllocator.DEFAULT.ioBuffer(bytes);
            MessageFormat.write(message, body);
        } catch (IllegalArgumentException e) {
            failed(message, url, GoErrors.text(e));
            return;
        }
        HttpHeaders headers = new DefaultHttpHeaders().set("Content-Type", "application/protobuf");
        PeerHeaders.introduce(headers, link.config(), link.claims());
        // A proposal that arrives twice is applied twice.
        boolean idempotent = message.type() != MessageType.PROP;
        connection.request(url, HttpMethod.POST, PATH, headers, body, idempotent, limit, result -> {
            if (PostOutcome.isMemberRemoved(result) && !stopped) {
                link.host().removedFromCluster(link.peer());
            }
            String failure = PostOutcome.failure(result);
            reportClusterMismatch(result);
            if (failure != null) {
                failed(message, url, failure);
            } else {
                delivered++;
                link.status().activate();
                link.listener().sent(link.peer(), bytes);
                if (message.type() == MessageType.SNAP) {
                    link.host().reportSnapshot(message.to(), true);
                }
            }
            // Scheduled instead of called directly: immediate failures would cause recursion.
            if (!stopped) {
                flush();
            }
        });
    }

    /** Programs that run etcd as a child match this line. It is logged once for each series of such responses. */
    private void reportClusterMismatch(PeerHttpConnection.Result result) {
        if (result instanceof PeerHttpConnection.Result.Response response) {
            boolean mismatch = PeerHeaders.CLUSTER_ID_MISMATCH.equals(PostOutcome.failure(result));
            if (mismatch && !inOtherCluster) {
                LOG.atError()
                        .setMessage("request sent was ignored due to cluster ID mismatch")
                        .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                        .addKeyValue(
                                "remote-peer-cluster-id", response.headers().get(PeerHeaders.CLUSTER_ID, ""))
                        .addKeyValue(
                                "local-member-cluster-id",
                                Long.toHexString(link.config().clusterId()))
                        .log();
            }
            inOtherCluster = mismatch;
        }
    }

    private void failed(Message message, PeerUrl url, String reason) {
        if (stopped) {
            return;
        }
        delivered = 0;
        link.picker().unreachable(url);
        link.status().deactivate("pipeline", "write", reason);
        LOG.atDebug()
                .setMessage("failed to post Raft message")
                .addKeyValue("remote-peer-id", Long.toHexString(link.peer()))
                .addKeyValue("message-type", message.type().wireName())
                .addKeyValue("error", reason)
                .log();
        link.listener().sendFailed(link.peer());
        link.host().reportUnreachable(message.to());
        if (message.type() == MessageType.SNAP) {
            link.host().reportSnapshot(message.to(), false);
        }
    }
}
