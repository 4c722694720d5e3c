package dev.cairn.simulation;

import dev.cairn.member.membership.Member;
import dev.cairn.simulation.plan.Losses;
import dev.cairn.telemetry.metrics.Metrics;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What all machines of a run share.
 *
 * @param founders empty if the members find their cluster by themselves
 * @param losses null in a run without them
 * @param calm whether the faults have ended
 * @param mishaps whether the run is a {@link MishapRun}
 * @param checked whether the run stays within the assumptions of Raft, so that its invariants hold
 */
record World(
        SimScheduler scheduler,
        SimNetwork network,
        Options options,
        Clusters clusters,
        KeyJournal journal,
        LeaseLedger leases,
        PlantedBug bug,
        Metrics metrics,
        List<Member> founders,
        @Nullable Losses losses,
        Names names,
        BooleanSupplier calm,
        boolean mishaps,
        boolean checked) {
    /** The machine that has this peer URL, whatever its name resolves to. */
    SimMember machineAt(String url) {
        return Objects.requireNonNull(names.owner(url));
    }
}
