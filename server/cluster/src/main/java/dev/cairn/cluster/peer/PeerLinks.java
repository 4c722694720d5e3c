package dev.cairn.cluster.peer;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.dns.SharedLookups;
import dev.cairn.lease.Lessor;
import dev.cairn.member.MemberEnvironment;
import dev.cairn.member.Replication;
import dev.cairn.member.guard.DirectoryGuard;
import dev.cairn.member.guard.MessageFilter;
import dev.cairn.member.lease.LeaderLessor;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.Promotion;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.peers.PeerClient;
import dev.cairn.peers.PeerConfig;
import dev.cairn.peers.PeerNetwork;
import dev.cairn.peers.PeerRoutes;
import dev.cairn.storage.snapshot.OutgoingSnapshots;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.tls.PeerTls;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * All communication from this member to the others: Raft messages and plain requests. Created before the data directory
 * is opened, because a joining member must query the cluster first. Created and closed by the thread that starts the
 * server; the parts it returns are thread-safe.
 */
public final class PeerLinks implements AutoCloseable {
    /** The threads that read responses of members, and likewise those for snapshot files. */
    private static final int PEER_THREADS = 2;

    /** The timeout for the version of another member. */
    private static final Duration VERSION_LIMIT = Duration.ofSeconds(2);

    private final ServerConfig config;
    private final PeerNetwork network;
    private final Metrics metrics;
    private final Runnable onRemoved;
    private final ExecutorService requestThreads;
    private final ExecutorService fileThreads;
    private final PeerClient client;
    private final PeerQueries queries;
    private final PeerRepairs repairs;
    private final AppendTraffic traffic = new AppendTraffic();
    private volatile @Nullable PeerConnections connections;

    /** @param onRemoved called, possibly more than once, when another member reports that this one has been removed */
    public PeerLinks(
            ServerConfig config,
            EventLoops loops,
            PeerTls tls,
            PeerRoutes routes,
            Metrics metrics,
            Runnable onRemoved) {
        this.config = config;
        this.requestThreads = loops.threads().newPool("etcd-ask", PEER_THREADS);
        this.fileThreads = loops.threads().newPool("etcd-peer-file", PEER_THREADS);
        this.network = new PeerNetwork(
                loops.forPeers().group(),
                loops.tcpClient(),
                loops.unixClient(),
                fileThreads,
                tls::nettyContext,
                routes,
                loops.names(),
                loops.dials());
        this.client = new PeerClient(network.withBlocking(requestThreads));
        this.queries = new PeerQueries(client);
        this.repairs = new PeerRepairs(client, config.initialRootPasswordFile().orElse(null), fileThreads);
        this.metrics = metrics;
        this.onRemoved = onRemoved;
    }

    /** Adds the queues of peer requests and snapshot files to the metrics. */
    public void register(QueueMetrics queueMetrics) {
        queueMetrics.register("etcd-ask", requestThreads);
        queueMetrics.register("etcd-peer-file", fileThreads);
    }

    /** Statistics of the append messages between leader and followers. */
    public AppendTraffic traffic() {
        return traffic;
    }

    /** Call this after {@link #connect}. */
    public OutgoingSnapshots outgoingSnapshots() {
        return Objects.requireNonNull(connections).outgoingSnapshots();
    }

    /** The peer URLs that a member advertises on its open stream; empty if it has none. */
    public List<String> advertisedUrls(long memberId) {
        PeerConnections current = connections;
        return current == null ? List.of() : current.advertisedUrls(memberId);
    }

    public PeerRepairs repairs() {
        return repairs;
    }

    public PeerClient client() {
        return client;
    }

    public SharedLookups names() {
        return network.names();
    }

    public PeerQueries queries() {
        return queries;
    }

    public PeerVersions versions(long self) {
        return new PeerVersions(queries, self, VERSION_LIMIT);
    }

    /** Whether the member is connected, and enforces quotas. */
    public boolean enforcesQuotas(long memberId) {
        PeerConnections current = connections;
        return current != null && current.enforcesQuotas(memberId);
    }

    /** Decides which members are admitted. Available after {@link #connect}. */
    public DirectoryGuard directories() {
        return connected().directories();
    }

    /** Reaches the leader's lessor, on this member or another one. */
    public LeaderLessor leases(Replication replication, Lessor lessor, LeaseRenewals renewals) {
        return new ForwardedLeases(replication, lessor, renewals, calls());
    }

    /** Promotes learners through the leader. */
    public Promotion promotion(Replication replication) {
        return new ForwardedPromotion(new LeaderRequests(
                replication.cluster(), replication.status()::leader, calls(), replication.requestTimeout()));
    }

    private PeerCalls calls() {
        return PeerCalls.over(client, network.loops(), requestThreads);
    }

    /** Creates the connections of this member, once its identity is known. Does not connect yet. */
    public MemberEnvironment.Peers connect(
            Cluster cluster,
            RaftInbox inbox,
            SnapshotExchange snapshots,
            DirectoryGuard directories,
            MessageFilter filter) {
        long self = cluster.localId();
        PeerConfig peerConfig = new PeerConfig(
                self,
                cluster.identity().clusterId(),
                config.initialAdvertisePeerUrls().stream().map(EtcdUrl::text).toList(),
                Duration.ofMillis(config.electionTimeoutMillis()),
                config.raftReadTimeout(),
                config.raftWriteTimeout(),
                PeerConfig.PROBE_INTERVAL);
        PeerConnections created = new PeerConnections(
                peerConfig,
                network,
                cluster,
                inbox,
                snapshots,
                new PeerMeter(metrics.network, metrics.disk.backendSnapshotDurationSeconds, self),
                traffic,
                new HeartbeatWatch(config.heartbeatIntervalMillis(), metrics.server.heartbeatSendFailuresTotal),
                directories,
                filter,
                onRemoved);
        connections = created;
        RivalSearch.start(cluster, directories.succession(), client, network.loops());
        return created;
    }

    /** See {@link PeerConnections#introduce}. */
    public void introduce(List<Member> members) {
        connected().introduce(members);
    }

    public ChannelHandler newHandler() {
        return connected().newHandler();
    }

    private PeerConnections connected() {
        PeerConnections created = connections;
        if (created == null) {
            throw new IllegalStateException("the member ID is not known yet");
        }
        return created;
    }

    /** Closes all outgoing connections and all streams. */
    @Override
    public void close() {
        if (connections != null) {
            connections.close();
        }
        client.close();
        requestThreads.shutdownNow();
        fileThreads.shutdownNow();
    }
}
