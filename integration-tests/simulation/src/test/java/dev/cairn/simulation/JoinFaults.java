package dev.cairn.simulation;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.simulation.plan.Joins;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Injects what a plan of {@link Joins} has for a {@link StatefulSet}: changes of its size, stale names, late calls,
 * stalled supervisors, lost volumes and old copies. When the faults have ended, an {@link Operator} watches the
 * members.
 */
final class JoinFaults implements MembershipFaults {
    private static final long MILLISECOND = 1_000_000L;
    private static final long SECOND = 1_000_000_000L;
    private static final long POLL_NANOS = 50 * MILLISECOND;
    private static final long BOOTSTRAP_NANOS_MAX = 20 * SECOND;

    private final Simulation simulation;
    private final World world;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final Joins plan;
    private final StatefulSet set;
    private final Operator operator;

    /** The only member of an unrelated cluster, to which stale names may lead. It would add whoever asks. */
    private final SimMember stranger;

    /** The IDs of the members whose volumes were lost. */
    private final Set<Long> lostIds = new HashSet<>();

    /** The machines that have lost their volumes, and have not voted since. */
    private final Set<SimMember> ailing = new HashSet<>();

    /** A copy of the first machine's volume from before the cluster grew; null if there is none. */
    private @Nullable SimStorage oldCopy;

    private int losses;
    private int round;

    /**
     * The statistics of a run.
     *
     * @param resizes the number of changes of the list
     * @param losses the number of lost volumes
     * @param setAside how often members have set old files aside
     * @param remedies what a person had to do
     */
    record Outcome(int resizes, int losses, int setAside, List<Operator.Remedy> remedies) {
        static final Outcome NONE = new Outcome(0, 0, 0, List.of());
    }

    JoinFaults(Simulation simulation, World world, Joins plan) {
        this.simulation = simulation;
        this.world = world;
        this.plan = plan;
        scheduler = world.scheduler();
        random = scheduler.random();
        set = new StatefulSet(simulation, world, plan);
        operator = new Operator(simulation, world, set);
        Member other = Simulation.member("stranger", false);
        stranger = simulation.newMachine(other, Options.joinFlags(other, List.of(other)), () -> MILLISECOND);
        world.clusters().addUnrelated(MemberIdentity.clusterId(List.of(other.id())));
    }

    Joins plan() {
        return plan;
    }

    /** Starts the unrelated cluster, and then the machines of the first list. */
    void install() {
        if (plan.staleNames()) {
            stranger.start();
        }
        set.install();
        long deadline = scheduler.now() + BOOTSTRAP_NANOS_MAX;
        while (plan.bootstrap() == Joins.Bootstrap.CALM && !world.clusters().hasServed()) {
            if (scheduler.now() > deadline) {
                throw new AssertionError("liveness: no cluster is bootstrapped, although there are no faults");
            }
            scheduler.runUntil(scheduler.now() + POLL_NANOS);
        }
    }

    @Override
    public void start() {
        round++;
        world.network().delayCalls(plan.lateCallsPerMille());
        if (plan.bootstrap() == Joins.Bootstrap.RESIZED && !world.clusters().hasServed()) {
            disturbBootstrap();
        } else {
            when(world.clusters()::hasServed, () -> later(random.nextLong(4 * SECOND), this::resize));
        }
        if (plan.staleNames()) {
            if (!world.clusters().hasServed() && random.nextBoolean()) {
                // The dangerous moment: an empty machine answers for the only one that has not started.
                when(
                        () -> absent().size() <= 1,
                        () -> absent().forEach(last -> mislead(last, any(set.listed()), all -> true)));
            }
            repeat(8 * SECOND, () -> mislead(any(set.machines())));
        }
        if (plan.lateCallsPerMille() > 0) {
            repeat(4 * SECOND, () -> stallSupervisor(any(set.listed())));
        }
        repeat(8 * SECOND, this::loseVolume);
    }

    @Override
    public void stop() {
        round++;
        world.network().delayCalls(0);
        world.names().healAll();
        watch();
    }

    private void watch() {
        later(Operator.PATIENCE_NANOS, () -> {
            if (!isWhole()) {
                operator.act();
                watch();
            }
        });
    }

    /** Changes the size before anybody bootstraps, or when some have bootstrapped and the first machine has not yet. */
    private void disturbBootstrap() {
        if (random.nextInt(3) == 0) {
            resize();
            return;
        }
        SimMember first = set.listed().get(0);
        when(first::isUp, () -> stallSupervisor(first));
        when(() -> set.listed().stream().anyMatch(machine -> machine.process() != null), this::resize);
    }

    private List<SimMember> absent() {
        return set.listed().stream().filter(machine -> !machine.isUp()).toList();
    }

    private void resize() {
        int size = Joins.anySize(random);
        if (set.isChanging() || size == set.size()) {
            later(POLL_NANOS, this::resize);
            return;
        }
        List<SimMember> before = set.listed();
        if (set.machines().size() == 1 && before.get(0).isWhole() && !plan.beyondQuorum()) {
            oldCopy = before.get(0).volume().copy();
        }
        int of = round;
        if (random.nextInt(3) == 0) {
            rollBackLater(set.size());
        }
        set.resize(size, () -> {
            // A trim may outlast the faults.
            if (of != round) {
                return;
            }
            if (random.nextBoolean()) {
                // One process reads the new list, while the others keep the old one.
                any(set.listed()).crashFor(random.nextLong(2 * SECOND));
            }
            // The dangerous moment: the new machines do not find those that have the data.
            if (plan.staleNames() && random.nextBoolean()) {
                before.forEach(this::mislead);
            }
        });
        when(() -> !set.isTrimming(), () -> later(2 * SECOND + random.nextLong(10 * SECOND), this::resize));
    }

    /** Interrupts the change that begins now: in its trim, while machines start or stop, or while members join. */
    private void rollBackLater(int size) {
        int changes = set.changes();
        later(random.nextLong(random.nextBoolean() ? SECOND : 8 * SECOND), () -> {
            // A trim may have removed voters already, so the lost volumes might then be those of a quorum.
            if (set.changes() <= changes + 1 && ailing.isEmpty()) {
                set.resize(size, () -> {});
            }
        });
    }

    private void mislead(SimMember victim) {
        SimMember one = any(set.machines());
        Predicate<SimMember> askers = random.nextInt(3) == 0 ? one::equals : machine -> true;
        SimMember target = switch (random.nextInt(3)) {
            case 0 -> null;
            case 1 -> any(set.machines());
            default -> stranger;
        };
        mislead(victim, target, askers);
    }

    private void mislead(SimMember victim, @Nullable SimMember target, Predicate<SimMember> askers) {
        long nanos = random.nextLong(8 * SECOND);
        scheduler.note("the name of " + victim + " leads to " + target + ", " + nanos / MILLISECOND + " ms");
        world.names().mislead(victim.url(), askers, target, nanos);
        if (random.nextInt(4) == 0) {
            // Raft's connections outlast a stale name, unless they happen to break.
            set.machines().stream()
                    .filter(askers)
                    .filter(asker -> asker != victim)
                    .forEach(asker -> world.network().cut(asker.address(), victim.address(), nanos));
        }
    }

    /** The supervisor then acts on answers that are many seconds old. */
    private void stallSupervisor(SimMember machine) {
        SimSupervision supervision = machine.supervision();
        if (supervision != null && machine.process() == null) {
            long nanos = random.nextLong(10 * SECOND);
            scheduler.note("the supervisor of " + machine + " stalls, " + nanos / MILLISECOND + " ms");
            supervision.stallAfterNextAnswer(nanos);
        }
    }

    private void loseVolume() {
        ailing.removeIf(SimMember::isWhole);
        SimMember victim =
                oldCopy == null ? any(set.machines()) : set.machines().get(0);
        if (losses < plan.losses() && victim.volume().hasRun() && mayLose(victim)) {
            scheduler.note(victim + " loses its volume");
            losses++;
            lostIds.add(victim.id());
            ailing.add(victim);
            victim.volume().replace(true);
            if (oldCopy != null) {
                scheduler.note(victim + " gets its old copy back");
                victim.volume().mount(oldCopy);
                oldCopy = null;
            }
        }
    }

    private boolean mayLose(SimMember victim) {
        if (plan.beyondQuorum()) {
            // Without any data, the members would be right to bootstrap a new cluster.
            return set.listed().stream().limit(set.staying()).anyMatch(other -> other != victim && other.isWhole());
        }
        // The members that run may all be out of date: one that was removed while it was down still counts itself.
        List<Member> voters =
                world.clusters().hasServed() ? world.clusters().serving().voters() : newestVoters();
        long lost = voters.stream()
                .filter(voter -> lostIds.contains(voter.id()) || voter.id() == victim.id())
                .count();
        long lostOfStaying = set.listed().stream()
                .limit(set.staying())
                .filter(machine -> machine == victim || ailing.contains(machine))
                .count();
        return lost <= (voters.size() - 1) / 2 && lostOfStaying <= (set.staying() - 1) / 2 && !voters.isEmpty();
    }

    private List<Member> newestVoters() {
        SimProcess newest = operator.newestProcess();
        return newest == null ? List.of() : newest.cluster.view().voters();
    }

    /** Whether the listed members, and no others, are the voters, and all of them serve. */
    @Override
    public boolean isWhole() {
        SimProcess leader = simulation.anyLeader();
        if (!set.isSettled() || leader == null) {
            return false;
        }
        List<Long> listed = set.listed().stream().map(SimMember::id).sorted().toList();
        return set.listed().stream().allMatch(SimMember::isWhole)
                && leader.cluster.view().members().stream()
                        .map(Member::id)
                        .sorted()
                        .toList()
                        .equals(listed);
    }

    /**
     * A voter is gone if its volume is lost. It is also gone if it has learnt of its removal, and the only other voter
     * has crashed before it could acknowledge that. An acknowledged removal that is forgotten is no excuse.
     *
     * <p>After the loss of a voter, an initial member that has never run does not count either. It has no data, and
     * starts only if all its peers can confirm that it has never voted.
     */
    @Override
    public boolean isBeyondQuorum() {
        List<Member> voters = newestVoters();
        boolean hasLostVoter = voters.stream().anyMatch(voter -> lostIds.contains(voter.id()));
        long kept = voters.stream()
                .filter(voter -> !hasLostVoter || hasRun(voter))
                .map(Member::id)
                .filter(voter -> !lostIds.contains(voter) && !world.clusters().isHalfRemoved(voter))
                .count();
        return !voters.isEmpty() && kept <= voters.size() / 2 && simulation.anyLeader() == null;
    }

    private boolean hasRun(Member voter) {
        return set.machines().stream()
                .filter(machine -> voter.peerUrls().contains(machine.url()))
                .anyMatch(machine -> machine.volume().hasRun());
    }

    /** Makes the checks that are left for the end of a run. This stops the machines. */
    Outcome finish() {
        for (SimMember machine : set.machines()) {
            machine.bootstrap().checkConsent();
        }
        int setAside = 0;
        for (SimMember machine : set.machines()) {
            setAside += machine.volume().checkOldFiles();
        }
        return new Outcome(set.changes(), losses, setAside, operator.remedies());
    }

    private SimMember any(List<SimMember> machines) {
        return machines.get(random.nextInt(machines.size()));
    }

    private void when(BooleanSupplier condition, Runnable action) {
        later(POLL_NANOS, () -> {
            if (condition.getAsBoolean()) {
                action.run();
            } else {
                when(condition, action);
            }
        });
    }

    private void repeat(long gapNanosMax, Runnable fault) {
        later(random.nextLong(gapNanosMax), () -> {
            fault.run();
            repeat(gapNanosMax, fault);
        });
    }

    private void later(long nanos, Runnable action) {
        int of = round;
        scheduler.after(nanos, "join fault", () -> {
            if (of == round) {
                action.run();
            }
        });
    }
}
