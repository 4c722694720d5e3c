package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Injects faults into the cluster and repairs them later. */
final class Faults {
    private static final long SECOND = 1_000_000_000L;
    private static final long FLOOD_PAUSE_NANOS = 400_000;

    private final Simulation simulation;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final SimNetwork network;
    private final Options options;
    private boolean stopped;

    Faults(Simulation simulation, SimScheduler scheduler, SimNetwork network) {
        this.simulation = simulation;
        this.scheduler = scheduler;
        this.random = scheduler.random();
        this.network = network;
        this.options = simulation.options();
    }

    void start() {
        if (options.badNetwork()) {
            network.become(new SimNetwork.Faults(
                    random.nextInt(200), random.nextInt(100), random.nextInt(300), 1 + random.nextLong(SECOND)));
        }
        if (options.eager()) {
            network.listen(this::promised);
        }
        if (options.extraLoad().floods()) {
            scheduler.after(3 * SECOND + random.nextLong(3 * SECOND), "flood", this::flood);
        }
        next();
    }

    /** Stalls a member or its disk for seconds, while far more requests are sent than any queue can hold. */
    private void flood() {
        SimMember.Process leader = simulation.anyLeader();
        List<SimMember> members = simulation.members();
        SimMember member = members.get(random.nextInt(members.size()));
        SimMember.Process still = member.process();
        if (stopped || leader == null || still == null) {
            later(this::flood);
            return;
        }
        long nanos = 5 * SECOND + random.nextLong(3 * SECOND);
        scheduler.note("flood while " + member + " is stalled");
        if (random.nextBoolean()) {
            still.stallApply(nanos);
        } else {
            simulation.stopDisk(member, scheduler.now() + nanos);
        }
        ask(leader, scheduler.now() + nanos);
    }

    private void ask(SimMember.Process leader, long until) {
        if (leader.isAlive() && scheduler.now() < until) {
            // Deletes nothing, so that the request need not be part of the history.
            leader.propose(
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
                    if (!stopped && member.isRunning()) {
                        member.crash();
                        scheduler.after(
                                random.nextLong(random.nextBoolean() ? 5_000_000 : 300_000_000),
                                "start",
                                () -> startAgain(member));
                    }
                });
            }
        }
    }

    void stop() {
        stopped = true;
    }

    private void next() {
        scheduler.after(random.nextLong(2 * 60 * SECOND / options.faultsPerMinute()), "fault", () -> {
            if (!stopped) {
                happen();
                next();
            }
        });
    }

    private void happen() {
        List<SimMember> members = simulation.members();
        SimMember member = members.get(random.nextInt(members.size()));
        switch (random.nextInt(10)) {
            case 0, 1 -> {
                if (options.crashes()) {
                    crash(member);
                }
            }
            case 2 -> {
                if (options.cutsPower() && member.isUp()) {
                    member.disk().cutAfter(random.nextInt(12));
                    later(() -> startAgain(member));
                }
            }
            case 3, 4 -> {
                if (options.partitions()) {
                    partition(members);
                }
            }
            case 5 -> {
                if (options.pauses()) {
                    // The leader has the most state to lose.
                    SimMember.Process leader = random.nextBoolean() ? simulation.anyLeader() : null;
                    (leader == null ? member : leader.member()).pause(random.nextLong(6 * SECOND));
                }
            }
            case 6 -> {
                if (options.clockJumps()) {
                    scheduler.note("clock of " + member + " jumps");
                    member.clock().jump(random.nextLong(10 * SECOND));
                }
            }
            case 7 -> {
                if (options.stallsDisks()) {
                    scheduler.note("disk of " + member + " stalls");
                    simulation.slowDisk(member, true);
                    later(() -> simulation.slowDisk(member, false));
                }
            }
            case 8 -> {
                scheduler.note("connections to " + member + " are refused");
                network.refuse(member.id());
            }
            default -> {
                SimMember.Process leader = simulation.anyLeader();
                if (options.transfers() && leader != null) {
                    scheduler.note("transfer to " + member);
                    leader.transferLeadership(member.id());
                }
            }
        }
    }

    private void crash(SimMember member) {
        if (random.nextInt(10) == 0) {
            // All members lose power at the same time.
            simulation.members().forEach(each -> {
                each.crash();
                later(() -> startAgain(each));
            });
        } else {
            member.crash();
            later(() -> startAgain(member));
        }
    }

    private void startAgain(SimMember member) {
        if (!stopped && !member.isUp() && !member.isRemoved()) {
            member.start();
            if (!stopped && !member.isUp()) {
                later(() -> startAgain(member));
            }
        }
    }

    private void partition(List<SimMember> members) {
        if (options.eager() && random.nextBoolean()) {
            scheduler.note("cut random connections");
            for (SimMember from : members) {
                for (SimMember to : members) {
                    if (from != to && random.nextInt(3) == 0) {
                        network.cut(from.id(), to.id());
                    }
                }
            }
            later(network::healAll);
            return;
        }
        List<Long> left = new ArrayList<>();
        List<Long> right = new ArrayList<>();
        members.forEach(member -> (random.nextBoolean() ? left : right).add(member.id()));
        boolean oneWay = random.nextInt(3) == 0;
        scheduler.note("cut " + left.stream().map(Long::toHexString).toList() + (oneWay ? " to " : " from ")
                + right.stream().map(Long::toHexString).toList());
        for (long from : left) {
            for (long to : right) {
                network.cut(from, to);
                if (!oneWay) {
                    network.cut(to, from);
                }
            }
        }
        later(network::healAll);
    }

    private void later(Runnable action) {
        scheduler.after(random.nextLong(options.eager() ? SECOND : 5 * SECOND), "mend", () -> {
            if (!stopped) {
                action.run();
            }
        });
    }
}
