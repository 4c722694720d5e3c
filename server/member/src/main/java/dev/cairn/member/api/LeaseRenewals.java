package dev.cairn.member.api;

import dev.cairn.lease.Lessor;
import dev.cairn.lease.Renewal;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseCheckpoint;
import dev.cairn.proto.etcdserverpb.LeaseCheckpointRequest;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Renews leases while this member leads, for all callers: its own clients, and those of followers. Thread-safe; never
 * blocks.
 *
 * <p>A renewal needs a quorum's response to a heartbeat that was sent at most half an election timeout before the
 * renewal arrived. A successor is elected after that heartbeat, and adds a whole election timeout to every lease. So
 * the lease lives for its TTL from the arrival on, even if this member has been deposed without knowing it.
 *
 * <p>A renewal also waits until this member has applied what it knows to be committed, since a follower may have
 * acknowledged the revocation of the lease.
 */
public final class LeaseRenewals {
    /** The most renewals that wait for the revocation of their lease. More fail with TOO_MANY_REQUESTS. */
    static final int EXPIRED_MAX = 10_000;

    private final Lessor lessor;
    private final ReadGate leadership;
    private final ReadGate reads;
    private final Proposer proposer;
    private final NanoClock clock;
    private final AtomicInteger expired = new AtomicInteger();

    /**
     * @param leadership waits for the two conditions above; at once while heartbeats are answered in time
     * @param proposer clears checkpoints
     */
    public LeaseRenewals(Lessor lessor, ReadGate leadership, ReadGate reads, Proposer proposer, NanoClock clock) {
        this.lessor = lessor;
        this.leadership = leadership;
        this.reads = reads;
        this.proposer = proposer;
        this.clock = clock;
    }

    /** Completes with RENEWED, UNKNOWN or NOT_PRIMARY. Fails as a read or a proposal does, but not by a new leader. */
    public void renew(long lease, Completion<Renewal> then) {
        renewAfter(leadership, false, lease, then);
    }

    /** Completes once this member's list of leases is as recent as a renewal needs it; at once on a follower. */
    public void awaitLeadership(Completion<Long> then) {
        if (lessor.isPrimary()) {
            leadership.await(then);
        } else {
            then.complete(0L);
        }
    }

    private void renewAfter(ReadGate gate, boolean linearizable, long lease, Completion<Renewal> then) {
        if (!lessor.isPrimary()) {
            then.complete(Renewal.NOT_PRIMARY);
            return;
        }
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
                    // A successor may have granted the lease.
                    renewAfter(reads, true, lease, then);
                }
            }
            case EXPIRED -> awaitRevocation(lease, then);
            case CHECKPOINTED -> clearCheckpoint(lease, then);
        }
    }

    private void awaitRevocation(long lease, Completion<Renewal> then) {
        if (expired.incrementAndGet() > EXPIRED_MAX) {
            expired.decrementAndGet();
            then.fail(EtcdError.TOO_MANY_REQUESTS);
            return;
        }
        lessor.whenSettled(lease, () -> {
            expired.decrementAndGet();
            renew(lease, then);
        });
    }

    private void clearCheckpoint(long lease, Completion<Renewal> then) {
        LeaseCheckpointRequest clear = LeaseCheckpointRequest.newBuilder()
                .addCheckpoints(LeaseCheckpoint.newBuilder().setID(lease))
                .build();
        proposer.propose(
                InternalRaftRequest.newBuilder().setLeaseCheckpoint(clear), then.after(applied -> renew(lease, then)));
    }
}
