package dev.cairn.simulation;

import dev.cairn.member.membership.Member;
import dev.cairn.simulation.plan.Joins;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Runs one, three or five machines with {@code --auto-join}, as the chart does. A change of the size has four steps:
 *
 * <ol>
 *   <li>{@link SimTrim} removes the surplus members. While no cluster has served, it does nothing.
 *   <li>The list changes. Each process keeps the list with which it has started.
 *   <li>New machines start, and surplus ones stop and keep their volumes, each after a delay of its own.
 *   <li>{@link SimTrim} runs again, for the members that have joined meanwhile.
 * </ol>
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
        scheduler.after(relist(), "installed", () -> changing = false);
    }

    /** Whether a change is under way that has not touched the list yet, so that another one may take its place. */
    boolean isTrimming() {
        return trimming != null;
    }

    /** Call it only while no other change is under way, or while that one {@link #isTrimming}. */
    void resize(int newSize, Runnable whenListed) {
        scheduler.note("resize from " + size + " to " + newSize);
        target = newSize;
        changing = true;
        Runnable apply = () -> {
            changes++;
            long nanos = relist();
            whenListed.run();
            scheduler.after(nanos, "resized", () -> {
                changing = false;
                trimAgain(new SimTrim(simulation, world, urls(size)), changes);
            });
        };
        trimming = newSize < size ? new SimTrim(simulation, world, urls(newSize)) : null;
        if (trimming != null) {
            trim(trimming, apply);
        } else {
            apply.run();
        }
    }

    private void trim(SimTrim trim, Runnable then) {
        if (trim != trimming) {
            return;
        }
        if (trim.step()) {
            trimming = null;
            then.run();
        } else {
            scheduler.after(TRIM_STEP_NANOS, "trim", () -> trim(trim, then));
        }
    }

    /** The next change ends this step, as the next upgrade of a release ends the hook of the last. */
    private void trimAgain(SimTrim trim, int change) {
        if (change == changes && !changing && !trim.step()) {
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
                scheduler.after(nanos, "machine", i < size ? machine::reinstate : machine::retire);
                longest = Math.max(longest, nanos);
            }
        }
        if (size < before) {
            settledNanos = scheduler.now() + longest + LATE_REQUEST_NANOS;
        }
        return longest;
    }

    private static List<String> urls(int size) {
        return list(size).stream().map(member -> member.peerUrls().get(0)).toList();
    }
}
