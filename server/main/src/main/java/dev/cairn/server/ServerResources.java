package dev.cairn.server;

import dev.cairn.cluster.bootstrap.BootstrapServices;
import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.config.ServerConfig;
import dev.cairn.dns.SystemNames;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.member.stop.StartException;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.rpc.WatchService;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.tracing.Tracing;
import dev.cairn.transport.tls.PeerTls;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * What a member has before its core exists, and what its services and extensions share: threads, connections to other
 * members, and open files. Nothing is started here, and {@link EtcdServer#close} releases the parts in order.
 *
 * <p>Created by one thread; the parts document their own threading rules.
 */
final class ServerResources {
    final ServerConfig config;
    final MemberHost host;

    final MemberThreads threads;
    final WorkerPools pools;
    final LoginSecrets credentials;
    final PeerLinks peers;
    final MemberFiles files;

    final Metrics metrics;
    final MemberMeter meter;
    final Tracing tracing;

    /** Completes when this member has been removed from its cluster. */
    final CompletableFuture<Void> removed = new CompletableFuture<>();

    /** @param alone whether the cluster has no other member; not called before the loops start */
    ServerResources(
            ServerConfig config,
            MemoryPlan memory,
            Metrics metrics,
            PeerTls peerTls,
            MemberHost host,
            BooleanSupplier alone)
            throws StartException, InterruptedException {
        this.config = config;
        this.metrics = metrics;
        this.host = host;
        threads = new MemberThreads(host.loops(), alone, host.onFailure());
        pools = new WorkerPools(threads.owner, new QueueMetrics(metrics.cairn));
        credentials = LoginSecrets.open(config, host, this::bootstrapId);
        peers = new PeerLinks(config, host.loops(), peerTls, host.routes(), metrics, () -> removed.complete(null));
        var lookups = new BootstrapServices(peers.queries(), new SystemNames(), host.loops(), peerTls::expectName);
        files = new MemberFiles(config, memory, metrics, host, pools, lookups);
        tracing = Tracing.of(config, WatchService::notice);
        meter = new MemberMeter(metrics, state().identity().memberId(), config);
    }

    private long bootstrapId() {
        return peers.directories().bootstrapId();
    }

    /** The member's identity, log and store. */
    RecoveredState state() {
        return files.boot.state();
    }
}
