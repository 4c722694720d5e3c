package dev.cairn.peers;

import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;

/**
 * All channels to one other member. Thread-safe.
 *
 * <p>Appends use the append stream. All other messages, and appends while there is no append stream, use the message
 * stream. The pipeline is used while there is no stream, and always for snapshot messages without a database. So a
 * heartbeat or a vote never waits for log entries, and nothing waits for a snapshot's database, which has its own
 * connection.
 */
final class Peer {
    /**
     * What the streams, the pipeline, the snapshots and the probes to one member share. Thread-safe.
     *
     * @param peer the ID of that member
     * @param loop runs the outgoing connections
     * @param snapshotFormat what that member has asked for when the latest stream was opened, in either direction
     */
    record Link(
            long peer,
            PeerConfig config,
            EventLoop loop,
            PeerConnector connector,
            UrlPicker picker,
            PeerStatus status,
            RaftHost host,
            PeerListener listener,
            AtomicReference<SnapshotFormat> snapshotFormat) {
        Claims claims() {
            return host.admission().claims();
        }
    }

    private final Link link;
    private final UrlPicker probePicker;
    private final StreamWriter appendWriter;
    private final StreamWriter messageWriter;
    private final StreamReader appendReader;
    private final StreamReader messageReader;
    private final Pipeline pipeline;
    private final SnapshotSender snapshots;
    private final Prober prober;

    /** The peer URLs in the peer's latest request for a stream, separated by commas. */
    private volatile String advertised = "";

    Peer(Link link, List<PeerUrl> urls, InboundFilter inboundFilter, Executor blocking, Runnable snapshotEnded) {
        this.link = link;
        probePicker = new UrlPicker(urls);
        appendWriter = new StreamWriter(link, StreamKind.APPEND);
        messageWriter = new StreamWriter(link, StreamKind.MESSAGE);
        appendReader = new StreamReader(link, StreamKind.APPEND, inboundFilter);
        messageReader = new StreamReader(link, StreamKind.MESSAGE, inboundFilter);
        pipeline = new Pipeline(link);
        snapshots = new SnapshotSender(link, blocking, snapshotEnded);
        prober = new Prober(link, probePicker);
    }

    long id() {
        return link.peer();
    }

    void start() {
        appendReader.start();
        messageReader.start();
        prober.start();
    }

    void stop() {
        appendReader.stop();
        messageReader.stop();
        appendWriter.stop();
        messageWriter.stop();
        pipeline.stop();
        snapshots.stop();
        prober.stop();
        link.status().end();
    }

    void update(List<PeerUrl> urls) {
        link.picker().update(urls);
        probePicker.update(urls);
    }

    /** Queues a message; {@link #flush} sends it. */
    void offer(Message message) {
        if (pick(message)) {
            return;
        }
        link.listener().sendFailed(id());
        link.host().reportUnreachable(id());
        if (message.type() == MessageType.SNAP) {
            link.host().reportSnapshot(id(), false);
        }
    }

    private boolean pick(Message message) {
        MessageType type = message.type();
        if (type == MessageType.SNAP) {
            return pipeline.offer(message);
        }
        if (type == MessageType.APP && appendWriter.isAttached()) {
            return appendWriter.offer(message);
        }
        return messageWriter.isAttached() ? messageWriter.offer(message) : pipeline.offer(message);
    }

    /** Sends a link heartbeat if there is a message stream with room for it. */
    void beat(Message heartbeat) {
        if (messageWriter.isAttached() && messageWriter.offer(heartbeat)) {
            messageWriter.flush();
        }
    }

    void flush() {
        messageWriter.flush();
        appendWriter.flush();
        pipeline.flush();
    }

    void sendSnapshot(SnapshotSource source) {
        snapshots.submit(source);
    }

    /** The peer has requested a stream on this channel. Called on the channel's event loop. */
    StreamWriter.Connection attach(StreamKind kind, Channel channel, HttpHeaders request) {
        advertised = request.get(PeerHeaders.PEER_URLS, "");
        link.snapshotFormat().set(PeerHeaders.snapshotFormat(request));
        return writer(kind).attach(channel);
    }

    SnapshotFormat snapshotFormat() {
        return Objects.requireNonNull(link.snapshotFormat().get());
    }

    List<String> advertisedUrls() {
        String urls = advertised;
        return messageWriter.isAttached() && !urls.isEmpty() ? List.of(urls.split(",", -1)) : List.of();
    }

    /** Whether the peer has opened this stream. */
    boolean isAttached(StreamKind kind) {
        return writer(kind).isAttached();
    }

    private StreamWriter writer(StreamKind kind) {
        return kind == StreamKind.APPEND ? appendWriter : messageWriter;
    }

    OptionalLong activeSinceNanos() {
        return link.status().activeSinceNanos();
    }
}
