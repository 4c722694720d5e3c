package dev.cairn.etcdutl.member;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.dns.SystemNames;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.gotext.GoErrors;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.supervisor.protocol.Presence;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether no cluster serves at the endpoints. Each endpoint must show that. Silence, a failing name server and a
 * refused certificate show nothing, because a healthy cluster may be behind them. Nor do closed client ports alone,
 * because the members may listen at others. Confined to the main thread; blocks.
 */
final class IdleEndpoints implements AutoCloseable {
    /** A restart closes a port, and an election leaves a member without a leader, for a few seconds. */
    private static final Duration CONFIRMATION = Duration.ofSeconds(10);

    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(3);
    private static final Duration POLL = Duration.ofSeconds(1);

    /** Null until a peer port is found open, because it needs the certificates of a member. */
    private @Nullable PeerQuestions peers;

    /** Whether the name of each endpoint is known not to exist. */
    static boolean haveNoNames(ClusterEndpoints endpoints) throws ConfigException {
        for (String endpoint : endpoints.all()) {
            try {
                new SystemNames().addresses(endpoints.url(endpoint).host());
                return false;
            } catch (UnknownNameException e) {
                if (!e.isAbsent()) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Returns why a cluster may serve; empty if everything stays idle for {@link #CONFIRMATION}. */
    Optional<String> doubt(ClusterEndpoints endpoints, KeptMembers kept) throws InterruptedException {
        long startNanos = System.nanoTime();
        while (true) {
            Optional<String> doubt = doubtNow(endpoints, kept);
            if (doubt.isPresent() || System.nanoTime() - startNanos >= CONFIRMATION.toNanos()) {
                return doubt;
            }
            TimeUnit.NANOSECONDS.sleep(POLL.toNanos());
        }
    }

    /**
     * A member without a quorum lists no members if it has just started, or if that needs a login. Its diagnosis still
     * has their IDs, and shows that there is something to remove if they are more than are to stay.
     */
    private Optional<String> doubtNow(ClusterEndpoints endpoints, KeptMembers kept) {
        boolean hasAnswer = false;
        for (String endpoint : endpoints.all()) {
            try {
                Diagnosis view = endpoints.diagnose(endpoint);
                if (view.getLeader() != 0 || view.getMembersCount() > kept.size()) {
                    return Optional.of(endpoint + " has a leader, or more members than are listed");
                }
                hasAnswer = true;
            } catch (IOException | UnknownNameException e) {
                if (!showsNoServer(e)) {
                    return Optional.of(endpoint + " does not show that it is stopped");
                }
            }
        }
        return hasAnswer ? Optional.empty() : doubtAtPeerUrls(kept);
    }

    private Optional<String> doubtAtPeerUrls(KeptMembers kept) {
        List<String> open = kept.urls().values().stream()
                .flatMap(List::stream)
                .filter(url -> !isClosed(url))
                .map(EtcdUrl::text)
                .toList();
        try {
            for (String url : open) {
                // A member that waits for its peers listens only at its peer URLs.
                if (peers().ask(url)
                        .filter(peer -> peer.kind() != Presence.Kind.RUNS)
                        .isEmpty()) {
                    return Optional.of("a member may run at " + url + ", so the endpoints may be wrong");
                }
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("cannot ask at the peer URLs: " + GoErrors.text(e));
        }
    }

    private PeerQuestions peers() throws IOException {
        if (peers == null) {
            peers = PeerQuestions.ofVariables();
        }
        return peers;
    }

    @Override
    public void close() {
        if (peers != null) {
            peers.close();
        }
    }

    private static boolean isClosed(EtcdUrl url) {
        if (url.unixSocket()) {
            return false;
        }
        try {
            new SystemNames().connect(url.host(), url.port(), CONNECT_LIMIT).close();
            return false;
        } catch (IOException | UnknownNameException e) {
            return showsNoServer(e);
        }
    }

    private static boolean showsNoServer(Exception failure) {
        return failure instanceof ConnectException
                || (failure instanceof UnknownNameException unknown && unknown.isAbsent());
    }
}
