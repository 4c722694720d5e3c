package dev.cairn.member.api;

import dev.cairn.lease.Lessor;
import dev.cairn.lease.Renewal;
import dev.cairn.member.thread.NanoClock;

/**
 * Renews leases at this member, after it has applied everything that it knows to be committed. Otherwise a member that
 * applies slowly would renew leases whose end other members have acknowledged. Thread-safe; never blocks.
 */
public final class LeaseRenewals {
    private final Lessor lessor;
    private final MemberStatus status;
    private final ReadGate reads;
    private final NanoClock clock;

    public LeaseRenewals(Lessor lessor, MemberStatus status, ReadGate reads, NanoClock clock) {
        this.lessor = lessor;
        this.status = status;
        this.reads = reads;
        this.clock = clock;
    }

    /** Completes at once unless committed entries are still to be applied. Fails as {@link #renewCaughtUp} does. */
    public void renew(long lease, Completion<Renewal> then) {
        if (lessor.isPrimary() && status.appliedIndex() < status.committedIndex()) {
            renewCaughtUp(lease, then);
        } else {
            then.complete(lessor.renew(lease, clock.nanos()));
        }
    }

    /**
     * Renews the lease once this member has applied every entry that any member may have acknowledged before this call.
     * Fails as a linearizable read does.
     */
    public void renewCaughtUp(long lease, Completion<Renewal> then) {
        reads.await(then.after(index -> then.complete(lessor.renew(lease, clock.nanos()))));
    }
}
