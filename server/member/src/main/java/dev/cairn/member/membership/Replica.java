package dev.cairn.member.membership;

import dev.cairn.incident.Incident;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.member.request.ReadGate;
import dev.cairn.threads.ThreadOwner;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the lag of a member with {@code --replica}: the age of the newest moment for which its store is known to
 * hold every acknowledged write. Thread-safe; {@link #probe} is confined to the housekeeping thread.
 *
 * <p>The commit index that the member knows cannot tell that, because it stands still when the leader is out of reach.
 * So the member makes linearizable reads: when one completes, the store is at least as new as the start of the read.
 * Reads overlap, so that a slow link counts once. Their timeout bounds their number.
 */
public final class Replica {
    private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

    public static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Cluster cluster;
    private final MemberStatus status;
    private final ReadGate reads;
    private final long lagNanosMax;
    private final NanoClock clock;

    /** When the newest successful read began. */
    private final AtomicLong confirmedNanos;

    private boolean reportedLagging = true;
    private boolean reportedVoter;

    public Replica(Cluster cluster, MemberStatus status, ReadGate reads, Duration lagMax, NanoClock clock) {
        this.cluster = cluster;
        this.status = status;
        this.reads = reads;
        this.lagNanosMax = lagMax.toNanos();
        this.clock = clock;
        // The age of the store at a start is unknown, so it counts as too old.
        confirmedNanos = new AtomicLong(clock.nanos() - lagNanosMax);
    }

    /** Whether a member with the flag is a replica: as a learner, and before it has applied its own addition. */
    public static boolean isActiveIn(Cluster cluster) {
        Member self = cluster.view().member(cluster.localId());
        return self == null || self.learner();
    }

    /** See {@link #isActiveIn}. */
    public boolean isActive() {
        return isActiveIn(cluster);
    }

    /** Whether the store holds every write that was acknowledged before this time. */
    public boolean isConfirmedSince(long nanos) {
        return confirmedNanos.get() - nanos >= 0;
    }

    /** An upper bound of the lag, once a read has succeeded. Zero on a voter. */
    public Duration lag() {
        return status.isLearner() ? Duration.ofNanos(clock.nanos() - confirmedNanos.get()) : Duration.ZERO;
    }

    /** Whether the lag has reached {@code --replica-max-lag}. */
    public boolean isLagging() {
        return lag().toNanos() >= lagNanosMax;
    }

    /** Starts a read, and logs what has changed. To be called every {@link #PROBE_NANOS}. */
    public void probe() {
        if (status.isLearner()) {
            long begunNanos = clock.nanos();
            reads.await(Completion.of(
                    index -> confirmedNanos.updateAndGet(known -> begunNanos - known > 0 ? begunNanos : known),
                    error -> {}));
            reportLag();
        } else {
            reportVoter();
        }
    }

    /** A voter goes on, because its cluster may need the vote. A member that joins is neither at first. */
    private void reportVoter() {
        if (!isActive() && !reportedVoter) {
            reportedVoter = true;
            LOG.atWarn()
                    .setMessage("member has --replica but is a voter, and stays one; remove the flag")
                    .log();
        }
    }

    private void reportLag() {
        boolean lagging = isLagging();
        if (lagging == reportedLagging) {
            return;
        }
        reportedLagging = lagging;
        if (lagging) {
            ThreadOwner.report(Incident.REPLICA_LAGGED, "");
            LOG.atWarn()
                    .setMessage("replica lags behind the leader or cannot reach it; it is not ready")
                    .addKeyValue("replica-max-lag", Duration.ofNanos(lagNanosMax))
                    .log();
        } else {
            LOG.atInfo().setMessage("replica has caught up with the leader").log();
        }
    }
}
