package dev.cairn.supervisor.replacement;

import dev.cairn.config.ServerConfig;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.PeriodicDuties;
import dev.cairn.member.MemberCore;
import dev.cairn.member.MemberEnvironment;
import dev.cairn.member.Replication;
import dev.cairn.member.access.RootProposer;
import dev.cairn.member.corruption.PeerHashes;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.supervisor.files.PromotionMarker;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;

/** The part of a running member in repairs and joins: it replaces its peers, and promotes itself. Thread-safe. */
public final class RepairService {
    private final MemberCore core;
    private final NanoClock clock;
    private final Replacements replacements;
    private final SelfPromotion promotion;
    private final boolean promotes;

    public <E extends MemberEnvironment & Replacements.Host> RepairService(
            ServerConfig config, MemberCore core, Path walDirectory, RepairMetrics metrics, E environment) {
        this.core = core;
        clock = environment.clock();
        Replication replication = core.replication();
        LongFunction<PeerHashes> voters = excludedId -> environment.hashes(
                replication.cluster(),
                HashComparison.LIMIT,
                member -> member.id() != excludedId
                        && !member.learner()
                        && replication.peers().isActive(member.id()));
        Executor checks = environment.checks(core.housekeeping().checks());
        var comparison = new HashComparison(core.stateMachine().store(), replication.status(), voters, checks, clock);
        var parts = new Replacements.Parts(
                config,
                replication.cluster(),
                replication.status(),
                replication.control(),
                replication.reads(),
                replication.peers(),
                core.stateMachine().alarms()::activeOf,
                new RootProposer(
                        replication.internalProposer(), core.accessControl().users()),
                comparison::difference,
                environment,
                metrics);
        replacements = new Replacements(parts);
        promotion =
                new SelfPromotion(parts, new PromotionMarker(walDirectory).exists() && !isVoter(replication.cluster()));
        promotes = config.autoRepair() || promotion.isMarked();
    }

    private static boolean isVoter(Cluster cluster) {
        Member self = cluster.view().member(cluster.localId());
        return self != null && !self.learner();
    }

    public Replacements replacements() {
        return replacements;
    }

    /** The duties for the housekeeping thread. */
    public List<Duty> duties() {
        PeriodicDuties.Task check = () -> promotion.check(core.published().isDone());
        return promotes
                ? List.of(PeriodicDuties.onlyEvery(SelfPromotion.CHECK_NANOS, clock.nanos(), check))
                : List.of();
    }
}
