package dev.cairn.simulation;

import dev.cairn.member.membership.Member;
import dev.cairn.simulation.plan.Joins;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Runs one, three or five machines with {@code --auto-join}, as the chart does. A change of the size has four steps:
 *
 * <ol>
 *   <li>{@link SimTrim} declares the list, and removes the surplus members. While no cluster has served, it does
 * nothing.
 *   <li>The list changes. Each process keeps the list with which it has started.
 *   <li>New machines start, and surplus ones stop and keep their volumes, each after a delay of its own.
 *   <li>{@link SimTrim} runs again beside that, in case no cluster has served at the first step.
 * </ol>
 *
 * <p>Another change may interrupt it at any step, as a rollback does.
 */
final class StatefulSet {
    private static final long TRIM_STEP_NANOS = 300_000_000;

    /** How long the request of a machine may still take effect after that machine has stopped. */
    private static final long LATE_REQUEST_NANOS = 10_000_000_000L;

    private final Simulation simulation;
    private final World world;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final Joins plan;

    /** The machines that have ever been listed, in the order of their names. */
    private final List<SimMember> machines = new ArrayList<>();

    private final Set<SimMember> running = new HashSet<>();

    private int size;

    /** The size after the change that is under way. */
    private int target;

    private boolean changing;

    /** The trim that the change under way waits for; null if it waits for none. */
    private @Nullable SimTrim trimming;

    private int changes;
    private long settledNanos;

    StatefulSet(Simulation simulation, World world, Joins plan) {
        this.simulation = simulation;
        this.world = world;
        this.plan = plan;
        scheduler = world.scheduler();
        random = scheduler.random();
    }

    /** The members that a list of this size names. */
    static List<Member> list(int size) {
        List<Member> members = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            members.add(Simulation.member("m" + i, false));
        }
        return members;
    }

    int size() {
        return size;
    }

    /** The number of machines that are listed both now and after the change that is under way. */
    int staying() {
        return Math.min(size, target);
    }

    /** The number of changes of the list. */
    int changes() {
        return changes;
    }

    boolean isChanging() {
        return changing;
    }

    /** Whether no change is under way, and no surplus machine can still be added. */
    boolean isSettled() {
        return !changing && scheduler.now() >= settledNanos;
    }

    List<SimMember> machines() {
        return List.copyOf(machines);
    }

    List<SimMember> listed() {
        return List.copyOf(machines.subList(0, size));
    }

    boolean lists(Member member) {
        return member.hasAnyOf(urls(size));
    }

    void install() {
        target = plan.size();
        changing = true;
        settle(relist());
    }

    /** Whether a change is under way that has not touched the list yet, so that another one may take its place. */
    boolean isTrimming() {
        return trimming != null;
    }

    /** Takes the place of the change that is under way, if there is one. */
    void resize(int newSize, Runnable whenListed) {
        scheduler.note("resize from " + size + " to " + newSize);
        target = newSize;
        changing = true;
        SimTrim trim = new SimTrim(simulation, world, urls(newSize));
        trimming = trim;
        trim(trim, () -> {
            changes++;
            settle(relist());
            whenListed.run();
        });
    }

    private void settle(long nanos) {
        int change = changes;
        trimAgain(new SimTrim(simulation, world, urls(size)), change);
        scheduler.after(nanos, "resized", () -> changing &= change != changes || trimming != null);
    }

    private void trim(SimTrim trim, Runnable then) {
        if (trim != trimming) {
            return;
        }
        // A growth needs no quorum, and may be what brings it back.
        if (trim.step() || (simulation.anyLeader() == null && !hasSurplus())) {
            trimming = null;
            then.run();
        } else {
            scheduler.after(TRIM_STEP_NANOS, "trim", () -> trim(trim, then));
        }
    }

    private boolean hasSurplus() {
        return target < size
                || machines.stream()
                        .map(SimMember::process)
                        .filter(Objects::nonNull)
                        .flatMap(process -> process.cluster.view().members().stream())
                        .anyMatch(member -> !member.hasAnyOf(urls(target)));
    }

    /** It waits for a cluster. The next change ends it, as an upgrade deletes the job of the last one. */
    private void trimAgain(SimTrim trim, int change) {
        if (change == changes && trimming == null && !(world.clusters().hasServed() && trim.step())) {
            scheduler.after(TRIM_STEP_NANOS, "trim", () -> trimAgain(trim, change));
        }
    }

    /** Returns the time after which all machines have started or stopped. */
    private long relist() {
        int before = size;
        size = target;
        scheduler.note("the list has " + size + " members");
        List<Member> list = list(size);
        while (machines.size() < size) {
            SimMember machine = simulation.newMember(list.get(machines.size()));
            machine.retire();
            machines.add(machine);
        }
        long longest = 0;
        for (int i = 0; i < Math.max(before, size); i++) {
            SimMember machine = machines.get(i);
            if (i < size) {
                machine.reconfigure(world.options().config(Options.joinFlags(list.get(i), list), random));
            }
            if (i >= Math.min(before, size)) {
                long nanos = random.nextLong(1_000_000 * plan.lateMillisMax());
                int ordinal = i;
                scheduler.after(nanos, "machine", () -> converge(ordinal));
                longest = Math.max(longest, nanos);
            }
        }
        if (size < before) {
            settledNanos = scheduler.now() + longest + LATE_REQUEST_NANOS;
        }
        return longest;
    }

    /** Starts or stops a machine according to the list at this time, which a later change may have replaced. */
    private void converge(int ordinal) {
        SimMember machine = machines.get(ordinal);
        if (ordinal < size && running.add(machine)) {
            machine.reinstate();
        } else if (ordinal >= size && running.remove(machine)) {
            machine.retire();
        }
    }

    private static List<String> urls(int size) {
        return list(size).stream().map(member -> member.peerUrls().get(0)).toList();
    }
}
