package dev.cairn.member.apply;

import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.WriteAdmission;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.InternalRaftRequestOrBuilder;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses writes for which the quota has no room, after it has raised this member's NOSPACE alarm. Also refuses leases
 * and leased keys for which the heap has no room. Thread-safe.
 *
 * <p>As in etcd, each refused write waits for a proposal of its own, even if the alarm is on: this member may not have
 * applied its disarming yet. So the waiting writes have the bounds and the timeout of all proposals.
 */
public final class StoreAdmission implements WriteAdmission {
    private static final Logger LOG = LoggerFactory.getLogger(StoreAdmission.class);

    private final BackendQuota quota;
    private final LeaseMemory leases;
    private final Alarms alarms;
    private final Proposer proposer;
    private final long memberId;
    private final AtomicBoolean raising = new AtomicBoolean();

    public StoreAdmission(BackendQuota quota, LeaseMemory leases, Alarms alarms, Proposer proposer, long memberId) {
        this.quota = quota;
        this.leases = leases;
        this.alarms = alarms;
        this.proposer = proposer;
        this.memberId = memberId;
    }

    @Override
    public boolean admits(InternalRaftRequestOrBuilder request, Consumer<EtcdError> refuse) {
        if (!quota.hasRoomFor(request)) {
            raiseAlarm(() -> refuse.accept(EtcdError.NO_SPACE));
            return false;
        }
        if (!leases.hasRoomFor(request)) {
            refuse.accept(EtcdError.TOO_MANY_LEASES);
            return false;
        }
        return true;
    }

    /**
     * Raises the alarm for an applied write that has exceeded the quota, and then fails its caller with NO_SPACE.
     *
     * @param caller null if none waits on this member; such writes share one proposal
     */
    public void exceeded(@Nullable Completion<?> caller) {
        if (caller != null) {
            raiseAlarm(() -> caller.fail(EtcdError.NO_SPACE));
        } else if (raising.compareAndSet(false, true)) {
            raiseAlarm(() -> raising.set(false));
        }
    }

    /** Runs the task also if the proposal fails. The next write that does not fit then tries again. */
    private void raiseAlarm(Runnable then) {
        if (!alarms.isActive(AlarmType.NOSPACE)) {
            LOG.atWarn()
                    .setMessage("message exceeded backend quota; raising alarm")
                    .addKeyValue("local-member-id", Long.toHexString(memberId))
                    .log();
        }
        proposer.propose(
                Alarms.proposal(AlarmRequest.AlarmAction.ACTIVATE, memberId, AlarmType.NOSPACE),
                Completion.of(applied -> then.run(), error -> then.run()));
    }
}
