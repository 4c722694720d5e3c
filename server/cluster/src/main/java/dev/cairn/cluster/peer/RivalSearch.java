package dev.cairn.cluster.peer;

import dev.cairn.member.identity.Succession;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.peers.PeerClient;
import java.time.Duration;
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

    private final MemberIdentity self;
    private final Succession succession;
    private final PeerClient client;
    private final ScheduledExecutorService timer;

    private RivalSearch(MemberIdentity self, Succession succession, PeerClient client, ScheduledExecutorService timer) {
        this.self = self;
        this.succession = succession;
        this.client = client;
        this.timer = timer;
    }

    /** Call this before the removal of the former peers is applied. No effect unless the cluster is pending. */
    static void start(Cluster cluster, Succession succession, PeerClient client, ScheduledExecutorService timer) {
        RivalSearch search = new RivalSearch(cluster.identity(), succession, client, timer);
        cluster.view().members().stream()
                .filter(member -> member.id() != cluster.localId())
                .flatMap(member -> member.peerUrls().stream())
                .forEach(search::ask);
    }

    private void ask(String url) {
        if (!succession.isPending()) {
            return;
        }
        client.get(url, "/members", LIMIT).thenApply(PeerQueries::cluster).whenComplete((theirs, failure) -> {
            if (theirs != null && isRival(theirs)) {
                succession.hasRivalAt(url);
            } else {
                timer.schedule(() -> ask(url), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            }
        });
    }

    /** A member that has not started yet has an incomplete list. */
    private boolean isRival(PeerQueries.RemoteCluster theirs) {
        return theirs.clusterId() == self.clusterId()
                && theirs.members().stream().anyMatch(Member::published)
                && theirs.members().stream().noneMatch(member -> member.id() == self.memberId());
    }
}
