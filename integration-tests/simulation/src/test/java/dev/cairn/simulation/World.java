package dev.cairn.simulation;

import dev.cairn.member.membership.Member;
import dev.cairn.simulation.plan.Losses;
import dev.cairn.telemetry.metrics.Metrics;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What all machines of a cluster share.
 *
 * @param losses null in a run without them
 * @param machineAt finds a machine by its peer URL
 * @param calm whether the faults have ended
 * @param mishaps whether the run is a {@link MishapRun}
 * @param checked whether the run stays within the assumptions of Raft, so that its invariants hold
 */
record World(
        SimScheduler scheduler,
        SimNetwork network,
        Options options,
        ClusterInvariants invariants,
        KeyJournal journal,
        StateModel model,
        LeaseLedger leases,
        PlantedBug bug,
        Metrics metrics,
        List<Member> founders,
        @Nullable Losses losses,
        Function<String, SimMember> machineAt,
        BooleanSupplier calm,
        boolean mishaps,
        boolean checked) {}
