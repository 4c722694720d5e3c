package dev.cairn.etcdutl.member;

import dev.cairn.config.ConfigException;
import dev.cairn.dns.SystemNames;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.proto.cairnpb.Diagnosis;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Tells whether no cluster serves at the endpoints. Each endpoint must show that. Silence, a failing name server and a
 * refused certificate show nothing, because a healthy cluster may be behind them. Stateless; blocks.
 */
final class IdleEndpoints {
    /** A restart closes a port, and an election leaves a member without a leader, for a few seconds. */
    private static final Duration CONFIRMATION = Duration.ofSeconds(10);

    private static final Duration POLL = Duration.ofSeconds(1);

    private IdleEndpoints() {}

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

    /** Whether all endpoints stay idle for {@link #CONFIRMATION}. */
    static boolean confirm(ClusterEndpoints endpoints, int keptCount) throws InterruptedException {
        long startNanos = System.nanoTime();
        while (endpoints.all().stream().allMatch(endpoint -> isIdle(endpoints, endpoint, keptCount))) {
            if (System.nanoTime() - startNanos >= CONFIRMATION.toNanos()) {
                return true;
            }
            TimeUnit.NANOSECONDS.sleep(POLL.toNanos());
        }
        return false;
    }

    /**
     * A member without a quorum lists no members if it has just started, or if that needs a login. Its diagnosis still
     * has their IDs, and shows that there is something to remove if they are more than are to stay.
     */
    private static boolean isIdle(ClusterEndpoints endpoints, String endpoint, int keptCount) {
        try {
            Diagnosis view = endpoints.diagnose(endpoint);
            return view.getLeader() == 0 && view.getMembersCount() <= keptCount;
        } catch (UnknownNameException e) {
            return e.isAbsent();
        } catch (ConnectException e) {
            // The member has stopped, or has no data yet and waits for its peers.
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
