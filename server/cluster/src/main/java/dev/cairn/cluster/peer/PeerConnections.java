package dev.cairn.cluster.peer;

import com.google.protobuf.ByteString;
import dev.cairn.member.MemberEnvironment;
import dev.cairn.member.guard.DirectoryGuard;
import dev.cairn.member.guard.MessageFilter;
import dev.cairn.member.guard.PeerAdmission;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.peers.Admission;
import dev.cairn.peers.PeerConfig;
import dev.cairn.peers.PeerListener;
import dev.cairn.peers.PeerNetwork;
import dev.cairn.peers.PeerTransport;
import dev.cairn.peers.RaftHost;
import dev.cairn.peers.SnapshotSink;
import dev.cairn.peers.SnapshotSource;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.storage.snapshot.OutgoingSnapshots;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the loops with the peer transport: sends the Raft loop's messages, delivers received messages to its inbox,
 * and adds and removes peers as membership changes are applied.
 *
 * <p>Thread-safe and non-blocking, except for {@link #connectTo}, which only the apply loop calls once the loops run.
 */
public final class PeerConnections implements MemberEnvironment.Peers, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerConnections.class);

    private final Cluster cluster;
    private final RaftInbox inbox;
    private final SnapshotExchange snapshots;
    private final Runnable onRemoved;
    private final AtomicBoolean toldOfRemoval = new AtomicBoolean();
    private final AppendTraffic traffic;
    private final HeartbeatWatch heartbeats;
    private final MessageFilter filter;
    private final DirectoryGuard directories;
    private final PeerAdmission admission;
    private final PeerTransport transport;
    /** The URLs of each peer in the transport. Confined to {@link #connectTo}. */
    private final Map<Long, List<String>> known = new HashMap<>();
    /** The members that were introduced, and that the log has neither added nor removed yet. Confined likewise. */
    private final List<Member> introduced = new ArrayList<>();

    /**
     * @param traffic records every received message
     * @param onRemoved called once, when another member reports that this one has been removed
     */
    public PeerConnections(
            PeerConfig config,
            PeerNetwork network,
            Cluster cluster,
            RaftInbox inbox,
            SnapshotExchange snapshots,
            PeerListener listener,
            AppendTraffic traffic,
            HeartbeatWatch heartbeats,
            DirectoryGuard directories,
            MessageFilter filter,
            Runnable onRemoved) {
        this.filter = filter;
        this.admission = new PeerAdmission(cluster, directories, filter, this::isActive);
        this.directories = directories;
        this.cluster = cluster;
        this.inbox = inbox;
        this.snapshots = snapshots;
        this.onRemoved = onRemoved;
        this.traffic = traffic;
        this.heartbeats = heartbeats;
        this.transport = new PeerTransport(config, network, new Host(), listener);
    }

    DirectoryGuard directories() {
        return directories;
    }

    /** A handler for one connection to a peer URL, for requests to {@code /raft}. */
    public ChannelHandler newHandler() {
        return transport.newHandler();
    }

    /**
     * Connects to the members of the cluster that this member joins, although its log does not contain them yet. If the
     * cluster has removed this member meanwhile, it sends no log, and only they can report the removal. No effect once
     * the member has applied its own addition.
     */
    public void introduce(List<Member> members) {
        Cluster.View view = cluster.view();
        if (!members.isEmpty() && view.member(cluster.localId()) == null) {
            introduced.addAll(members);
            connectTo(view);
        }
    }

    @Override
    public void connectTo(Cluster.View view) {
        long self = cluster.localId();
        introduced.removeIf(
                member -> view.member(member.id()) != null || view.removed().contains(member.id()));
        List<Member> members = new ArrayList<>(view.members());
        members.addAll(introduced);
        for (Long id : List.copyOf(known.keySet())) {
            if (members.stream().noneMatch(member -> member.id() == id)) {
                known.remove(id);
                transport.removePeer(id);
            }
        }
        for (Member member : members) {
            if (member.id() == self) {
                continue;
            }
            List<String> before = known.get(member.id());
            try {
                if (before == null) {
                    transport.addPeer(member.id(), member.peerUrls());
                } else if (!before.equals(member.peerUrls())) {
                    transport.updatePeer(member.id(), member.peerUrls());
                }
                known.put(member.id(), member.peerUrls());
            } catch (IllegalArgumentException e) {
                // The log of an etcd cluster may contain unusable URLs. Another update can correct them.
                LOG.atWarn()
                        .setMessage("failed to connect to a member; its peer URLs are invalid")
                        .addKeyValue("remote-peer-id", Long.toHexString(member.id()))
                        .addKeyValue("remote-peer-urls", member.peerUrls())
                        .addKeyValue("error", e.getMessage())
                        .log();
            }
        }
    }

    @Override
    public void send(List<Message> all) {
        long now = System.nanoTime();
        heartbeats.sending(all, now);
        traffic.sending(all, now);
        List<Message> plain = new ArrayList<>(all.size());
        for (Message message : all) {
            if (message.type() == MessageType.SNAP) {
                snapshots.outgoing().send(message, transport.snapshotFormat(message.to()), this::sendSnapshot);
            } else {
                plain.add(message);
            }
        }
        if (!plain.isEmpty()) {
            transport.send(plain);
        }
    }

    @Override
    public void sendReport(ByteString report) {
        transport.sendReport(report);
    }

    OutgoingSnapshots outgoingSnapshots() {
        return snapshots.outgoing();
    }

    /** Asks the filter again, because a quota may have been set before the snapshot's content was fixed. */
    private void sendSnapshot(SnapshotSource snapshot) {
        long member = snapshot.message().to();
        if (filter.allowsSnapshot(member)) {
            transport.sendSnapshot(snapshot);
        } else {
            snapshot.release(false);
            inbox.snapshotLost(member);
        }
    }

    /** Whether the member is connected, and enforces quotas. */
    public boolean enforcesQuotas(long memberId) {
        return filter.runsCairn(memberId) && isActive(memberId);
    }

    List<String> advertisedUrls(long memberId) {
        return transport.advertisedUrls(memberId);
    }

    @Override
    public boolean isActive(long memberId) {
        return transport.activeSinceNanos(memberId).isPresent();
    }

    @Override
    public boolean isActiveSince(long memberId, long nanos) {
        OptionalLong since = transport.activeSinceNanos(memberId);
        return since.isPresent() && since.getAsLong() - nanos <= 0;
    }

    @Override
    public int activePeers() {
        return transport.activePeers();
    }

    @Override
    public @Nullable Member longestActive(List<Member> members) {
        Member best = null;
        long bestSince = 0;
        for (Member member : members) {
            OptionalLong since = transport.activeSinceNanos(member.id());
            if (since.isPresent() && (best == null || since.getAsLong() - bestSince < 0)) {
                best = member;
                bestSince = since.getAsLong();
            }
        }
        return best;
    }

    @Override
    public void close() {
        transport.close();
    }

    /** The transport's view of this member. */
    private final class Host implements RaftHost {
        @Override
        public boolean process(Message message) {
            traffic.received(message, System.nanoTime());
            // A learner's transport passes on the messages of removed members.
            return !admission.isRemoved(message.from()) && inbox.deliver(message);
        }

        @Override
        public Admission admission() {
            return admission;
        }

        @Override
        public boolean isRemoved(long id) {
            return admission.reportsAsRemoved(id);
        }

        @Override
        public void reportUnreachable(long id) {
            traffic.lost(id);
            inbox.unreachable(id);
        }

        @Override
        public void reportStopped(long id) {
            inbox.gone(id);
        }

        @Override
        public void reportSnapshot(long id, boolean delivered) {
            if (delivered) {
                inbox.snapshotDelivered(id);
            } else {
                inbox.snapshotLost(id);
            }
        }

        @Override
        public boolean takesStoreStreams() {
            return snapshots.incoming().takesStoreStreams();
        }

        @Override
        public SnapshotSink receiveSnapshot(Message message) throws IOException {
            return snapshots.receive(message);
        }

        @Override
        public void removedFromCluster(long reporter) {
            // The peers refuse dozens of calls before this member has stopped.
            if (toldOfRemoval.getAndSet(true)) {
                return;
            }
            LOG.atWarn()
                    .setMessage("the local member has been permanently removed from the cluster")
                    .addKeyValue("told-by", Long.toHexString(reporter))
                    .log();
            onRemoved.run();
        }
    }
}
