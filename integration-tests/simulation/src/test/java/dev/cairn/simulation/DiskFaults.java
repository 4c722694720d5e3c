package dev.cairn.simulation;

import dev.cairn.simulation.plan.Losses;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Empties, restores and damages the disks of members, and knows which of them are not whole again.
 *
 * <p>It stays within what directory IDs promise: a quorum never loses its memory at once, and the members that keep
 * theirs have heard of the directory that is lost.
 */
final class DiskFaults implements MembershipFaults {
    private static final long SECOND = 1_000_000_000L;

    /** A member pauses ever longer between its repairs. */
    private static final int PER_MACHINE_MAX = 2;

    enum Kind {
        /** The member starts with its old flags and an empty disk. */
        EMPTIED,
        /** An operator restores this one member from a snapshot. */
        RESTORED,
        /** A byte of the log changes. */
        LOG_DAMAGED,
        /** A read of the store fails, and so does every later start. */
        STORE_DAMAGED,
        /** The running member finds damage that a start does not notice. */
        READ_FAILED;

        boolean forgets() {
            return this == EMPTIED || this == RESTORED;
        }
    }

    private final Simulation simulation;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final Losses losses;
    private final List<Kind> happened = new ArrayList<>();
    private final Map<SimMember, Integer> counts = new HashMap<>();

    /** The machines that are not whole, and whether each has lost its memory. */
    private final Map<SimMember, Boolean> ailing = new HashMap<>();

    private boolean beyondQuorum;
    private int round;

    DiskFaults(Simulation simulation, SimScheduler scheduler, Losses losses) {
        this.simulation = simulation;
        this.scheduler = scheduler;
        this.random = scheduler.random();
        this.losses = losses;
    }

    @Override
    public void start() {
        beyondQuorum = false;
        next(round);
    }

    @Override
    public void stop() {
        round++;
    }

    List<Kind> happened() {
        return List.copyOf(happened);
    }

    @Override
    public boolean isWhole() {
        ailing.keySet().removeIf(SimMember::isWhole);
        return simulation.members().stream().allMatch(SimMember::isWhole);
    }

    @Override
    public boolean isBeyondQuorum() {
        return beyondQuorum;
    }

    private Stream<SimMember> ailingVoters() {
        return ailing.keySet().stream().filter(machine -> !machine.isReplica());
    }

    private void next(int of) {
        scheduler.after(random.nextLong(4 * SECOND), "loss", () -> {
            if (of == round) {
                ailing.keySet().removeIf(SimMember::isWhole);
                List<SimMember> machines = simulation.members();
                SimMember victim = machines.get(random.nextInt(machines.size()));
                Kind kind = Kind.values()[random.nextInt(Kind.values().length)];
                if (isAllowed(victim, kind) && inflict(victim, kind)) {
                    scheduler.note(victim + " is " + kind);
                    happened.add(kind);
                    counts.merge(victim, 1, Integer::sum);
                    ailing.merge(victim, kind.forgets(), Boolean::logicalOr);
                    beyondQuorum |= ailingVoters().count() > losses.tolerated();
                }
                next(of);
            }
        });
    }

    private boolean isAllowed(SimMember victim, Kind kind) {
        if (counts.getOrDefault(victim, 0) == PER_MACHINE_MAX || kind.forgets() && !isKnown(victim)) {
            return false;
        }
        List<SimMember> others =
                ailingVoters().filter(machine -> machine != victim).toList();
        if (victim.isReplica() || others.size() < losses.tolerated()) {
            return true;
        }
        return losses.beyondQuorum()
                && (!kind.forgets() || others.stream().filter(ailing::get).count() < losses.tolerated());
    }

    private boolean isKnown(SimMember victim) {
        return simulation.members().stream()
                .filter(other -> other != victim && !ailing.getOrDefault(other, false))
                .allMatch(other -> other.volume().remembers(victim.id()));
    }

    /** @return false if the state of the machine does not allow this kind */
    private boolean inflict(SimMember victim, Kind kind) {
        if (kind.forgets() && random.nextBoolean()) {
            // The dangerous moment: the other copy of the latest writes is away as well.
            SimProcess leader = simulation.anyLeader();
            if (leader != null) {
                leader.member().crashFor(random.nextLong(5 * SECOND));
            }
        }
        return switch (kind) {
            case EMPTIED -> victim.volume().empty();
            case RESTORED -> victim.volume().restore(simulation.anyProcess());
            case LOG_DAMAGED -> victim.volume().damageLog();
            case STORE_DAMAGED -> victim.volume().damageStore(true);
            case READ_FAILED -> victim.volume().damageStore(false);
        };
    }
}
