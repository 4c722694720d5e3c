package dev.cairn.simulation;

import dev.cairn.member.repair.Repair;
import dev.cairn.member.repair.RepairRecord;
import dev.cairn.member.repair.RepairStorage;
import dev.cairn.member.repair.ReplaceAnswer;
import dev.cairn.member.repair.ReplaceRequest;
import dev.cairn.member.thread.Duty;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A process that runs the server's {@link Repair} in place of a member, and carries its requests. */
final class SimRepair implements Duty {
    private static final long POLL_NANOS = 100_000_000;
    private static final long TIMEOUT_NANOS = 8_000_000_000L;

    private final SimMember machine;
    private final SimMember.World world;
    private final Repair repair;
    private final SimSlot slot;
    private long pollNanos;

    SimRepair(SimMember machine, SimMember.World world, RepairStorage files, RepairMetrics metrics) throws IOException {
        this.machine = machine;
        this.world = world;
        repair = new Repair(
                machine.config().name(),
                List.of(machine.url()),
                machine.isReplica(),
                machine.configuredPeers(),
                new Checked(world.bug().onRepairFiles(files)),
                this::ask,
                metrics);
        slot = new SimSlot(
                world.scheduler(), machine.clock(), machine + "repair", () -> machine.runs(this), machine::failed);
    }

    Repair repair() {
        return repair;
    }

    void start() {
        slot.start(List.of(this));
    }

    @Override
    public int doWork(long nowNanos) throws IOException {
        if (repair.refusal() != null) {
            throw new AssertionError("repair: " + machine + " is turned away: " + repair.refusal());
        }
        if (!repair.isAsking()) {
            machine.crashFor(0);
            return 0;
        }
        int work = repair.doWork(nowNanos);
        slot.busyUntil(machine.disk().freeAt());
        pollNanos = nowNanos + POLL_NANOS;
        return work;
    }

    @Override
    public long nextDeadlineNanos() {
        return pollNanos;
    }

    /** A request may be served after its sender has given up, or has ended. */
    private void ask(String url, ReplaceRequest request, Consumer<@Nullable ReplaceAnswer> reply) {
        SimMember peer = world.machineAt().apply(url);
        AtomicBoolean answered = new AtomicBoolean();
        Consumer<@Nullable ReplaceAnswer> once = answer -> {
            if (!answered.getAndSet(true) && machine.runs(this)) {
                world.scheduler().note(machine + " hears from " + peer + ": " + text(answer));
                reply.accept(answer);
                slot.wake();
            }
        };
        world.scheduler().after(TIMEOUT_NANOS, "timeout", () -> once.accept(null));
        world.network().call(machine.address(), peer.address(), () -> {
            SimMember.Process process = peer.process();
            if (process == null) {
                once.accept(null);
                return;
            }
            process.execute(() -> process.serve(
                    request,
                    answer -> world.network()
                            .call(
                                    peer.address(),
                                    machine.address(),
                                    () -> once.accept(world.bug().onAnswer(request, answer)))));
        });
    }

    private static String text(@Nullable ReplaceAnswer answer) {
        return answer == null
                ? "nothing"
                : answer.kind() + " " + Long.toHexString(answer.identity().memberId()) + " " + answer.reason();
    }

    /** The files stay in place as long as the cluster counts on them. */
    private final class Checked extends ForwardingStorage {
        Checked(RepairStorage files) {
            super(files);
        }

        @Override
        public void setAside() throws IOException {
            if (!world.invariants().isRemoved(machine.id()) && machine.hasVotedWithItsFiles()) {
                throw new AssertionError("repair: " + machine + " sets its files aside while it is a member");
            }
            super.setAside();
        }
    }

    static class ForwardingStorage implements RepairStorage {
        private final RepairStorage files;

        ForwardingStorage(RepairStorage files) {
            this.files = files;
        }

        @Override
        public RepairRecord load() throws IOException {
            return files.load();
        }

        @Override
        public void save(RepairRecord record) throws IOException {
            files.save(record);
        }

        @Override
        public void deleteSetAside() throws IOException {
            files.deleteSetAside();
        }

        @Override
        public void setAside() throws IOException {
            files.setAside();
        }
    }
}
