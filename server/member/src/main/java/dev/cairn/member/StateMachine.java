package dev.cairn.member;

import dev.cairn.config.ServerConfig;
import dev.cairn.loops.Duty;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.apply.Applier;
import dev.cairn.member.apply.ApplyLoop;
import dev.cairn.member.apply.ApplyMeter;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.member.apply.ClusterChanges;
import dev.cairn.member.apply.QuotaNotice;
import dev.cairn.member.apply.RevisionTimes;
import dev.cairn.member.apply.StoreAdmission;
import dev.cairn.member.guard.AppliedStates;
import dev.cairn.member.housekeeping.CompactionWaitLimit;
import dev.cairn.member.housekeeping.FileLimit;
import dev.cairn.member.lease.LeaseRole;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.member.snapshot.ReceivedStores;
import dev.cairn.member.snapshot.SnapshotDuty;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.mvcc.store.StoreWrites;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.watch.WatchHub;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What committed entries change: the store, its alarms and its watchers, with the loop that applies them. The parts
 * that it returns are thread-safe unless they say otherwise.
 */
public final class StateMachine {
    private final StoreWrites store;
    private final Alarms alarms;
    private final BackendQuota quota;
    private final List<Duty> spaceLimits;
    private final StoreAdmission admission;
    private final ResponseHeaders headers;
    private final WatchHub watches;
    private final SnapshotDuty snapshots;
    private final RevisionTimes times;
    private final ApplyLoop apply;

    /** The other parts of the member, which entries change too, or which wait for them. */
    record Neighbours(Replication replication, MemberLeases leases, AccessControl access, MemberPublisher publisher) {}

    /** @param appliedIndex holds the last entry in the store; the apply loop advances it */
    StateMachine(
            ServerConfig config,
            RecoveredState state,
            AtomicLong appliedIndex,
            Neighbours others,
            MemberMeter meter,
            MemberEnvironment environment) {
        Replication replication = others.replication();
        store = state.store();
        alarms = new Alarms(store, meter);
        quota = new BackendQuota(config.quotaBackendBytes(), store);
        quota.setRoleSource(replication::isReplica);
        QuotaNotice.write(quota, config.quotaIsDefault());
        spaceLimits = List.of(
                new FileLimit(
                        store,
                        quota,
                        environment.limits().fileSlackBytes(),
                        environment.storeWork(),
                        environment.clock()),
                new CompactionWaitLimit(store, quota, () -> alarms.isActive(AlarmType.NOSPACE)));
        admission = new StoreAdmission(
                quota, others.leases().memory(), alarms, replication.proposals(), replication.memberId());
        headers = new ResponseHeaders(
                state.identity().clusterId(),
                replication.memberId(),
                replication.status()::term,
                replication.status()::leader,
                store::currentRevision);
        watches = new WatchHub(
                store,
                environment.limits().watches(),
                store.memory(),
                headers,
                environment::randomBelow,
                environment::wakeWatch);
        store.setListener(watches);
        snapshots = new SnapshotDuty(
                replication.cluster(),
                store.flusher(),
                state.snapshots(),
                replication.log(),
                config.snapshotCount(),
                config.maxSnapshots(),
                state.walDirectory(),
                state.wal(),
                config.maxWals(),
                replication.loggedEntries()::firstNeeded,
                Math.max(environment.limits().loops().keptSegmentBytesMax(), quota.limitBytes()),
                state.snapshotIndex(),
                environment.clock().nanos());
        times = new RevisionTimes(store.currentRevision(), store::compactedRevision, environment::wallClockMillis);
        apply = new ApplyLoop(
                applier(config, others, meter, environment),
                appliedIndex,
                replication.divergence().own()::applying,
                environment.onApplied(entryListener(others, environment.receivedStores())),
                replication.inbox()::applied,
                installation(others, meter, environment),
                environment::wakeApply);
    }

    private Applier applier(ServerConfig config, Neighbours others, MemberMeter meter, MemberEnvironment environment) {
        Replication replication = others.replication();
        return new Applier(
                store,
                others.leases().lessor(),
                new ClusterChanges(
                        replication.cluster(), config.maxLearners(), replication.control(), snapshots::force),
                alarms,
                quota,
                others.access().applier(store, replication.divergence()),
                replication.proposals()::settle,
                admission::exceeded,
                environment::leaseEnded,
                new ApplyMeter(meter.server(), config.warningApplyDuration()),
                environment.limits().loops().responseBytesKept(),
                config.skipsV2Check(),
                environment.clock());
    }

    private ApplyLoop.EntryListener entryListener(Neighbours others, ReceivedStores received) {
        LeaseRole leases = others.leases().role();
        AppliedStates states = others.replication().divergence().own();
        return (index, term) -> {
            states.applied(index, term);
            times.applied(store.currentRevision());
            snapshots.onApplied(index, term);
            received.onApplied(index);
            leases.applied(term);
        };
    }

    private ApplyLoop.Installation installation(Neighbours others, MemberMeter meter, MemberEnvironment environment) {
        Replication replication = others.replication();
        SnapshotInstaller installer = new SnapshotInstaller(
                new SnapshotInstaller.Parts(
                        store,
                        others.leases().lessor(),
                        others.access().users(),
                        alarms,
                        replication.cluster(),
                        watches,
                        snapshots),
                environment.receivedStores(),
                environment.storeWork(),
                environment::removed);
        return new ApplyLoop.Installation() {
            @Override
            public void install(Snapshot snapshot) throws IOException {
                meter.server().snapshotApplyInProgressTotal.increment();
                try {
                    installer.install(snapshot);
                } finally {
                    meter.server().snapshotApplyInProgressTotal.decrement();
                }
            }

            @Override
            public void installed(Message append) {
                replication.inbox().installed(append);
                // The new store may contain the proposal already, which is then never applied here.
                others.publisher().republish();
            }
        };
    }

    public SharedStore store() {
        return store;
    }

    public Alarms alarms() {
        return alarms;
    }

    public BackendQuota quota() {
        return quota;
    }

    public StoreAdmission admission() {
        return admission;
    }

    public ResponseHeaders headers() {
        return headers;
    }

    public RevisionTimes times() {
        return times;
    }

    public WatchHub watches() {
        return watches;
    }

    public ApplyLoop apply() {
        return apply;
    }

    List<Duty> spaceLimits() {
        return spaceLimits;
    }

    SnapshotDuty snapshots() {
        return snapshots;
    }
}
