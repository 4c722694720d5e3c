package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.simulation.plan.Losses;
import dev.cairn.simulation.plan.Mishap;
import dev.cairn.testing.history.Request;
import dev.cairn.virtual.VirtualClock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A cluster that meets two {@link Mishap}s. {@link #compare} runs the same history with and without {@code
 * --auto-repair}, and checks that the flag costs neither data nor availability.
 *
 * <p>Raft's invariants are checked too, unless a mishap breaks its assumptions. As the manual demands, {@code
 * --repair-empty-data-dir} is set only if no volume can be missing. Processes that end are restarted.
 */
final class MishapRun {
    private static final long SECOND = 1_000_000_000L;
    private static final int SECONDS = 65;

    /** Elections take different times in the two runs. */
    private static final int OUTAGE_SECONDS_MORE = 4;

    /** The runs without the flag, which differ in their timing only. */
    private static final int SCHEDULES = 8;

    private static final String KEY = "key";
    private static final String RIGHT = "right";

    private final SimScheduler scheduler;
    private final World world;
    private final Options options;
    private final boolean repairs;
    private final long clusterId;
    private final List<Mishap> mishaps;
    private final List<SimMember> machines = new ArrayList<>();
    private final List<Member> initialMembers = new ArrayList<>();

    /** In place of a second mishap, nobody can dial the peer URL of the machine that finds damage. */
    private final List<SimMember> undialled;

    private int outageSeconds;

    /** How many different lists of members the serving voters of one bootstrap have at the end. */
    private long memberships;

    /** Whether a mishap has come while a voter was under repair, and so had no vote. */
    private boolean interrupted;

    /** Whether the second mishap has met a cluster that had repaired the first one. */
    private boolean healed;

    /**
     * @param kept whether the files in place on any machine have the acknowledged value
     * @param serving the machines that answer a linearizable read with that value at the end
     * @param outageSeconds for how long none has done so
     * @param replaced the machines whose member has another ID at the end
     */
    record Outcome(List<Mishap> mishaps, boolean kept, int serving, int outageSeconds, long replaced, long digest) {}

    /**
     * Returns the outcome with the flag.
     *
     * @throws AssertionError if it is worse than without the flag, however the races end there
     */
    static Outcome compare(long seed, PlantedBug bug) {
        MishapRun repairing = new MishapRun(seed, 0, true, bug);
        Outcome with = repairing.run(repairing.mishaps);

        if (repairing.memberships > 1 && repairing.everReplaced()) {
            throw new AssertionError("the voters end with different memberships, seed " + seed + ": " + with + "\n"
                    + repairing.scheduler.trace());
        }
        if (!repairing.world.network().hasCarriedCalls()
                && repairing.machines.stream().noneMatch(SimMember::hasPausedForRepair)) {
            // No machine has stopped and no peer was asked, so this is one more run without the flag.
            return with;
        }
        Outcome without = new Outcome(with.mishaps(), true, repairing.machines.size(), 0, 0, 0);
        for (int schedule = 0; repairing.worse(with, without) != null; schedule++) {
            if (schedule == SCHEDULES) {
                throw new AssertionError("worse with the flag: " + repairing.worse(with, without) + ", seed " + seed
                        + ": " + with + ", but without: " + without.kept() + ", " + without.serving() + ", "
                        + without.outageSeconds() + "\n" + repairing.scheduler.trace());
            }
            MishapRun plain = new MishapRun(seed, schedule, false, PlantedBug.NONE);
            // A cluster that has healed must be as good as one that was never harmed. The two can be worse off than a
            // harmed one: a running member refuses restored peers, while a lost one cannot.
            without = plain.run(repairing.healed && schedule % 2 == 1 ? plain.later() : plain.mishaps);
        }
        return with;
    }

    /** In what this run has ended worse than another; null if in nothing. */
    private @Nullable String worse(Outcome with, Outcome without) {
        if (without.kept() && !with.kept()) {
            return "less data";
        }
        if (interrupted) {
            // The one exception to the rule: a voter under repair has no vote, so a second fault can cost the quorum.
            return with.serving() > 0 && with.serving() < without.serving() ? "fewer members serve" : null;
        }
        if (with.serving() < without.serving()) {
            return "fewer members serve";
        }
        return with.outageSeconds() - without.outageSeconds() > OUTAGE_SECONDS_MORE ? "a longer outage" : null;
    }

    private List<Mishap> later() {
        return List.of(Collections.max(mishaps, Comparator.comparingInt(Mishap::atSeconds)));
    }

    private boolean has(Mishap.Kind kind) {
        return mishaps.stream().anyMatch(mishap -> mishap.kind() == kind);
    }

    private boolean everReplaced() {
        return initialMembers.stream()
                .anyMatch(initialMember -> world.clusters().serving().isRemoved(initialMember.id()));
    }

    private MishapRun(long seed, int schedule, boolean repairs, PlantedBug bug) {
        this.repairs = repairs;
        scheduler = new SimScheduler(seed + schedule, () -> {});
        SplittableRandom plan = new SplittableRandom(seed);
        Losses losses = new Losses(plan.nextInt(5) == 0 ? 5 : 3, false, false, true);
        Mishap first = Mishap.draw(plan, losses.voters());
        Mishap second = Mishap.draw(plan, losses.voters());
        boolean blocked = first.kind() == Mishap.Kind.LATENT_DAMAGE && second.lastsSeconds() % 4 == 0;
        mishaps = blocked ? List.of(first) : List.of(first, second);
        options = Options.forMishaps(plan, losses);
        for (int i = 1; i <= losses.voters(); i++) {
            initialMembers.add(Simulation.member("m" + i, false));
        }
        initialMembers.sort((x, y) -> Long.compareUnsigned(x.id(), y.id()));
        clusterId =
                MemberIdentity.clusterId(initialMembers.stream().map(Member::id).toList());
        world = World.ofMishaps(scheduler, options, bug, initialMembers, losses, keepsRaftsAssumptions());
        initialMembers.forEach(initialMember -> machines.add(machine(initialMember, initialMember.name())));
        undialled = blocked
                ? List.of(machines.get(first.machines().get(first.machines().size() - 1)))
                : List.of();
    }

    /** Two lost disks can be a quorum, which bootstraps another cluster. */
    private boolean keepsRaftsAssumptions() {
        return mishaps.stream().allMatch(mishap -> mishap.kind().keepsRaftsAssumptions())
                && !mishaps.stream().allMatch(mishap -> mishap.kind() == Mishap.Kind.DISK_LOST);
    }

    private SimMember machine(Member member, String name) {
        return new SimMember(
                world,
                clusterId,
                member,
                options.config(
                        Options.repairFlags(repairs, !has(Mishap.Kind.VOLUMES_MISSING), name, member, initialMembers),
                        scheduler.random()),
                new VirtualClock(scheduler::now, 1, 0),
                scheduler.random().split(),
                () -> 1_000_000);
    }

    private Outcome run(List<Mishap> occurring) {
        machines.forEach(SimMember::start);
        await(() -> machines.stream().allMatch(SimMember::serves));
        scheduler.runUntil(scheduler.now() + 4 * SECOND);
        List<SimStorage> older =
                machines.stream().map(machine -> machine.volume().copy()).toList();
        // More than the log keeps, so that a new member needs a store.
        for (int i = 0; i < 30; i++) {
            write(i == 29 ? RIGHT : "old");
        }
        await(() -> {
            machines.forEach(machine ->
                    process(machine).transferLeadership(initialMembers.get(0).id()));
            return machines.stream()
                    .allMatch(machine -> process(machine).status.leader()
                            == initialMembers.get(0).id());
        });
        // Longer than any flush interval, so that a backup of a volume has the last write.
        scheduler.runUntil(scheduler.now() + 3 * SECOND);
        undialled.forEach(machine -> machine.port().blockDials());
        occurring.forEach(mishap -> plan(mishap, older));
        Set<SimMember> serving = Set.of();
        for (int second = 0; second < SECONDS; second++) {
            serving = readForASecond();
            outageSeconds += serving.isEmpty() ? 1 : 0;
        }
        memberships = memberships();
        long replaced = machines.stream()
                .filter(machine -> machine.id() != machine.address())
                .count();
        boolean kept = machines.stream().anyMatch(machine -> machine.volume().inspect(MishapRun::isRight));
        IdleMemory.check(machines, scheduler);
        return new Outcome(mishaps, kept, serving.size(), outageSeconds, replaced, scheduler.digest());
    }

    private long memberships() {
        List<SimMember> voters = machines.stream().filter(SimMember::isWhole).toList();
        return voters.stream()
                .mapToLong(one -> voters.stream()
                        .filter(other -> !DirectoryIds.conflict(
                                process(one).handshakes().introduction(),
                                process(other).handshakes().introduction()))
                        .map(other -> process(other).cluster.view().members().stream()
                                .map(Member::id)
                                .toList())
                        .distinct()
                        .count())
                .max()
                .orElse(0);
    }

    private void plan(Mishap mishap, List<SimStorage> older) {
        List<SimMember> hit = mishap.machines().stream().map(machines::get).toList();
        List<SimMember> mended = mishap.mended().stream().map(machines::get).toList();
        SimMember one = hit.get(hit.size() - 1);
        int begin = mishap.atSeconds();
        int end = begin + mishap.lastsSeconds();
        switch (mishap.kind()) {
            case VOLUMES_MISSING -> {
                at(begin, mishap, () -> hit.forEach(machine -> machine.volume().unmount()));
                at(end, mishap, () -> mended.forEach(machine -> machine.volume().mount()));
            }
            case LOGS_MISSING -> {
                at(begin, mishap, () -> hit.forEach(machine -> machine.volume().mountLog(false)));
                at(end, mishap, () -> mended.forEach(machine -> machine.volume().mountLog(true)));
            }
            case DISK_LOST -> at(begin, mishap, one.volume()::empty);
            case OLDER_COPY -> at(begin, mishap, () -> one.volume().mount(older.get(machines.indexOf(one))));
            case TWIN -> {
                Member real = initialMembers.get(machines.indexOf(one));
                at(begin, mishap, () -> machine(real, real.name()).start());
                at(end, mishap, () -> one.crashFor(5 * SECOND));
            }
            case RESTORE_FORGETS_ONE -> {
                SimStorage backup = one.volume().copy();
                List<SimMember> others = machines.stream()
                        .filter(machine -> machine != one)
                        .limit(initialMembers.size() - 1)
                        .toList();
                at(
                        begin,
                        mishap,
                        () -> others.forEach(machine -> machine.volume().restore(backup)));
                at(end, mishap, () -> one.volume().restore(backup));
            }
            case START_BEFORE_ADD -> {
                Member late = Simulation.member("late" + machines.size(), true);
                SimMember machine = machine(late, "late" + machines.size());
                machines.add(machine);
                at(begin, mishap, machine::start);
                at(end, mishap, () -> add(late));
            }
            case LATENT_DAMAGE -> {
                hit.forEach(machine -> machine.storage().damageUnread());
                at(begin, mishap, () -> one.storage().scrub());
            }
            case LEADER_DIFFERS -> diverge();
        }
    }

    private void at(int seconds, Mishap mishap, Runnable event) {
        scheduler.after(seconds * SECOND, "mishap", () -> {
            scheduler.note("mishap: " + mishap);
            interrupted |= machines.subList(0, initialMembers.size()).stream()
                    .anyMatch(machine -> world.clusters().serving().isRemoved(machine.id())
                            || (machine.id() != machine.address() && !machine.isWhole()));
            healed |= !interrupted && everReplaced() && mishap.equals(later().get(0));
            event.run();
        });
    }

    /** The operator tries until the member is there. */
    private void add(Member learner) {
        for (SimMember machine : machines) {
            SimProcess process = machine.process();
            if (process != null && process.status.leader() == machine.id()) {
                if (process.cluster.view().members().stream().anyMatch(each -> each.hasAnyOf(learner.peerUrls()))) {
                    return;
                }
                process.control.change(
                        ConfChangeType.ADD_LEARNER_NODE,
                        learner.id(),
                        MemberFormat.encode(learner),
                        Conversions.unheard());
            }
        }
        scheduler.after(SECOND, "add", () -> add(learner));
    }

    /** Gives every store one more revision, past the log, in which the leader has another value. */
    private void diverge() {
        for (SimMember machine : machines.subList(0, initialMembers.size())) {
            MvccStore store = process(machine).store;
            try {
                store.put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(KEY))
                        .setValue(ByteString.copyFromUtf8(machine == machines.get(0) ? "wrong" : RIGHT))
                        .build());
                store.applied(
                        process(machine).apply.appliedIndex(),
                        process(machine).status.term());
                store.hashKv(0);
            } catch (KvException e) {
                throw new AssertionError(e);
            }
        }
    }

    private Set<SimMember> readForASecond() {
        Set<SimMember> answered = new HashSet<>();
        for (SimMember machine : machines) {
            SimProcess process = machine.process();
            if (process != null && machine.serves()) {
                process.reads.await(Completion.of(
                        index -> {
                            if (process.isAlive() && isRight(process.store)) {
                                answered.add(machine);
                            }
                        },
                        error -> {}));
            }
        }
        scheduler.runUntil(scheduler.now() + SECOND);
        return Set.copyOf(answered);
    }

    private static boolean isRight(MvccStore store) {
        try {
            RangeRequest request = RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(KEY))
                    .build();
            return store.range(request).keyValues().stream()
                    .anyMatch(kv ->
                            Conversions.parse(kv).getValue().toStringUtf8().equals(RIGHT));
        } catch (KvException e) {
            throw new AssertionError(e);
        }
    }

    private void write(String value) {
        boolean[] done = {false};
        process(machines.get(0))
                .proposals
                .propose(
                        Conversions.proposal(new Request.Put(KEY, value), 0),
                        Completion.of(response -> done[0] = true, error -> {}));
        await(() -> done[0]);
    }

    private static SimProcess process(SimMember machine) {
        return Objects.requireNonNull(machine.process());
    }

    private void await(BooleanSupplier condition) {
        long limit = scheduler.now() + 60 * SECOND;
        while (!condition.getAsBoolean()) {
            if (scheduler.now() > limit) {
                throw new AssertionError("liveness: the cluster does not work before any mishap");
            }
            scheduler.runUntil(scheduler.now() + SECOND / 20);
        }
    }
}
