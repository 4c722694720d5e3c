package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.guard.SupersededClusters;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.member.stop.StartException;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.simulation.plan.Losses;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.testing.history.Request;
import dev.cairn.virtual.VirtualClock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * One member of a cluster is recovered or forced, and the others meet it. Exactly one side must go on, and the other
 * must keep its data. The server's own {@code Succession} decides; {@link #recover} stands for {@code etcdutl}.
 */
final class RecoveryRun {
    private static final long SECOND = 1_000_000_000L;

    /** What the members that seemed lost do while the survivor is recovered. */
    enum Absence {
        /** They keep running within reach, so the recovery is a drill on a copy. */
        NONE,
        DOWN,
        /** They keep their quorum, and take writes. */
        CUT_OFF
    }

    record Outcome(Absence absence, boolean forced, boolean successorServes) {}

    private final long seed;
    private final SplittableRandom plan;
    private final SimScheduler scheduler;
    private final World world;
    private final long clusterId;
    private final boolean repairs;
    private final List<SimMember> machines = new ArrayList<>();
    private final SimMember survivor;
    private final List<SimMember> others;

    RecoveryRun(long seed) {
        this.seed = seed;
        plan = new SplittableRandom(seed);
        scheduler = new SimScheduler(seed, () -> {});
        Losses losses = new Losses(plan.nextInt(4) == 0 ? 5 : 3, false, false, true);
        Options options = Options.forMishaps(plan, losses);
        repairs = plan.nextBoolean();
        List<Member> initialMembers = IntStream.rangeClosed(1, losses.voters())
                .mapToObj(i -> Simulation.member("m" + i, false))
                .sorted((x, y) -> Long.compareUnsigned(x.id(), y.id()))
                .toList();
        clusterId =
                MemberIdentity.clusterId(initialMembers.stream().map(Member::id).toList());
        KeyJournal journal = new KeyJournal();
        Clusters clusters = new Clusters(scheduler::now, journal);
        world = new World(
                scheduler,
                new SimNetwork(scheduler, true, PlantedBug.NONE),
                options,
                clusters,
                journal,
                new LeaseLedger(scheduler, options, clusters, journal),
                PlantedBug.NONE,
                new Metrics(),
                initialMembers,
                losses,
                new Names(scheduler),
                () -> true,
                true,
                false);
        for (Member initialMember : initialMembers) {
            machines.add(new SimMember(
                    world,
                    clusterId,
                    initialMember,
                    config(initialMember, false),
                    new VirtualClock(scheduler::now, 1, 0),
                    scheduler.random().split(),
                    () -> 1_000_000));
        }
        survivor = machines.get(plan.nextInt(machines.size()));
        others = machines.stream().filter(machine -> machine != survivor).toList();
    }

    private ServerConfig config(Member member, boolean forces) {
        List<String> flags =
                new ArrayList<>(Options.repairFlags(repairs, true, member.name(), member, world.initialMembers()));
        flags.add("--force-new-cluster=" + forces);
        return world.options().config(flags, scheduler.random());
    }

    Outcome run() {
        Absence absence = Absence.values()[plan.nextInt(Absence.values().length)];
        boolean forced = plan.nextBoolean();
        machines.forEach(SimMember::start);
        await("the cluster serves", () -> machines.stream().allMatch(this::answers));
        write(survivor, "shared");
        // Longer than any flush interval, so that the survivor's store has the write.
        pass(4 * SECOND);
        survivor.retire();
        SimStorage original = survivor.volume().copy();
        if (absence == Absence.CUT_OFF) {
            for (SimMember other : others) {
                world.network().cut(other.address(), survivor.address(), 600 * SECOND);
                world.network().cut(survivor.address(), other.address(), 600 * SECOND);
            }
        }
        pass(4 * SECOND);
        write(others.get(0), "only old");
        pass(3 * SECOND);
        if (absence == Absence.DOWN) {
            others.forEach(SimMember::retire);
        }

        if (forced) {
            // The flag stays in the settings.
            survivor.reconfigure(config(initialMember(), true));
        } else {
            recover(original);
            scheduler.runUntil(survivor.disk().freeAt());
        }
        survivor.reinstate();
        if (plan.nextInt(3) == 0) {
            pass(plan.nextLong(3 * SECOND));
            survivor.crashFor(0);
        }
        pass(plan.nextLong(6 * SECOND));
        boolean hasServed = answers(survivor);
        world.network().healAll();
        if (absence == Absence.DOWN) {
            others.forEach(other -> scheduler.after(plan.nextLong(SECOND / 2), "return", other::reinstate));
            pass(SECOND / 2);
        }
        pass(2 * SECOND);
        check(!hasServed || others.stream().noneMatch(this::answers), "an old member serves after two seconds");
        pass(6 * SECOND);

        boolean successorServes = answers(survivor);
        check(successorServes || !hasServed, "the new cluster has stopped after it had served");
        check(!successorServes || absence != Absence.NONE, "a drill serves in the place of a member");
        checkOneSideServes(successorServes);
        machines.forEach(machine -> machine.crashFor(plan.nextLong(3 * SECOND)));
        pass(10 * SECOND);
        checkOneSideServes(successorServes);
        if (successorServes) {
            survivor.retire();
            pass(5 * SECOND);
            check(others.stream().noneMatch(this::answers), "an old member serves once the new cluster is away");
            check(survivor.volume().inspect(store -> has(store, "shared")), "the new cluster lacks a write");
        }
        for (SimMember other : others) {
            check(other.id() == other.address(), other + " was replaced");
            check(other.volume().inspect(store -> has(store, "only old")), other + " has lost a write");
        }
        IdleMemory.check(machines, scheduler);
        return new Outcome(absence, forced, successorServes);
    }

    private void checkOneSideServes(boolean successorServes) {
        check(answers(survivor) == successorServes, "the new cluster has changed its mind");
        check(
                others.stream().allMatch(other -> answers(other) != successorServes),
                successorServes ? "both clusters serve" : "neither cluster serves");
        write(successorServes ? survivor : others.get(0), "later");
    }

    private Member initialMember() {
        return world.initialMembers().get(machines.indexOf(survivor));
    }

    /** Restores the survivor's store as a cluster with new IDs, and records what that supersedes. */
    private void recover(SimStorage original) {
        Member self =
                new Member(plan.nextLong(1, Long.MAX_VALUE), initialMember().peerUrls(), false, "new", List.of());
        MemberIdentity identity = new MemberIdentity(MemberIdentity.clusterId(List.of(self.id())), self.id());
        world.clusters().addUnrelated(identity.clusterId());
        survivor.volume().replace(true);
        try (MvccStore store = original.openStore()) {
            survivor.storage().restore(store, new RestoredCluster(identity, List.of(self)));
            SupersededClusters.NONE
                    .and(clusterId, DirectoryIdFile.storedIds(log(original)), world.initialMembers())
                    .storePending(log(survivor.storage()));
        } catch (IOException | StartException e) {
            throw new AssertionError("cannot recover " + survivor, e);
        }
    }

    private static Path log(SimStorage storage) {
        return storage.disk().fileSystem().getPath("/wal");
    }

    private boolean answers(SimMember machine) {
        SimProcess process = machine.process();
        return process != null && process.handshakes().answersClients();
    }

    private void write(SimMember machine, String key) {
        boolean[] done = {false};
        await(machine + " acknowledges a write", () -> {
            SimProcess process = machine.process();
            if (process != null && !done[0]) {
                process.proposals.propose(
                        Conversions.proposal(new Request.Put(key, "v"), 0),
                        Completion.of(response -> done[0] = true, error -> {}));
            }
            return done[0];
        });
    }

    private static boolean has(MvccStore store, String key) {
        try {
            RangeRequest request = RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .build();
            return !store.range(request).keyValues().isEmpty();
        } catch (KvException e) {
            throw new AssertionError(e);
        }
    }

    private void await(String what, BooleanSupplier condition) {
        long limit = scheduler.now() + 30 * SECOND;
        while (!condition.getAsBoolean()) {
            check(scheduler.now() < limit, "the run waits in vain until " + what);
            pass(SECOND / 4);
        }
    }

    private void pass(long nanos) {
        scheduler.runUntil(scheduler.now() + nanos);
    }

    private void check(boolean holds, String violation) {
        if (!holds) {
            throw new AssertionError("recovery: " + violation + ", seed " + seed + "\n" + scheduler.trace());
        }
    }
}
