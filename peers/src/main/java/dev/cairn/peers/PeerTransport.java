package dev.cairn.peers;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the local member to the other members, using etcd's protocol. Thread-safe.
 *
 * <p>The host determines the peers and the messages to send; received messages are passed to its {@link RaftHost}. This
 * class opens connections to the peers. For connections that the peers open, the host adds a {@link #newHandler} to the
 * pipeline of each connection to its peer URLs.
 *
 * <p>{@link #send} is called by the thread that runs the Raft core: it only puts references into bounded queues and
 * wakes event loops, which encode and write the messages.
 */
public final class PeerTransport implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTransport.class);

    /** The maximum number of snapshots that are being sent or waiting, over all peers. */
    static final int SNAPSHOTS_MAX = 16;

    /**
     * The maximum number of members that are answered although they are not peers yet. Few members join a cluster at
     * the same time.
     */
    static final int REMOTES_MAX = 64;

    /** A removed member, also one of etcd, keeps calling until it has stopped, which takes it a few seconds at most. */
    private static final long DEPARTURE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final PeerConfig config;
    private final PeerNetwork network;
    private final RaftHost host;
    private final PeerListener listener;
    private final PeerConnector connector;
    private final InboundFilter inboundFilter;
    private final AtomicInteger snapshots = new AtomicInteger();
    private final AtomicInteger receiving = new AtomicInteger();

    /** Guards changes of the peers and remotes. Readers need no lock. */
    private final Object lock = new Object();

    private volatile List<Peer> peers = List.of();

    /** Members that the local log does not contain yet, by ID. One of them may be the leader. */
    private final Map<Long, Pipeline> remotes = new ConcurrentHashMap<>();

    private volatile long departureEndNanos = System.nanoTime();

    @GuardedBy("lock")
    private boolean closed;

    public PeerTransport(PeerConfig config, PeerNetwork network, RaftHost host, PeerListener listener) {
        this.config = config;
        this.network = network;
        this.host = host;
        this.listener = listener;
        connector = new PeerConnector(network, config.dialTimeout(), config.dialTimeout());
        inboundFilter = new InboundFilter(config.localId(), host, listener);
    }

    /** Creates a handler for one connection to a peer URL. It must be placed after the {@code HttpServerCodec}. */
    public ChannelHandler newHandler() {
        return new RaftHttpHandler(this, config, network.blocking(), host, inboundFilter, listener, receiving);
    }

    /**
     * Adds a peer and connects to it. No effect if it is already a peer.
     *
     * @throws IllegalArgumentException if there are no URLs, or if one is invalid
     */
    public void addPeer(long id, List<String> urls) {
        List<PeerUrl> parsed = PeerUrl.parseAll(urls);
        Peer peer;
        Pipeline before;
        synchronized (lock) {
            if (closed || id == config.localId() || peer(id) != null) {
                return;
            }
            peer = new Peer(
                    link(id, parsed, listener), parsed, inboundFilter, network.blocking(), snapshots::decrementAndGet);
            List<Peer> more = new ArrayList<>(peers);
            more.add(peer);
            peers = List.copyOf(more);
            before = remotes.remove(id);
        }
        if (before != null) {
            before.stop();
        }
        peer.start();
        log("added remote peer", id, urls);
    }

    /**
     * Makes it possible to answer a member that is not a peer yet. No effect if the member is known, or if there are
     * too many such members.
     */
    void addRemote(long id, List<String> urls) {
        if (id == Message.NONE || id == config.localId() || peer(id) != null || remotes.containsKey(id)) {
            return;
        }
        List<PeerUrl> parsed;
        try {
            parsed = PeerUrl.parseAll(urls);
        } catch (IllegalArgumentException e) {
            LOG.atWarn()
                    .setMessage("ignored remote peer with invalid URLs")
                    .addKeyValue("remote-peer-id", Long.toHexString(id))
                    .addKeyValue("remote-peer-urls", urls)
                    .log();
            return;
        }
        synchronized (lock) {
            if (closed || peer(id) != null || remotes.containsKey(id) || remotes.size() == REMOTES_MAX) {
                return;
            }
            // A remote is not counted among the active peers.
            remotes.put(id, new Pipeline(link(id, parsed, PeerListener.SILENT)));
        }
        log("added new remote peer", id, urls);
    }

    /**
     * Sets the URLs of a peer. Working connections stay open.
     *
     * @throws IllegalArgumentException if there are no URLs, or if one is invalid
     */
    public void updatePeer(long id, List<String> urls) {
        Peer peer = peer(id);
        if (peer != null) {
            peer.update(PeerUrl.parseAll(urls));
            log("updated remote peer", id, urls);
        }
    }

    /** Removes a peer and closes all connections to it. */
    public void removePeer(long id) {
        Peer removed;
        Pipeline remote;
        synchronized (lock) {
            removed = peer(id);
            if (removed != null) {
                List<Peer> fewer = new ArrayList<>(peers);
                fewer.remove(removed);
                peers = List.copyOf(fewer);
            }
            remote = remotes.remove(id);
        }
        if (remote != null) {
            remote.stop();
        }
        if (removed != null) {
            departureEndNanos = System.nanoTime() + DEPARTURE_NANOS;
            removed.stop();
            log("removed remote peer", id, List.of());
        }
    }

    /** Whether a peer was removed so recently that its calls are expected. */
    boolean isPeerDeparting() {
        return departureEndNanos - System.nanoTime() > 0;
    }

    /**
     * Sends each message to the member in its {@code to} field. Messages to unknown members are dropped. Messages that
     * cannot be queued are dropped, and the member is reported to the host as unreachable from within this call.
     */
    public void send(List<Message> messages) {
        for (int i = 0; i < messages.size(); i++) {
            Message message = messages.get(i);
            Peer peer = peer(message.to());
            if (peer != null) {
                peer.offer(message);
                continue;
            }
            Pipeline remote = remotes.get(message.to());
            if (remote != null && !remote.offer(message)) {
                listener.sendFailed(message.to());
            }
        }
        List<Peer> currentPeers = peers;
        for (int i = 0; i < currentPeers.size(); i++) {
            currentPeers.get(i).flush();
        }
        remotes.values().forEach(Pipeline::flush);
    }

    /** Sends a {@link Claims#report} to the peers that have a stream. The others get one with each request. */
    public void sendReport(ByteString report) {
        Message heartbeat = LinkHeartbeat.carrying(report);
        peers.forEach(peer -> peer.beat(heartbeat));
    }

    /** The format in which the member has last asked for its snapshots; etcd's if it has not asked. */
    public SnapshotFormat snapshotFormat(long id) {
        Peer peer = peer(id);
        return peer == null ? SnapshotFormat.DATABASE : peer.snapshotFormat();
    }

    /**
     * Sends a snapshot. If the member is not a peer, or if too many snapshots are waiting, the snapshot is dropped and
     * reported as failed from within this call.
     *
     * @throws IllegalArgumentException if the message has another type
     */
    public void sendSnapshot(SnapshotSource source) {
        Message message = source.message();
        if (message.type() != MessageType.SNAP) {
            throw new IllegalArgumentException("not a snapshot: " + message.type());
        }
        Peer peer = peer(message.to());
        boolean room = snapshots.incrementAndGet() <= SNAPSHOTS_MAX;
        if (peer != null && room) {
            peer.sendSnapshot(source);
            return;
        }
        snapshots.decrementAndGet();
        source.release(false);
        listener.sendFailed(message.to());
        host.reportSnapshot(message.to(), false);
    }

    /** The {@link System#nanoTime} since which a peer has been active; empty if it is not active or not a peer. */
    public OptionalLong activeSinceNanos(long id) {
        Peer peer = peer(id);
        return peer == null ? OptionalLong.empty() : peer.activeSinceNanos();
    }

    /** The peer URLs that the peer has advertised when it opened its stream; empty if it has no open stream. */
    public List<String> advertisedUrls(long id) {
        Peer peer = peer(id);
        return peer == null ? List.of() : peer.advertisedUrls();
    }

    /** The number of active peers. */
    public int activePeers() {
        int count = 0;
        for (Peer peer : peers) {
            if (peer.activeSinceNanos().isPresent()) {
                count++;
            }
        }
        return count;
    }

    /**
     * Closes all outgoing connections and all streams. Returns at once; the event loops must keep running for a while.
     */
    @Override
    public void close() {
        List<Peer> lastPeers;
        List<Pipeline> lastRemotes;
        synchronized (lock) {
            closed = true;
            lastPeers = peers;
            lastRemotes = List.copyOf(remotes.values());
            peers = List.of();
            remotes.clear();
        }
        lastPeers.forEach(Peer::stop);
        lastRemotes.forEach(Pipeline::stop);
    }

    @Nullable
    Peer peer(long id) {
        List<Peer> current = peers;
        for (int i = 0; i < current.size(); i++) {
            if (current.get(i).id() == id) {
                return current.get(i);
            }
        }
        return null;
    }

    private Peer.Link link(long id, List<PeerUrl> urls, PeerListener statusListener) {
        PeerStatus status = new PeerStatus(id, statusListener);
        return new Peer.Link(
                id,
                config,
                network.loops().next(),
                connector,
                new UrlPicker(urls),
                status,
                host,
                listener,
                new AtomicReference<>(SnapshotFormat.DATABASE));
    }

    private void log(String text, long id, List<String> urls) {
        LOG.atInfo()
                .setMessage(text)
                .addKeyValue("local-member-id", Long.toHexString(config.localId()))
                .addKeyValue("remote-peer-id", Long.toHexString(id))
                .addKeyValue("remote-peer-urls", urls)
                .log();
    }
}
