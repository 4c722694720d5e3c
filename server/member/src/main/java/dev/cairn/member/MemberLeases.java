package dev.cairn.member;

import dev.cairn.auth.AuthStore;
import dev.cairn.config.FeatureGate;
import dev.cairn.config.ServerConfig;
import dev.cairn.failpoint.FailPoints;
import dev.cairn.lease.LeaseLimits;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.access.RootProposer;
import dev.cairn.member.apply.LeaseMemory;
import dev.cairn.member.lease.HeldRenewals;
import dev.cairn.member.lease.KeepAliveStreams;
import dev.cairn.member.lease.LeaderLessor;
import dev.cairn.member.lease.LeaseExpiry;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.lease.LeaseRole;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.store.StoreWrites;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The leases of a member: their table, their expiry while it leads, and their renewal. The parts are thread-safe. */
public final class MemberLeases {
    private final Lessor lessor;
    private final LeaseRole role;
    private final LeaseMemory memory;
    private final LeaseRenewals renewals;
    private final LeaderLessor leader;
    private final HeldRenewals held;
    private final KeepAliveStreams streams;
    private final Duty clockDuty;

    /** Loads the leases of the store. */
    MemberLeases(
            ServerConfig config,
            StoreWrites store,
            AuthStore users,
            Replication replication,
            MemberMeter meter,
            MemberEnvironment environment) {
        NanoClock clock = environment.clock();
        long electionNanos = TimeUnit.MILLISECONDS.toNanos(config.electionTimeoutMillis());
        LeaseLimits limits = environment.limits().leases();
        RootProposer proposer = new RootProposer(replication.internalProposer(), users);
        BooleanSupplier hasQuorum = () -> replication.status().isConfirmedWithin(electionNanos);
        LeaseExpiry expiry = new LeaseExpiry(
                limits,
                config.isEnabled(FeatureGate.LEASE_CHECKPOINT),
                proposer,
                hasQuorum,
                this::promotedTerm,
                environment::wakeHouse,
                clock,
                revocation -> {
                    meter.server().leaseExpiredTotal.increment();
                    environment.leaseExpired(revocation);
                });
        lessor = new Lessor(store, options(config, limits), expiry, meter, environment::skippedNanos, clock.nanos());
        lessor.restore();
        role = new LeaseRole(lessor, store.appliedState().term(), electionNanos, environment::wakeHouse, clock);
        store.setLeases(lessor);
        memory = new LeaseMemory(lessor, store.memory().account(MemoryUse.LEASES));
        renewals = new LeaseRenewals(
                lessor,
                // Half of the successor's extension, which leaves room for a successor with a shorter timeout.
                then -> replication.reads().awaitConfirmedWithin(electionNanos / 2, then),
                replication.reads(),
                replication.revocations()::contains,
                proposer,
                clock,
                replication.requestTimeout());
        leader = environment.leaderLessor(replication, lessor, renewals);
        held = new HeldRenewals(lessor, clock, electionNanos);
        // A fail point may delay a renewal for seconds. It must not block the event loop, which serves other clients.
        Executor renewing = FailPoints.areAny() ? ForkJoinPool.commonPool() : Runnable::run;
        streams = new KeepAliveStreams(
                (lease, then) -> renewing.execute(() -> renewals.renew(lease, then)), leader, held, limits, clock);
        clockDuty = held.duty(hasQuorum, leader);
    }

    static LessorOptions options(ServerConfig config) {
        return LessorOptions.forElection(config.electionTicks(), (int) config.heartbeatIntervalMillis());
    }

    private static LessorOptions options(ServerConfig config, LeaseLimits limits) {
        LessorOptions options = options(config).withLimits(limits);
        return config.isSwitchedOff(FeatureGate.LEASE_CHECKPOINT)
                ? options
                : options.withCheckpointInterval(limits.checkpointIntervalSeconds());
    }

    private long promotedTerm() {
        return role.promotedTerm();
    }

    public Lessor lessor() {
        return lessor;
    }

    public LeaseRenewals renewals() {
        return renewals;
    }

    public LeaderLessor leader() {
        return leader;
    }

    public HeldRenewals held() {
        return held;
    }

    public KeepAliveStreams streams() {
        return streams;
    }

    /** The duties for a thread that never blocks. */
    List<Duty> timers() {
        return List.of(renewals.timeoutDuty(), clockDuty);
    }

    LeaseRole role() {
        return role;
    }

    LeaseMemory memory() {
        return memory;
    }
}
