package dev.cairn.server;

import dev.cairn.server.api.EtcdVersion;
import dev.cairn.server.corruption.LocalHashes;
import dev.cairn.server.http.HttpHandler;
import dev.cairn.server.http.Router;
import dev.cairn.server.http.StatusHandlers;
import dev.cairn.server.membership.Cluster;
import dev.cairn.server.peer.LeaseForwarding;
import dev.cairn.server.peer.PeerHandlers;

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
                new LeaseForwarding(server.lessor(), server.reads(), server.proposals(), server.requestLimit());
        Router router = pages.router(leases, () -> versions(cluster));
        server.reports().addTo(router);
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
