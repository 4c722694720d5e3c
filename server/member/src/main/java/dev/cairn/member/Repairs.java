package dev.cairn.member;

import dev.cairn.config.ServerConfig;
import dev.cairn.member.access.RootProposer;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.member.repair.RepairRules;
import dev.cairn.member.repair.Replacements;
import dev.cairn.member.repair.SelfPromotion;
import dev.cairn.member.thread.Duty;
import dev.cairn.member.thread.PeriodicDuties;
import java.util.List;
import java.util.function.BooleanSupplier;

/** What a running member does for repairs: it replaces others that ask for it, and completes its own. Thread-safe. */
final class Repairs {
    private final ServerConfig config;
    private final Replacements replacements;
    private final SelfPromotion promotion;

    Repairs(
            ServerConfig config,
            Replication replication,
            StateMachine stateMachine,
            AccessControl access,
            MemberMeter meter,
            MemberEnvironment environment) {
        this.config = config;
        replacements = new Replacements(
                new Replacements.Parts(
                        replication.cluster(),
                        replication.status(),
                        replication.control(),
                        replication.reads(),
                        stateMachine.alarms(),
                        new RootProposer(replication.internalProposer(), access.users())),
                new RepairRules(
                        replication.cluster().identity(),
                        replication.peers(),
                        config.maxLearners(),
                        environment.clock(),
                        environment::wallClockMillis),
                meter.repair());
        promotion = new SelfPromotion(
                replication.cluster(),
                replication.control(),
                replication.reads(),
                environment.clock(),
                config.electionTimeoutMillis(),
                meter.repair());
    }

    Replacements replacements() {
        return replacements;
    }

    List<Duty> duties(long nowNanos, BooleanSupplier published) {
        if (!config.autoRepair()) {
            return List.of();
        }
        return List.of(PeriodicDuties.onlyEvery(SelfPromotion.CHECK_NANOS, nowNanos, () -> {
            if (published.getAsBoolean()) {
                promotion.check(!config.replica());
            }
        }));
    }
}
