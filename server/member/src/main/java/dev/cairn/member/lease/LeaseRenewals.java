package dev.cairn.member.lease;

import dev.cairn.lease.Lessor;
import dev.cairn.lease.Renewal;
import dev.cairn.loops.DelayedTasks;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseCheckpoint;
import dev.cairn.proto.etcdserverpb.LeaseCheckpointRequest;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongPredicate;

/**
 * Renews leases while this member leads, for all callers: its own clients, and those of followers. Thread-safe; never
 * blocks.
 *
 * <p>A renewal needs a quorum's response to a heartbeat that was sent at most half an election timeout before the
 * renewal arrived. A successor is elected after that heartbeat, and adds a whole election timeout to every lease. So
 * the lease lives for its TTL from the arrival on, even if this member has been deposed without knowing it. Only the
 * response waits for that: the lease is extended on arrival, as in etcd.
 *
 * <p>The renewal of a live lease does not wait for the apply loop, because the lease could expire during a long entry.
 * It waits if the log holds the revocation of the lease, which a follower may have acknowledged, and if the lease is
 * unknown, expired or has a checkpoint.
 */
public final class LeaseRenewals {
    private final Lessor lessor;
    private final ReadGate leadership;
    private final ReadGate reads;
    private final LongPredicate revocationPending;
    private final Proposer proposer;
    private final NanoClock clock;
    private final DelayedTasks timeouts;

    /** The tasks that the lessor holds, also for renewals that have timed out. */
    private final AtomicInteger expired = new AtomicInteger();

    /**
     * @param leadership waits for the quorum; at once while heartbeats are answered in time
     * @param revocationPending whether the log holds a revocation of a lease that is not applied here
     * @param proposer clears checkpoints
     */
    public LeaseRenewals(
            Lessor lessor,
            ReadGate leadership,
            ReadGate reads,
            LongPredicate revocationPending,
            Proposer proposer,
            NanoClock clock,
            Duration timeout) {
        this.revocationPending = revocationPending;
        this.lessor = lessor;
        this.leadership = leadership;
        this.reads = reads;
        this.proposer = proposer;
        this.clock = clock;
        this.timeouts = new DelayedTasks(clock, timeout);
    }

    /** Completes with RENEWED, UNKNOWN or NOT_PRIMARY. Fails as a read or a proposal does, but not by a new leader. */
    public void renew(long lease, Completion<Renewal> then) {
        lessor.extend(lease, clock.nanos());
        renewAfter(revocationPending.test(lease), lease, then);
    }

    private void renewAfter(boolean linearizable, long lease, Completion<Renewal> then) {
        if (!lessor.isPrimary()) {
            then.complete(Renewal.NOT_PRIMARY);
            return;
        }
        ReadGate gate = linearizable ? reads : leadership;
        gate.await(Completion.of(index -> renewNow(linearizable, lease, then), error -> {
            if (error == EtcdError.LEADER_CHANGED) {
                then.complete(Renewal.NOT_PRIMARY);
            } else {
                then.fail(error);
            }
        }));
    }

    private void renewNow(boolean linearizable, long lease, Completion<Renewal> then) {
        Renewal renewal = lessor.renew(lease, clock.nanos());
        switch (renewal.state()) {
            case RENEWED, NOT_PRIMARY -> then.complete(renewal);
            case UNKNOWN -> {
                if (linearizable) {
                    then.complete(renewal);
                } else {
                    // The grant may not be applied here yet, or a successor may have granted the lease.
                    renewAfter(true, lease, then);
                }
            }
            case EXPIRED -> awaitRevocation(lease, then);
            case CHECKPOINTED -> clearCheckpoint(lease, then);
        }
    }

    private void awaitRevocation(long lease, Completion<Renewal> then) {
        if (expired.incrementAndGet() > lessor.limits().expiredRenewalsMax()) {
            expired.decrementAndGet();
            then.fail(EtcdError.TOO_MANY_REQUESTS);
            return;
        }
        DelayedTasks.Handle timeout = timeouts.schedule(() -> then.fail(EtcdError.TIMEOUT));
        lessor.whenSettled(lease, () -> {
            expired.decrementAndGet();
            if (timeout.cancel()) {
                renew(lease, then);
            }
        });
    }

    /**
     * Fails the renewals that have waited too long for a revocation. A sole voter keeps leading while it is stalled,
     * so nothing else ends them. The duty sets no deadline: it needs a thread that runs regularly and never blocks.
     */
    public Duty timeoutDuty() {
        return nowNanos -> timeouts.doWork(clock.nanos());
    }

    private void clearCheckpoint(long lease, Completion<Renewal> then) {
        LeaseCheckpointRequest clear = LeaseCheckpointRequest.newBuilder()
                .addCheckpoints(LeaseCheckpoint.newBuilder().setID(lease))
                .build();
        proposer.propose(
                InternalRaftRequest.newBuilder().setLeaseCheckpoint(clear), then.after(applied -> renew(lease, then)));
    }
}
