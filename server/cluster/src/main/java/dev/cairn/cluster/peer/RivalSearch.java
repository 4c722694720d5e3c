package dev.cairn.cluster.peer;

import dev.cairn.member.guard.Succession;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.peers.PeerClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Asks the former peers of a forced member for their member lists, until it first serves. If {@code
 * --force-new-cluster} reaches several members, each removes the others, so no Raft connection would ever show the
 * split. Each listens for two seconds before it serves, so the later of any two finds the other. Thread-safe.
 *
 * <p>The request only reads, so a drill does no harm to its original.
 */
final class RivalSearch {
    private static final long PAUSE_MILLIS = 200;
    private static final Duration LIMIT = Duration.ofSeconds(1);

    private final long clusterId;
    private final Cluster.View former;
    private final Succession succession;
    private final PeerClient client;
    private final ScheduledExecutorService timer;

    private RivalSearch(Cluster cluster, Succession succession, PeerClient client, ScheduledExecutorService timer) {
        clusterId = cluster.identity().clusterId();
        former = cluster.view();
        this.succession = succession;
        this.client = client;
        this.timer = timer;
    }

    /** Call this before the removal of the former peers is applied. No effect unless the cluster is pending. */
    static void start(Cluster cluster, Succession succession, PeerClient client, ScheduledExecutorService timer) {
        RivalSearch search = new RivalSearch(cluster, succession, client, timer);
        for (Member peer : search.former.members()) {
            if (peer.id() != cluster.localId()) {
                peer.peerUrls().forEach(url -> search.ask(peer.id(), url));
            }
        }
    }

    private void ask(long peer, String url) {
        if (!succession.isPending()) {
            return;
        }
        client.get(url, "/members", LIMIT).thenApply(PeerQueries::cluster).whenComplete((theirs, failure) -> {
            if (theirs != null && isRival(peer, theirs)) {
                succession.hasRivalAt(url);
            } else {
                timer.schedule(() -> ask(peer, url), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            }
        });
    }

    /** A forced peer has removed all former members but itself. One that only lags, or has not started, has not. */
    private boolean isRival(long peer, PeerQueries.RemoteCluster theirs) {
        List<Long> kept =
                theirs.members().stream().map(Member::id).filter(former::knows).toList();
        return theirs.clusterId() == clusterId
                && theirs.members().stream().anyMatch(Member::published)
                && kept.equals(List.of(peer));
    }
}
