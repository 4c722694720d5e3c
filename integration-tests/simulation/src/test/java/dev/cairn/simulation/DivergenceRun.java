package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.member.guard.PeerState;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StopReason;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Table;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.authpb.Role;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.leasepb.Lease;
import dev.cairn.raft.LostLogException;
import dev.cairn.simulation.plan.Losses;
import dev.cairn.testing.history.Request;
import dev.cairn.virtual.VirtualClock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * A cluster of three or five voters in which some members come to hold another history, while a client writes. The
 * seed chooses the members, the times, and whether they have {@code --auto-repair}. Processes that end are restarted.
 */
final class DivergenceRun {
    private static final long SECOND = 1_000_000_000L;
    private static final long STEP = SECOND / 100;

    /** What the manual promises. */
    private static final long STOP_NANOS = 2 * SECOND;

    enum Kind {
        /** One member has a key, a lease or a permission that the others lack. */
        WRONG_KEY,
        WRONG_LEASE,
        WRONG_PERMISSION,

        /** One member has a lease for the time of one entry. */
        PASSING_LEASE,

        /** One member returns on an old copy, after the leader has changed. */
        OLD_COPY,

        /** A majority runs on old copies, and then the members with the acknowledged writes return. */
        MAJORITY_OF_OLD_COPIES,

        /** All members start on copies that were taken up to seconds apart. */
        ONE_BACKUP,

        /** All members are restored, one of them from a later snapshot. */
        ONE_OTHER_SNAPSHOT,

        /** Each member is restored from another snapshot. */
        OWN_SNAPSHOTS
    }

    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final boolean repairs;

    /** In random order. */
    private final List<SimMember> machines = new ArrayList<>();

    private int written;

    DivergenceRun(long seed) {
        scheduler = new SimScheduler(seed, () -> {});
        random = new SplittableRandom(seed);
        repairs = random.nextBoolean();
        Losses losses = new Losses(random.nextInt(3) == 0 ? 5 : 3, false, false, true);
        Options options = Options.forMishaps(random, losses);
        List<Member> initialMembers = new ArrayList<>();
        for (int i = 1; i <= losses.voters(); i++) {
            initialMembers.add(Simulation.member("m" + i, false));
        }
        initialMembers.sort((x, y) -> Long.compareUnsigned(x.id(), y.id()));
        long clusterId =
                MemberIdentity.clusterId(initialMembers.stream().map(Member::id).toList());
        World world = World.ofMishaps(scheduler, options, PlantedBug.NONE, initialMembers, losses, false);
        for (Member initialMember : initialMembers) {
            machines.add(new SimMember(
                    world,
                    clusterId,
                    initialMember,
                    options.config(
                            Options.repairFlags(repairs, true, initialMember.name(), initialMember, initialMembers),
                            scheduler.random()),
                    new VirtualClock(scheduler::now, 1, 0),
                    scheduler.random().split(),
                    () -> 1_000_000));
        }
        Collections.shuffle(machines, new Random(seed));
    }

    /** The seed chooses the kind. */
    long run() {
        return run(Kind.values()[random.split().nextInt(Kind.values().length)]);
    }

    /** Returns how long the members that differ took to stop; 0 if none has to. */
    long run(Kind kind) {
        try {
            machines.forEach(SimMember::start);
            awaitService(machines);
            runFor(4 * SECOND);
            write(5);
            long stopping = switch (kind) {
                case WRONG_KEY, WRONG_LEASE, WRONG_PERMISSION, PASSING_LEASE -> applyDifferently(kind);
                case OLD_COPY -> returnOnOldCopy();
                case MAJORITY_OF_OLD_COPIES -> returnToOldCopies();
                case ONE_BACKUP -> startFromOneBackup();
                case ONE_OTHER_SNAPSHOT -> restoreOneFromAnotherSnapshot();
                case OWN_SNAPSHOTS -> restoreEachFromItsOwnSnapshot();
            };
            IdleMemory.check(machines, scheduler);
            return stopping;
        } catch (AssertionError e) {
            throw new AssertionError(
                    kind + ", repairs " + repairs + ": " + e.getMessage() + "\n" + scheduler.trace(), e);
        }
    }

    private long applyDifferently(Kind kind) {
        SimMember wrong = machines.get(0);
        SimProcess process = process(wrong);
        runFor(SECOND + random.nextLong(SECOND));
        ByteString name = ByteString.copyFrom(new byte[] {0, 0, 0, 0, 0, 0, 0, 7});
        if (kind == Kind.WRONG_KEY) {
            try {
                process.store.put(PutRequest.newBuilder().setKey(name).build());
            } catch (KvException e) {
                throw new AssertionError(e);
            }
        } else if (kind == Kind.WRONG_PERMISSION) {
            Role.Builder role = Role.newBuilder()
                    .setName(name)
                    .addKeyPermission(Permission.newBuilder().setKey(name));
            process.store.put(Table.AUTH_ROLES, name, role.build().toByteString());
        } else {
            process.store.put(
                    Table.LEASE,
                    name,
                    Lease.newBuilder().setID(7).setTTL(600).build().toByteString());
        }
        long before = process.apply.appliedIndex();
        process.store.applied(before, process.status.term());
        long start = scheduler.now();
        propose(() -> {});
        await("the next entry", () -> process.apply.appliedIndex() > before);
        if (kind == Kind.PASSING_LEASE && process.isAlive()) {
            process.store.delete(Table.LEASE, name);
            process.store.applied(process.apply.appliedIndex(), process.status.term());
            propose(() -> {});
        }
        long took = awaitEnd(process, start);
        expectOutOrRepaired(wrong);
        return took;
    }

    private long returnOnOldCopy() {
        SimMember old = machines.get(0);
        SimStorage copy = old.volume().copy();
        write(10);
        runFor(SECOND);
        old.retire();
        SimMember next = machines.subList(1, machines.size()).stream()
                .filter(machine -> !process(machine).status.isLeader())
                .findFirst()
                .orElseThrow();
        await("another leader", () -> {
            process(next).transferLeadership(next.id());
            return process(next).status.isLeader();
        });
        old.volume().mount(copy);
        old.reinstate();
        await("the start", () -> old.process() != null);
        SimProcess returned = process(old);
        long took = awaitEnd(returned, scheduler.now());
        check(!returned.published().isDone(), "a member that differs has begun to serve");
        expectOutOrRepaired(old);
        return took;
    }

    private long returnToOldCopies() {
        List<SimMember> majority = machines.subList(0, machines.size() / 2 + 1);
        List<SimMember> minority = machines.subList(majority.size(), machines.size());
        List<SimStorage> copies =
                majority.stream().map(machine -> machine.volume().copy()).toList();
        if (random.nextBoolean()) {
            // Both histories then go on with the same term.
            machines.forEach(SimMember::retire);
            machines.forEach(SimMember::reinstate);
            awaitService(machines);
        }
        write(3 + random.nextInt(40));
        // After the short time, the stores may still lack these writes.
        runFor(random.nextBoolean() ? SECOND / 10 : 3 * SECOND);
        stopAll();
        for (int i = 0; i < majority.size(); i++) {
            majority.get(i).volume().mount(copies.get(i));
            majority.get(i).reinstate();
        }
        awaitService(majority);
        write(random.nextInt(40));
        return expectToStopUnreplaced(minority, majority);
    }

    private long startFromOneBackup() {
        List<SimStorage> copies = new ArrayList<>();
        for (SimMember machine : machines) {
            write(random.nextInt(5));
            runFor(random.nextLong(2 * SECOND));
            copies.add(machine.volume().copy());
        }
        write(5);
        stopAll();
        for (int i = 0; i < machines.size(); i++) {
            SimMember machine = machines.get(i);
            machine.volume().mount(copies.get(i));
            scheduler.after(random.nextLong(2 * SECOND), "start", machine::reinstate);
        }
        awaitService(machines);
        List<SimProcess> first = machines.stream().map(DivergenceRun::process).toList();
        write(5);
        runFor(3 * SECOND);
        check(first.stream().allMatch(SimProcess::isAlive), "a member of one backup has stopped");
        expectAgreement(machines);
        check(machines.stream().noneMatch(SimMember::hasPausedForRepair), "a member of one backup was repaired");
        return 0;
    }

    private long restoreOneFromAnotherSnapshot() {
        SimStorage earlier = backup();
        SimStorage later = backup();
        List<SimMember> majority = machines.subList(1, machines.size());
        stopAll();
        machines.get(0).volume().restore(later);
        majority.forEach(machine -> machine.volume().restore(earlier));
        majority.forEach(SimMember::reinstate);
        await("the starts", () -> majority.stream().allMatch(machine -> machine.process() != null));
        runFor(random.nextBoolean() ? 0 : 5 * SECOND);
        return expectToStopUnreplaced(machines.subList(0, 1), majority);
    }

    private long restoreEachFromItsOwnSnapshot() {
        List<SimStorage> backups = machines.stream().map(machine -> backup()).toList();
        stopAll();
        for (int i = 0; i < machines.size(); i++) {
            machines.get(i).volume().restore(backups.get(i));
            machines.get(i).reinstate();
        }
        runFor(15 * SECOND);
        for (SimMember machine : machines) {
            expectOut(machine);
            expectForkedPeers(machine, machines.size() - 1);
        }
        return 0;
    }

    /**
     * Stops all members before their volumes are replaced, and waits for the reports on their way. Such a report would
     * show a member that it has lost its log, and it would be right to stop.
     */
    private void stopAll() {
        machines.forEach(SimMember::retire);
        runFor(SimReports.LATE_NANOS_MAX);
    }

    /** A copy of a store, with one more write than the copy before. */
    private SimStorage backup() {
        write(1);
        // Longer than any flush interval.
        runFor(3 * SECOND);
        return machines.get(0).volume().copy();
    }

    /** Starts the minority, which has writes that nobody else has. */
    private long expectToStopUnreplaced(List<SimMember> minority, List<SimMember> majority) {
        long longest = 0;
        for (SimMember machine : minority) {
            machine.reinstate();
            await("the start", () -> machine.process() != null);
            SimProcess returned = process(machine);
            longest = Math.max(longest, awaitEnd(returned, scheduler.now()));
            check(!returned.published().isDone(), "a member that differs has begun to serve");
        }
        awaitService(majority);
        runFor(10 * SECOND);
        minority.forEach(DivergenceRun::expectOut);
        expectAgreement(majority);
        majority.forEach(machine -> expectForkedPeers(machine, minority.size()));
        return longest;
    }

    private static void expectOut(SimMember machine) {
        check(!machine.serves() && !machine.hasPausedForRepair(), machine + " serves or was repaired");
    }

    private static void expectForkedPeers(SimMember machine, int expected) {
        long forked = process(machine).divergence().peers().stream()
                .filter(PeerState::forked)
                .count();
        check(forked == expected, machine + " knows of " + forked + " forked peers instead of " + expected);
    }

    private void expectOutOrRepaired(SimMember stopped) {
        if (repairs) {
            await("the repair", () -> stopped.id() != stopped.address() && stopped.isWhole());
            expectAgreement(machines);
        } else {
            for (long end = scheduler.now() + 10 * SECOND; scheduler.now() < end; runFor(STEP)) {
                check(!stopped.serves(), "a member that differs serves after a restart");
            }
            expectAgreement(
                    machines.stream().filter(machine -> machine != stopped).toList());
        }
    }

    private void expectAgreement(List<SimMember> serving) {
        awaitService(serving);
        write(1);
        runFor(SECOND);
        long hashes = serving.stream()
                .map(machine -> process(machine).store.stateHash())
                .distinct()
                .count();
        check(hashes == 1, "the members that serve have " + hashes + " different states");
    }

    private long awaitEnd(SimProcess process, long since) {
        await("the end of " + process.member(), () -> !process.isAlive());
        Throwable failure = process.failure.getNow(null);
        check(
                StopReason.of(failure).runbook() == Runbook.DIFFERENT_DATA || failure instanceof LostLogException,
                "the end is " + failure);
        long took = scheduler.now() - since;
        check(took < STOP_NANOS, "the end has taken " + took + " ns");
        return took;
    }

    private void write(int times) {
        for (int i = 0; i < times; i++) {
            int before = written;
            // A change of the leader may drop a proposal.
            for (int attempt = 0; written == before; attempt++) {
                check(attempt < 30, "no write in 30 attempts");
                propose(() -> written++);
                for (long end = scheduler.now() + SECOND; written == before && scheduler.now() < end; ) {
                    runFor(STEP);
                }
            }
        }
    }

    private void propose(Runnable acknowledged) {
        machines.stream()
                .filter(machine -> machine.serves() && process(machine).status.isLeader())
                .findFirst()
                .ifPresent(leader -> process(leader)
                        .proposals
                        .propose(
                                Conversions.proposal(new Request.Put("key", "value" + written), 0),
                                Completion.of(response -> acknowledged.run(), error -> {})));
    }

    private void awaitService(List<SimMember> these) {
        await("service", () -> these.stream().allMatch(SimMember::serves));
    }

    private void await(String what, BooleanSupplier condition) {
        for (long end = scheduler.now() + 90 * SECOND; !condition.getAsBoolean(); runFor(STEP)) {
            if (scheduler.now() > end) {
                throw new AssertionError("liveness: waited in vain for " + what);
            }
        }
    }

    private static void check(boolean condition, String violation) {
        if (!condition) {
            throw new AssertionError("history: " + violation);
        }
    }

    private void runFor(long nanos) {
        scheduler.runUntil(scheduler.now() + nanos);
    }

    private static SimProcess process(SimMember machine) {
        return Objects.requireNonNull(machine.process(), "no member runs");
    }
}
