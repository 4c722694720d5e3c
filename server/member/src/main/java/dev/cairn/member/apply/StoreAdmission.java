package dev.cairn.member.apply;

import dev.cairn.member.api.Completion;
import dev.cairn.member.api.Proposer;
import dev.cairn.member.api.WriteAdmission;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.InternalRaftRequestOrBuilder;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses writes for which the quota has no room, and then proposes this member's NOSPACE alarm. At most one such
 * proposal is in flight. Also refuses leases and leased keys for which the heap has no room. Thread-safe.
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
    public @Nullable EtcdError refusal(InternalRaftRequestOrBuilder request) {
        if (quota.hasRoomFor(request)) {
            return leases.hasRoomFor(request) ? null : EtcdError.TOO_MANY_LEASES;
        }
        raiseNoSpace();
        return EtcdError.NO_SPACE;
    }

    /** Proposes this member's NOSPACE alarm unless the alarm is active or already proposed. */
    public void raiseNoSpace() {
        if (alarms.isActive(AlarmType.NOSPACE) || !raising.compareAndSet(false, true)) {
            return;
        }
        LOG.atWarn()
                .setMessage("message exceeded backend quota; raising alarm")
                .addKeyValue("local-member-id", Long.toHexString(memberId))
                .log();
        // After a failure, the next write that does not fit tries again.
        proposer.propose(
                Alarms.proposal(AlarmRequest.AlarmAction.ACTIVATE, memberId, AlarmType.NOSPACE),
                Completion.of(applied -> raising.set(false), error -> raising.set(false)));
    }
}
