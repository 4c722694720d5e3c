package dev.cairn.server;

import dev.cairn.cluster.peer.LeaseForwarding;
import dev.cairn.cluster.peer.PeerHandlers;
import dev.cairn.cluster.peer.PeerRepairs;
import dev.cairn.member.corruption.LocalHashes;
import dev.cairn.member.membership.Cluster;
import dev.cairn.proto.EtcdVersion;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.http.StatusHandlers;

/** The HTTP content of the peer port. */
final class PeerPortHandlers {
    private PeerPortHandlers() {}

    static HttpHandler of(EtcdServer server) {
        Cluster cluster = server.cluster();
        PeerHandlers pages = new PeerHandlers(
                cluster,
                LocalHashes.of(server.store()),
                server.reads(),
                server.promotion(),
                () -> cluster.view().downgradeTarget() != null,
                server.fullScans());
        LeaseForwarding leases =
                new LeaseForwarding(server.lessor(), server.reads(), server.renewals(), server.requestLimit());
        Router router = pages.router(leases, () -> versions(cluster));
        server.reports().addTo(router);
        PeerRepairs.addTo(router, server.replacements());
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
