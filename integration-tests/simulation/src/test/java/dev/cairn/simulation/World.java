package dev.cairn.simulation;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.simulation.plan.Losses;
import dev.cairn.telemetry.metrics.Metrics;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What all machines of a run share.
 *
 * @param initialMembers empty if the members find their cluster by themselves
 * @param losses null in a run without them
 * @param calm whether the faults have ended
 * @param mishaps whether the run is a {@link MishapRun} or a {@link DivergenceRun}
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
        List<Member> initialMembers,
        @Nullable Losses losses,
        Names names,
        BooleanSupplier calm,
        boolean mishaps,
        boolean checked) {
    /** A world without clients and without faults of the network, in which members may exit for their data. */
    static World ofMishaps(
            SimScheduler scheduler,
            Options options,
            PlantedBug bug,
            List<Member> initialMembers,
            Losses losses,
            boolean checked) {
        KeyJournal journal = new KeyJournal();
        Clusters clusters = new Clusters(scheduler::now, journal);
        clusters.serves(
                MemberIdentity.clusterId(initialMembers.stream().map(Member::id).toList()));
        return new World(
                scheduler,
                new SimNetwork(scheduler, true, bug),
                options,
                clusters,
                journal,
                new LeaseLedger(scheduler, options, clusters, journal),
                bug,
                new Metrics(),
                initialMembers,
                losses,
                new Names(scheduler),
                () -> true,
                true,
                checked);
    }

    /** The machine that has this peer URL, whatever its name resolves to. */
    SimMember machineAt(String url) {
        return Objects.requireNonNull(names.owner(url));
    }
}
