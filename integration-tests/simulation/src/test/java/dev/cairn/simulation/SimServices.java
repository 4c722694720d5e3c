package dev.cairn.simulation;

import dev.cairn.member.MemberCore;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.PostponedRanges;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.QuotaRefusal;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.simulation.plan.ExtraLoad;
import java.util.List;

/** Stands for the services of a member: passes the reads and writes of clients to its core, under the checks. */
final class SimServices {
    private final World world;
    private final SimProcess process;
    private final MemberCore core;
    private long entriesWithoutAlarm;

    SimServices(World world, SimProcess process) {
        this.world = world;
        this.process = process;
        core = process.core;
    }

    /** Called after each applied entry. */
    void applied() {
        if (noSpace().isEmpty()) {
            entriesWithoutAlarm++;
        }
    }

    /** Completes when a linearizable read may be answered. */
    void read(Completion<Long> completion) {
        Completion<Long> checked = process.requests.open("a read", 1, process.checks.read(completion));
        if (world.bug().readsWithoutQuorum()
                && process.status.leader() == process.member().id()) {
            checked.complete(process.apply.appliedIndex());
        } else {
            process.reads.await(checked);
        }
    }

    /** Proposes on behalf of a user, like the services do. */
    void propose(InternalRaftRequest.Builder request, String user, Completion<StoreResponse> completion) {
        if (!core.stateMachine().admission().admits(request, error -> completion.fail(withoutEffect(error)))) {
            return;
        }
        // A write that exceeds the quota while no alarm is on gets NO_SPACE too, but takes effect.
        long before = entriesWithoutAlarm;
        Completion<StoreResponse> judged = Completion.of(
                completion::complete,
                error -> completion.fail(
                        entriesWithoutAlarm == before && !noSpace().isEmpty() ? withoutEffect(error) : error),
                completion::isAbandoned);
        // Such a write then waits for the alarm.
        int steps = core.stateMachine().quota().limitBytes() == ExtraLoad.NO_QUOTA ? 1 : 2;
        boolean permitted = !user.equals(Administrator.STRANGER);
        if (checksUsers()) {
            request.getHeaderBuilder()
                    .setUsername(user)
                    .setAuthRevision(core.accessControl().revision());
        }
        process.proposals.propose(request, process.requests.open("a write", steps, judged.after(result -> {
            if (!permitted && checksUsers()) {
                throw new AssertionError("access: a stranger's entry was applied while users were checked");
            }
            if (result.message() instanceof QuotaRefusal) {
                // To the clients it is like this error: a refusal without any effect.
                process.member().countQuotaRefusal();
                completion.fail(EtcdError.REQUEST_TOO_LARGE);
            } else {
                completeWithRanges(result, completion);
            }
        })));
    }

    /** Postponed ranges are read after a delay, in which later entries are applied, flushed and compacted. */
    private void completeWithRanges(StoreResponse result, Completion<StoreResponse> completion) {
        PostponedRanges ranges = result.postponed();
        if (ranges == null) {
            completion.complete(result);
            return;
        }
        ranges.deliverTo(completion::complete, failure -> {
            if (!(failure instanceof KvException refusal) || refusal.reason() != KvException.Reason.RANGES_DROPPED) {
                throw new AssertionError("the ranges of an executed transaction have failed", failure);
            }
            completion.fail(EtcdError.TIMEOUT);
        });
        process.execute(() -> ranges.read(MvccStore.UNSLICED));
    }

    /** Replaces NO_SPACE by an error from which clients know that their write had no effect. */
    private static EtcdError withoutEffect(EtcdError error) {
        return error == EtcdError.NO_SPACE ? EtcdError.REQUEST_TOO_LARGE : error;
    }

    /** Whether authentication is enabled as of the last applied entry. */
    private boolean checksUsers() {
        return core.accessControl().access().isOn();
    }

    /** The members that have raised a NOSPACE alarm. */
    List<Long> noSpace() {
        return core.stateMachine().alarms().list(AlarmType.NOSPACE).stream()
                .map(AlarmMember::getMemberID)
                .toList();
    }
}
