package dev.cairn.simulation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The person who looks at a {@link StatefulSet} that is not whole long after all faults have ended. The operator knows
 * only the states for which the manual names a remedy, so a run that is stuck in any other state fails.
 */
final class Operator {
    /** Longer than members wait for each other before they try something else. */
    static final long PATIENCE_NANOS = 45_000_000_000L;

    enum Remedy {
        /** A member waits for machines that only its outdated list names. */
        RESTART_WITH_NEW_LIST,
        /**
         * A member belongs to a cluster that never had a quorum. The others have bootstrapped another one, or all that
         * had its first entries are gone.
         */
        DELETE_VOLUME,
        /** A member has recognized that its volume is a copy from before the cluster grew. */
        DELETE_COPY,
        /**
         * The others need a machine that is no longer listed. It may have bootstrapped, or has the only data.
         */
        GROW_AGAIN
    }

    private final Simulation simulation;
    private final World world;
    private final StatefulSet set;
    private final List<Remedy> remedies = new ArrayList<>();

    Operator(Simulation simulation, World world, StatefulSet set) {
        this.simulation = simulation;
        this.world = world;
        this.set = set;
    }

    List<Remedy> remedies() {
        return List.copyOf(remedies);
    }

    /** The process that has applied most of the log, outside any cluster that another has superseded. */
    @Nullable
    SimProcess newestProcess() {
        return set.machines().stream()
                .map(SimMember::process)
                .filter(Objects::nonNull)
                .filter(process -> !isSuperseded(process))
                .max(Comparator.comparingLong(process -> process.apply.appliedIndex()))
                .orElse(null);
    }

    private boolean isSuperseded(SimProcess process) {
        return world.clusters().isSuperseded(process.cluster.identity().clusterId());
    }

    private boolean hasLostAllInitialMembers() {
        SimProcess newest = newestProcess();
        return !world.clusters().hasServed() && newest != null && newest.apply.appliedIndex() == 0;
    }

    /** Applies the remedies that fit. */
    void act() {
        for (SimMember machine : set.listed()) {
            SimProcess process = machine.process();
            SimSupervision supervision = machine.supervision();
            if (process != null && (isSuperseded(process) || hasLostAllInitialMembers())) {
                apply(Remedy.DELETE_VOLUME, () -> machine.volume().replace(true));
            } else if (supervision != null && supervision.hasOldCopy()) {
                apply(Remedy.DELETE_COPY, () -> machine.volume().replace(true));
            } else if (process == null && awaitsListedPeers(supervision) && machine.hasOutdatedFlags()) {
                apply(Remedy.RESTART_WITH_NEW_LIST, () -> machine.crashFor(0));
            }
        }
        if (set.isChanging() && (!set.isTrimming() || simulation.anyLeader() != null)) {
            return;
        }
        if ((hasUntrimmedMember() && simulation.anyLeader() == null) || awaitsFormerPeer() || hasStoppedAllWithData()) {
            apply(Remedy.GROW_AGAIN, () -> set.resize(set.machines().size(), () -> {}));
        }
    }

    private boolean awaitsListedPeers(@Nullable SimSupervision supervision) {
        return !world.clusters().hasServed() || (supervision != null && supervision.suspectsOldCopy());
    }

    private boolean hasUntrimmedMember() {
        SimProcess newest = newestProcess();
        return newest != null
                && newest.cluster.view().members().stream()
                        .anyMatch(member -> !set.lists(member)
                                && !world.clusters().serving().isRemoved(member.id()));
    }

    private boolean awaitsFormerPeer() {
        return set.listed().stream()
                .map(SimMember::supervision)
                .anyMatch(main -> main != null && main.awaitsFormerPeer());
    }

    /** The list was shortened while its remaining machines were empty, and they still wait for the stopped ones. */
    private boolean hasStoppedAllWithData() {
        return world.clusters().hasServed()
                && newestProcess() == null
                && set.listed().stream()
                        .filter(SimMember::hasOutdatedFlags)
                        .map(SimMember::supervision)
                        .anyMatch(main -> main != null && main.awaitsEmptyPeer());
    }

    private void apply(Remedy remedy, Runnable action) {
        world.scheduler().note("operator: " + remedy);
        remedies.add(remedy);
        action.run();
    }
}
