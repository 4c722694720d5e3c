package dev.cairn.simulation;

import dev.cairn.cluster.peer.ForwardedLeases;
import dev.cairn.lease.Lessor;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.MemberEnvironment;
import dev.cairn.member.MemberLimits;
import dev.cairn.member.Replication;
import dev.cairn.member.apply.ApplyLoop;
import dev.cairn.member.corruption.PeerHashes;
import dev.cairn.member.guard.MessageFilter;
import dev.cairn.member.lease.LeaderLessor;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.snapshot.ReceivedStores;
import dev.cairn.member.version.ServerVersion;
import dev.cairn.member.version.VersionMonitor;
import dev.cairn.raft.message.Message;
import dev.cairn.simulation.SimThreads.Loop;
import dev.cairn.supervisor.replacement.Replacements;
import dev.cairn.threads.ThreadOwner;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What the core of a simulated member takes from outside. The core calls it while its process is still being built. */
final class SimEnvironment implements MemberEnvironment, Replacements.Host {
    private static final long INSTALL_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(400);

    private final World world;
    private final SimScheduler scheduler;
    private final SimMember machine;
    private final SimProcess process;
    private final SplittableRandom chance;

    SimEnvironment(World world, SimMember machine, SimProcess process, SplittableRandom chance) {
        this.world = world;
        this.machine = machine;
        this.process = process;
        this.chance = chance;
        scheduler = world.scheduler();
    }

    /** Stands for an urgent pass of the scrub. */
    @Override
    public @Nullable String replacementRefusal() {
        if (world.bug().skipsVerification() || !machine.storage().hasUnreadDamage()) {
            return null;
        }
        machine.storage().scrub();
        return "its files are damaged too";
    }

    @Override
    public String directoryIds() {
        return process.handshakes().introduction();
    }

    @Override
    public void leadsTo(String url, String token, Consumer<Boolean> reply) {
        reply.accept(machine.port().reaches(url, token));
    }

    @Override
    public void audit(String call, String subject, String outcome) {
        scheduler.note(machine + " " + call + " " + subject + ": " + outcome);
    }

    @Override
    public Executor checks(Executor pool) {
        return process::execute;
    }

    @Override
    public void wakeRaft() {
        wake(Loop.RAFT);
    }

    @Override
    public void wakeLog() {
        wake(Loop.LOG);
    }

    @Override
    public void wakeLogReader() {
        wake(Loop.LOG_READER);
    }

    @Override
    public void wakeApply() {
        wake(Loop.APPLY);
    }

    @Override
    public void wakeWatch() {
        wake(Loop.WATCH);
    }

    @Override
    public void wakeHouse() {
        wake(Loop.HOUSEKEEPING);
    }

    private void wake(Loop loop) {
        process.threads.slot(loop).wake();
    }

    @Override
    public MemberLimits limits() {
        return machine.limits();
    }

    @Override
    public NanoClock clock() {
        return machine.clock()::nanos;
    }

    @Override
    public ThreadOwner threads() {
        return new ThreadOwner();
    }

    @Override
    public long randomBelow(long bound) {
        return chance.nextLong(bound);
    }

    @Override
    public long wallClockMillis() {
        return machine.wallClock().millis();
    }

    @Override
    public ReceivedStores receivedStores() {
        return process.incoming;
    }

    @Override
    public Executor readExecutor() {
        return process::execute;
    }

    @Override
    public Executor storeWork() {
        return process::execute;
    }

    @Override
    public Peers connect(Cluster members, RaftInbox messages, MessageFilter filter) {
        return new SimPeers(world, machine, process, messages, filter, new SimReports(world, process, chance.split()));
    }

    @Override
    public LeaderLessor leaderLessor(Replication replication, Lessor lessor, LeaseRenewals renewals) {
        return new ForwardedLeases(replication, lessor, renewals, process.calls);
    }

    @Override
    public VersionMonitor.MemberVersions versions() {
        return (members, answer) -> {
            boolean all = members.members().stream()
                    .allMatch(member -> world.network().isConnected(machine.id(), member.id()));
            process.execute(() -> answer.accept(all ? ServerVersion.current() : null));
        };
    }

    @Override
    public PeerHashes hashes(Cluster members, Duration timeout, Predicate<Member> asked) {
        return new SimHashes(world, process, asked);
    }

    @Override
    public void removed() {
        machine.noticeRemoval(process);
    }

    /** The log reports an append as durable; the disk determines the time. */
    @Override
    public Consumer<Message> onDurable(Consumer<Message> raft) {
        return append -> scheduler.at(machine.disk().freeAt(), "durable", () -> {
            if (process.isAlive()) {
                if (append.snapshot() != null) {
                    // Installing a store takes time, during which the log continues.
                    process.threads.stall(Loop.APPLY, scheduler.random().nextLong(INSTALL_NANOS_MAX));
                }
                process.checks.durable(append);
                world.bug().onDurable(process, append.entries());
                raft.accept(append);
            }
        });
    }

    @Override
    public ApplyLoop.EntryListener onApplied(ApplyLoop.EntryListener listener) {
        return (index, term) -> {
            listener.applied(index, term);
            process.checks.applied(index, term);
            process.services.applied();
            if (world.losses() != null) {
                world.clusters().applied(process, index);
                if (world.checked()) {
                    checkLearners();
                }
            }
        };
    }

    /** One voter is repaired or joins at a time, and the replica never votes. */
    private void checkLearners() {
        int repairs = 0;
        for (Member member : process.cluster.view().members()) {
            boolean replica = world.machineAt(member.peerUrls().get(0)).isReplica();
            if (replica && !member.learner()) {
                throw new AssertionError("repair: the replica has become a voter");
            }
            boolean isInitialMember = world.initialMembers().stream()
                    .anyMatch(initialMember -> initialMember.hasAnyOf(member.peerUrls()));
            if ((isInitialMember || machine.config().autoJoin()) && member.learner() && ++repairs > 1) {
                throw new AssertionError("repair: two voters are repaired or join at once");
            }
        }
    }
}
