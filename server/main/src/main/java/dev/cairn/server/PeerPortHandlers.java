package dev.cairn.server;

import dev.cairn.cluster.peer.LeaseForwarding;
import dev.cairn.cluster.peer.PeerHandlers;
import dev.cairn.member.MemberCore;
import dev.cairn.member.MemberLeases;
import dev.cairn.member.Replication;
import dev.cairn.member.corruption.LocalHashes;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.request.ReadGate;
import dev.cairn.proto.EtcdVersion;
import dev.cairn.supervisor.replacement.Replacements;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.http.StatusHandlers;
import java.util.List;

/** The HTTP content of the peer port. */
final class PeerPortHandlers {
    private PeerPortHandlers() {}

    static HttpHandler of(
            ServerResources resources,
            MemberCore core,
            Replacements replacements,
            PeerHandlers.Promoter promotion,
            List<Extension> extensions) {
        Replication replication = core.replication();
        Cluster cluster = replication.cluster();
        ReadGate reads = replication.reads();
        MemberLeases leases = core.leases();
        LocalHashes hashes = LocalHashes.of(core.stateMachine().store());
        var forwarding = new LeaseForwarding(
                leases.lessor(),
                reads,
                leases.renewals(),
                leases.held()::heldByFollower,
                resources.pools.readers,
                core.stateMachine().store().responseMemory());
        Router router = new PeerHandlers(
                        cluster, hashes, reads, promotion, resources.pools.fullScans, replication::isReplica)
                .router(forwarding, () -> versions(cluster));
        extensions.forEach(extension -> extension.addPeerRoutes(router));
        resources
                .peers
                .repairs()
                .addTo(router, replacements, core.accessControl().users()::snapshot);
        return router;
    }

    /** The versions that both ports report. */
    static StatusHandlers.Versions versions(Cluster cluster) {
        String version = cluster.view().version();
        return version == null
                ? new StatusHandlers.Versions(EtcdVersion.SERVER, "not_decided", "unknown")
                : new StatusHandlers.Versions(
                        EtcdVersion.SERVER, version, cluster.view().storageVersion());
    }
}
