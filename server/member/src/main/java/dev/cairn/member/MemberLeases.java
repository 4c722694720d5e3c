package dev.cairn.member;

import dev.cairn.auth.AuthStore;
import dev.cairn.config.FeatureGate;
import dev.cairn.config.ServerConfig;
import dev.cairn.lease.LeaseLimits;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.member.access.RootProposer;
import dev.cairn.member.api.LeaseRenewals;
import dev.cairn.member.apply.LeaseMemory;
import dev.cairn.member.lease.LeaseExpiry;
import dev.cairn.member.lease.LeaseRole;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.store.StoreWrites;
import java.util.concurrent.TimeUnit;

/** The leases of a member: their table, their expiry while it leads, and their renewal. The parts are thread-safe. */
public final class MemberLeases {
    private final Lessor lessor;
    private final LeaseRole role;
    private final LeaseMemory memory;
    private final LeaseRenewals renewals;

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
        LeaseExpiry expiry = new LeaseExpiry(
                limits,
                config.isEnabled(FeatureGate.LEASE_CHECKPOINT),
                proposer,
                () -> replication.status().isConfirmedWithin(electionNanos),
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

    LeaseRole role() {
        return role;
    }

    LeaseMemory memory() {
        return memory;
    }
}
