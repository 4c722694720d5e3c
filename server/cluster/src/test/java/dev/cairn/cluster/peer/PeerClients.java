package dev.cairn.cluster.peer;

import dev.cairn.peers.PeerClient;
import dev.cairn.peers.PeerNetwork;
import dev.cairn.peers.PeerRoutes;
import dev.cairn.transport.eventloop.EventLoops;
import java.util.concurrent.ForkJoinPool;

/** Clients for the peer ports that tests play. */
final class PeerClients {
    private PeerClients() {}

    /** Returns a client without TLS or a proxy. */
    static PeerClient plain(EventLoops loops) {
        return new PeerClient(new PeerNetwork(
                loops.group(),
                loops.tcpClient(),
                loops.unixClient(),
                ForkJoinPool.commonPool(),
                null,
                PeerRoutes.DIRECT,
                loops.names(),
                loops.dials()));
    }
}
