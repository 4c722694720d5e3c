package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.simulation.plan.FaultMix;
import dev.cairn.simulation.plan.Weights;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Injects the faults of a {@link FaultMix}: at random times, right after messages, and soon after each other. */
final class Faults {
    private static final long MILLISECOND = 1_000_000L;
    private static final long SECOND = 1_000_000_000L;
    private static final long FLOOD_PAUSE_NANOS = 400_000;
    private static final int FLOOD_READ_STEPS = 100;
    private static final int FLOOD_READS_PER_STEP = 500;
    private static final int BURST_READS = 40;

    private final Simulation simulation;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final SimNetwork network;
    private final FaultMix mix;

    /** The triggers for which a fault waits. */
    private final List<FaultMix.Trigger> armed = new ArrayList<>();

    private boolean stopped;

    Faults(Simulation simulation, SimScheduler scheduler, SimNetwork network) {
        this.simulation = simulation;
        this.scheduler = scheduler;
        this.random = scheduler.random();
        this.network = network;
        this.mix = simulation.options().faults();
    }

    void start() {
        if (mix.lossy()) {
            // An ordered link delays all messages behind a slow one.
            int slow = random.nextInt(mix.ordered() ? 30 : 300);
            network.become(new SimNetwork.Faults(
                    random.nextInt(200), random.nextInt(100), slow, 1 + random.nextLong(2 * SECOND)));
        }
        network.listen(this::sent);
        if (simulation.options().extraLoad().floods()) {
            scheduler.after(3 * SECOND + random.nextLong(3 * SECOND), "flood", this::flood);
        }
        next();
    }

    void stop() {
        stopped = true;
    }

    // When and where.

    private void next() {
        later(random.nextLong(2 * 60 * SECOND / mix.perMinute()), () -> {
            FaultMix.Trigger trigger = mix.triggers().pick(random);
            if (chance(mix.triggeredPercent()) && !armed.contains(trigger)) {
                armed.add(trigger);
            } else {
                happen(victim());
            }
            next();
        });
    }

    private void sent(Message message) {
        if (mix.eager()) {
            promised(message);
        }
        FaultMix.Trigger trigger = FaultMix.Trigger.of(message);
        if (armed.contains(trigger) && random.nextBoolean()) {
            armed.remove(trigger);
            SimMember member = simulation.machineOf(random.nextBoolean() ? message.from() : message.to());
            long nanosMax = trigger == FaultMix.Trigger.SNAPSHOT ? 700 * MILLISECOND : soonNanos() / 20;
            if (member != null) {
                later(random.nextLong(nanosMax), () -> happen(member));
            }
        }
    }

    private SimMember victim() {
        SimProcess leader = chance(mix.leaderPercent()) ? simulation.anyLeader() : null;
        return leader == null ? anyMember() : leader.member();
    }

    private SimMember anyMember() {
        List<SimMember> members = simulation.members();
        return members.get(random.nextInt(members.size()));
    }

    private long soonNanos() {
        return MILLISECOND * Weights.oneOf(random, 4, 60, 1000);
    }

    private long duration() {
        return 1 + random.nextLong(MILLISECOND * mix.millisMax() / (random.nextInt(4) == 0 ? 10 : 1));
    }

    private void happen(SimMember member) {
        FaultMix.Kind kind = mix.kinds().pick(random);
        long nanos = random.nextInt(16) == 0 ? Options.REQUEST_TIMEOUT_NANOS + random.nextLong(5 * SECOND) : duration();
        scheduler.note(kind + " at " + member + ", " + nanos / MILLISECOND + " ms");
        inflict(kind, member, nanos);
        if (chance(mix.readPercent())) {
            long gapNanosMax = MILLISECOND * Weights.oneOf(random, 10, 50, 150);
            later(
                    random.nextLong(random.nextBoolean() ? nanos : soonNanos()),
                    () -> burst(member.process(), gapNanosMax, BURST_READS));
        }
        if (chance(mix.chainPercent())) {
            later(random.nextLong(soonNanos()), () -> happen(random.nextInt(3) == 0 ? anyMember() : member));
        }
    }

    // What.

    private void inflict(FaultMix.Kind kind, SimMember member, long nanos) {
        SimProcess process = member.process();
        switch (kind) {
            case CRASH -> {
                // Sometimes all members lose power at the same time.
                for (SimMember each : random.nextInt(8) == 0 ? simulation.members() : List.of(member)) {
                    each.crash();
                    keepMessagesFor(each);
                    later(duration(), () -> startAgain(each));
                }
            }
            case POWER_CUT -> {
                if (member.isUp()) {
                    member.disk().cutAfter(random.nextInt(random.nextBoolean() ? 8 : 40));
                    awaitPowerCut(member);
                }
            }
            case TORN_CATCH_UP -> {
                eachLink(member, true, false, (from, to) -> network.cut(from, to, nanos));
                later(nanos, () -> {
                    if (member.isUp()) {
                        member.disk().cutDuringSync();
                        awaitPowerCut(member);
                    }
                });
            }
            case PARTITION -> partition(nanos);
            case ISOLATION -> {
                int direction = random.nextInt(4);
                eachLink(member, direction != 0, direction != 1, (from, to) -> network.cut(from, to, nanos));
            }
            case FIREWALL -> {
                eachLink(member, true, true, (from, to) -> network.cut(from, to, nanos));
                eachLink(member, true, true, network::refuse);
            }
            case REFUSAL -> network.refuse(member.id());
            case HELD_LINKS ->
                eachLink(member, true, true, (from, to) -> {
                    if (random.nextBoolean()) {
                        hold(from, to, duration());
                    }
                });
            case HELD_MEMBER -> {
                int direction = random.nextInt(4);
                eachLink(
                        member,
                        direction != 0,
                        direction != 1,
                        (from, to) -> hold(from, to, nanos + random.nextLong(1 + nanos / 4)));
            }
            case PAUSE -> {
                member.pause(nanos);
                simulation.disturbedFor(nanos);
            }
            case STALLED_LOOP -> {
                SimThreads.Loop[] loops = SimThreads.Loop.values();
                SimThreads.Loop loop =
                        random.nextInt(3) == 0 ? SimThreads.Loop.APPLY : loops[random.nextInt(loops.length)];
                if (process != null) {
                    scheduler.note("the loop is " + loop);
                    process.threads.stall(loop, nanos);
                    simulation.disturbedFor(nanos);
                }
            }
            case SLOW_DISK -> {
                simulation.slowDisk(member, true);
                later(nanos, () -> simulation.slowDisk(member, false));
            }
            case STOPPED_DISK -> {
                simulation.stopDisk(member, scheduler.now() + nanos);
                simulation.disturbedFor(nanos);
            }
            case HAND_OVER -> {
                SimProcess leader = simulation.anyLeader();
                if (leader != null) {
                    leader.transferLeadership((leader == process ? anyMember() : member).id());
                }
            }
            case WALL_CLOCK_STEP -> member.wallClock().step(random);
        }
    }

    private interface LinkFault {
        void inflict(long from, long to);
    }

    private void eachLink(SimMember member, boolean inward, boolean outward, LinkFault fault) {
        for (SimMember other : simulation.members()) {
            if (other != member && inward) {
                fault.inflict(other.id(), member.id());
            }
            if (other != member && outward) {
                fault.inflict(member.id(), other.id());
            }
        }
    }

    /** Links do not stop at the same moment, so a request may pass and its response stay behind. */
    private void hold(long from, long to, long nanos) {
        later(random.nextLong(4 * MILLISECOND), () -> network.hold(from, to, nanos));
    }

    /** Some links to a member that is down hold their messages, at times until it has campaigned again. */
    private void keepMessagesFor(SimMember member) {
        if (mix.late()) {
            long nanos = random.nextLong(3 * Options.ELECTION_NANOS);
            eachLink(member, true, false, (from, to) -> {
                if (random.nextInt(4) != 0) {
                    network.hold(from, to, nanos + random.nextLong(1 + nanos / 4));
                }
            });
        }
    }

    private void partition(long nanos) {
        List<SimMember> members = simulation.members();
        List<SimMember> left =
                members.stream().filter(member -> random.nextBoolean()).toList();
        boolean sides = random.nextInt(3) != 0;
        boolean oneWay = random.nextInt(3) == 0;
        for (SimMember from : members) {
            for (SimMember to : members) {
                boolean between = left.contains(from) != left.contains(to) && (!oneWay || left.contains(from));
                if (from != to && (sides ? between : random.nextInt(3) == 0)) {
                    network.cut(from.id(), to.id(), nanos);
                }
            }
        }
    }

    /** Reads that do not wait for each other. */
    private void burst(@Nullable SimProcess process, long gapNanosMax, int left) {
        if (process != null && process.isAlive() && process.member().serves() && left > 0) {
            process.services.read(Conversions.unheard());
            later(random.nextLong(gapNanosMax), () -> burst(process, gapNanosMax, left - 1));
        }
    }

    /** Stalls a member or its disk for seconds, while far more requests are sent than any queue can hold. */
    private void flood() {
        SimProcess leader = simulation.anyLeader();
        List<SimMember> members = simulation.members();
        SimMember member = members.get(random.nextInt(members.size()));
        SimProcess still = member.process();
        if (stopped || leader == null || still == null) {
            later(SECOND, this::flood);
            return;
        }
        long nanos = 5 * SECOND + random.nextLong(3 * SECOND);
        scheduler.note("flood while " + member + " is stalled");
        if (random.nextBoolean()) {
            still.threads.stall(SimThreads.Loop.APPLY, nanos);
        } else {
            simulation.stopDisk(member, scheduler.now() + nanos);
        }
        simulation.disturbedFor(nanos);
        ask(leader, scheduler.now() + nanos);
        floodReads(still, FLOOD_READ_STEPS);
    }

    private void floodReads(SimProcess process, int left) {
        if (process.isAlive() && process.member().serves() && left > 0) {
            for (int i = 0; i < FLOOD_READS_PER_STEP; i++) {
                process.services.read(Conversions.unheard());
            }
            later(10 * MILLISECOND, () -> floodReads(process, left - 1));
        }
    }

    private void ask(SimProcess leader, long until) {
        if (leader.isAlive() && scheduler.now() < until) {
            // Deletes nothing, so that the request need not be part of the history.
            leader.services.propose(
                    InternalRaftRequest.newBuilder()
                            .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("nothing"))),
                    Administrator.ROOT,
                    Conversions.unheard());
            scheduler.after(FLOOD_PAUSE_NANOS, "flood", () -> ask(leader, until));
        }
    }

    /** A member crashes immediately after it has sent a promise, such as a vote, and restarts soon. */
    private void promised(Message message) {
        boolean grants = message.type() == MessageType.VOTE_RESP && !message.reject();
        boolean campaigns = message.type() == MessageType.VOTE;
        if (stopped || random.nextInt(grants ? 3 : campaigns ? 8 : 400) != 0) {
            return;
        }
        for (SimMember member : simulation.members()) {
            if (member.id() == message.from()) {
                scheduler.after(random.nextLong(3_000_000), "die", () -> {
                    if (!stopped && member.process() != null) {
                        member.crash();
                        keepMessagesFor(member);
                        scheduler.after(
                                random.nextLong(random.nextBoolean() ? 5_000_000 : 300_000_000),
                                "start",
                                () -> startAgain(member));
                    }
                });
            }
        }
    }

    private void awaitPowerCut(SimMember member) {
        later(duration(), () -> {
            if (member.isUp()) {
                awaitPowerCut(member);
            } else {
                keepMessagesFor(member);
                startAgain(member);
            }
        });
    }

    private void startAgain(SimMember member) {
        if (!stopped && !member.isUp() && !member.isRemoved()) {
            member.start();
            // The power may fail again during the recovery, or soon after it.
            later(duration(), () -> startAgain(member));
        }
    }

    private boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    private void later(long nanos, Runnable action) {
        scheduler.after(nanos, "fault", () -> {
            if (!stopped) {
                action.run();
            }
        });
    }
}
