package dev.cairn.embedded;

import dev.cairn.clientcore.engine.Connection;
import java.time.Duration;
import java.time.Instant;

/**
 * The time by which leases, authentication tokens and v2 keys expire. It runs with the real time and can jump ahead.
 * Elections, request timeouts and schedules use the real time, so a jump disturbs no running call. Thread-safe.
 */
public final class EtcdClock {
    /** Keeps sums of nanoseconds far from overflow. */
    private static final Duration SKIPPED_MAX = Duration.ofDays(36_500);

    private final LocalCluster cluster;

    EtcdClock(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /** The real time plus all jumps. */
    public Instant now() {
        return Instant.now().plusNanos(cluster.clock().skippedNanos());
    }

    /**
     * Jumps ahead, and returns after the leases that expire by then are revoked and their keys deleted. Clients have no
     * chance to renew them during the jump. Without a majority no lease expires, as in etcd.
     *
     * @throws IllegalArgumentException if the duration is negative, or if all jumps add up to more than 100 years
     */
    public void advance(Duration duration) {
        cluster.run(() -> {
            if (duration.isNegative()
                    || duration.compareTo(SKIPPED_MAX.minusNanos(cluster.clock().skippedNanos())) > 0) {
                throw new IllegalArgumentException("the clock jumps only forward, and 100 years at most: " + duration);
            }
            Runnable jump = () -> cluster.clock().jump(duration.toNanos());
            if (cluster.hasMajority() && !cluster.isLedFromOutside()) {
                cluster.change(leader -> leader.expireLeasesAfter(jump));
            } else {
                jump.run();
            }
            cluster.connections().forEach(Connection::clockHasJumped);
        });
    }
}
