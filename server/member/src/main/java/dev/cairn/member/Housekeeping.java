package dev.cairn.member;

import dev.cairn.config.FeatureGate;
import dev.cairn.config.ServerConfig;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.PeriodicDuties;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.apply.NoSpaceAlarmRelease;
import dev.cairn.member.apply.ReplicaGuard;
import dev.cairn.member.corruption.CorruptionCheck;
import dev.cairn.member.corruption.CorruptionDuty;
import dev.cairn.member.corruption.LocalHashes;
import dev.cairn.member.guard.DivergenceGuard;
import dev.cairn.member.housekeeping.AutoCompaction;
import dev.cairn.member.housekeeping.CompactionSchedule;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.Replica;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.version.VersionMonitor;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodic tasks. The leader sets the cluster's version, compacts and checks for corruption; each member clears its
 * NOSPACE alarm; and a replica runs its {@link ReplicaGuard}. Created and closed by the thread that starts the server;
 * the duties run on the housekeeping thread.
 */
public final class Housekeeping implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Housekeeping.class);

    private final ServerConfig config;
    private final SharedStore store;
    private final Proposer proposer;
    private final Runnable wake;
    private final VersionMonitor versions;
    private final NoSpaceAlarmRelease alarmRelease;
    private final CorruptionCheck check;
    private final long memberId;
    private final BooleanSupplier leading;
    private final ExecutorService checks;
    private final NanoClock clock;
    private final Cluster cluster;
    private final DivergenceGuard divergence;
    private final BooleanSupplier isReplica;

    /** Null without {@code --replica}. */
    private final @Nullable ReplicaGuard guard;

    Housekeeping(
            ServerConfig config, Replication replication, StateMachine stateMachine, MemberEnvironment environment) {
        long now = environment.clock().nanos();
        Duration timeout = replication.requestTimeout();
        this.config = config;
        checks = environment.threads().newPool("etcd-check", 1);
        wake = environment::wakeHouse;
        store = stateMachine.store();
        proposer = replication.internalProposer();
        memberId = replication.memberId();
        leading = replication.status()::isLeader;
        versions = new VersionMonitor(
                replication.cluster(),
                replication.status(),
                proposer,
                environment.versions(),
                config.downgradeCheckTime().toNanos(),
                now);
        alarmRelease = new NoSpaceAlarmRelease(stateMachine.quota(), stateMachine.alarms(), proposer, memberId, now);
        check = new CorruptionCheck(
                memberId,
                timeout,
                LocalHashes.of(store),
                // The data of a learner must neither stop the cluster nor keep a voter from starting.
                environment.hashes(replication.cluster(), timeout, member -> !member.learner()),
                replication.reads(),
                this::raiseCorrupt);
        clock = environment.clock();
        cluster = replication.cluster();
        divergence = replication.divergence();
        isReplica = replication::isReplica;
        Replica replica = replication.replica();
        guard = replica == null
                ? null
                : new ReplicaGuard(
                        replica,
                        stateMachine.quota(),
                        stateMachine.alarms(),
                        environment.receivedStores()::repeatedFailure);
    }

    /** This member has become the leader. Raft loop. */
    void elected() {
        versions.elected();
    }

    /**
     * Compares a restarted member with its peers if the configuration asks for it. Must run before any thread changes
     * the store.
     *
     * @throws StartException when the member's data differs
     */
    public void checkBeforeServing() throws StartException {
        if (!config.isEnabled(FeatureGate.INITIAL_CORRUPT_CHECK)) {
            return;
        }
        try {
            check.initial();
        } catch (CorruptionCheck.CheckException e) {
            LOG.atError()
                    .setMessage("checkInitialHashKV failed")
                    .addKeyValue("error", e.getMessage())
                    .log();
            throw new StartException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Runs comparisons of hashes. */
    public ExecutorService checks() {
        return checks;
    }

    /** Adds the queue of corruption checks to the metrics. */
    void register(QueueMetrics queueMetrics) {
        queueMetrics.register("etcd-check", checks);
    }

    List<Duty> duties(long nowNanos) {
        List<Duty> duties = new ArrayList<>();
        duties.add(versions);
        duties.add(alarmRelease);
        CompactionSchedule schedule = compactionSchedule();
        if (schedule != null) {
            duties.add(new AutoCompaction(schedule, store::currentRevision, leading, proposer, wake, nowNanos));
        }
        Duration period = config.corruptCheckTime();
        if (!period.isZero()) {
            LOG.atInfo()
                    .setMessage("enabled corruption checking")
                    .addKeyValue("local-member-id", MemberIdentity.hex(memberId))
                    .addKeyValue("interval", period)
                    .log();
            duties.add(new CorruptionDuty(period, leading, check::periodic, checks, nowNanos));
        }
        if (guard != null) {
            addGuard(guard, duties, nowNanos);
        }
        if (config.isEnabled(FeatureGate.COMPACT_HASH_CHECK)) {
            duties.add(new CorruptionDuty(
                    config.compactHashCheckTime(), leading, check::compareCompactionHashes, checks, nowNanos));
        }
        return duties;
    }

    /** No leader checks the data of a replica, so the replica does that itself. */
    private void addGuard(ReplicaGuard guard, List<Duty> duties, long nowNanos) {
        duties.add(PeriodicDuties.onlyEvery(Replica.PROBE_NANOS, nowNanos, () -> guard.check(clock.nanos())));
        CorruptionDuty.Check comparison = () -> {
            if (check.differsFromMajority(cluster.view().voters().size())) {
                guard.differs();
            }
        };
        // Voters that send no reports may have gone back to a backup while the replica was down, and overtaken it
        // since.
        AtomicBoolean isUnchecked = new AtomicBoolean(store.currentRevision() > 1);
        BooleanSupplier isDue =
                () -> isUnchecked.get() && guard.hasCaughtUpSince(nowNanos) && !divergence.hasReportingVoter();
        CorruptionDuty.Check once = () -> {
            isUnchecked.set(false);
            comparison.run();
        };
        duties.add(new CorruptionDuty(Duration.ofNanos(Replica.PROBE_NANOS), isDue, once, checks, nowNanos));
        if (!config.corruptCheckTime().isZero()) {
            duties.add(new CorruptionDuty(config.corruptCheckTime(), isReplica, comparison, checks, nowNanos));
        }
    }

    /** Null without automatic compaction. */
    private @Nullable CompactionSchedule compactionSchedule() {
        return switch (config.autoCompactionMode()) {
            case PERIODIC ->
                config.autoCompactionPeriod().compareTo(Duration.ZERO) > 0
                        ? CompactionSchedule.periodic(config.autoCompactionPeriod())
                        : null;
            case REVISION ->
                config.autoCompactionRevisions() > 0
                        ? CompactionSchedule.revisions(config.autoCompactionRevisions())
                        : null;
        };
    }

    private void raiseCorrupt(long wrongMember) {
        // The alarm is logged when it is applied. After a failure the next check finds the same difference again.
        proposer.propose(
                Alarms.proposal(AlarmRequest.AlarmAction.ACTIVATE, wrongMember, AlarmType.CORRUPT),
                Completion.of(
                        response -> {},
                        error -> LOG.atWarn()
                                .setMessage("failed to raise the CORRUPT alarm")
                                .addKeyValue("member-id", MemberIdentity.hex(wrongMember))
                                .addKeyValue("error", error.message())
                                .log()));
    }

    /** Interrupts running checks and starts no more. */
    @Override
    public void close() {
        checks.shutdownNow();
    }
}
