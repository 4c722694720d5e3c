package dev.cairn.simulation;

import dev.cairn.member.api.StartException;
import dev.cairn.member.repair.Presence;
import dev.cairn.member.repair.Repair;
import dev.cairn.member.repair.ReplaceRequest;
import dev.cairn.member.repair.ReplaceResponse;
import dev.cairn.member.repair.Supervisor;
import dev.cairn.member.thread.Duty;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The main thread of a process: runs the server's {@link Supervisor}, and carries its requests. */
final class SimSupervision implements Duty, Supervisor.Host, Repair.Transport {
    private static final long TIMEOUT_NANOS = 8_000_000_000L;

    private final SimMember machine;
    private final World world;
    private final Supervisor supervisor;
    private final SimSlot slot;

    SimSupervision(SimMember machine, World world) {
        this.machine = machine;
        this.world = world;
        supervisor = new Supervisor(machine.config(), machine.storage().repairFiles(machine, world), this);
        slot = new SimSlot(
                world.scheduler(), machine.clock(), machine + "main", () -> machine.runs(this), machine::exit);
        slot.start(List.of(this));
    }

    @Override
    public int doWork(long nowNanos) throws IOException, StartException, InterruptedException {
        supervisor.doWork(nowNanos);
        slot.busyUntil(machine.disk().freeAt());
        if (supervisor.isOver()) {
            machine.exit(Objects.requireNonNullElse(supervisor.failure(), new StartException("turned away")));
        }
        return 0;
    }

    @Override
    public long nextDeadlineNanos() {
        return supervisor.nextDeadlineNanos();
    }

    @Override
    public Supervisor.Run start() throws IOException, StartException {
        SimProcess process = machine.startMember();
        List.of(process.published(), process.removal, process.failure).forEach(event -> event.thenRun(slot::wake));
        return new Supervisor.Run(
                process.cluster,
                process.used,
                process.store::sizeInUse,
                this,
                () -> world.bug().onScrub(world, process, machine.storage().foundDamage()),
                process.published(),
                process.removal,
                process.failure,
                () -> {},
                machine::closeMember);
    }

    @Override
    public Supervisor.Pause pause(boolean listens) {
        world.scheduler().note(machine + " waits for its repair");
        machine.pausedForRepair();
        return new Supervisor.Pause(this, () -> {});
    }

    @Override
    public RepairMetrics metrics() {
        return world.metrics().repair;
    }

    @Override
    public void presenceAt(String url, Consumer<@Nullable Presence> reply) {
        throw new AssertionError("no simulated member has --auto-join");
    }

    @Override
    public String token() {
        return machine.port().token();
    }

    @Override
    public void leadsTo(String url, String process, Consumer<Boolean> reply) {
        reply.accept(machine.port().reaches(url, process));
    }

    /** A request may be served after its sender has given up, or has ended. */
    @Override
    public void ask(String url, ReplaceRequest request, Consumer<@Nullable ReplaceResponse> reply) {
        SimMember peer = world.machineAt().apply(url);
        AtomicBoolean answered = new AtomicBoolean();
        Consumer<@Nullable ReplaceResponse> once = answer -> {
            if (!answered.getAndSet(true) && machine.runs(this)) {
                world.scheduler().note(machine + " hears from " + peer + " on " + request.mode() + ": " + text(answer));
                reply.accept(answer);
            }
        };
        world.scheduler().after(TIMEOUT_NANOS, "timeout", () -> once.accept(null));
        world.network().call(machine.address(), peer.address(), () -> {
            SimProcess process = peer.process();
            if (process == null) {
                once.accept(null);
                return;
            }
            process.execute(() -> process.core
                    .replacements()
                    .serve(
                            request,
                            member -> true,
                            true,
                            answer -> world.network()
                                    .call(
                                            peer.address(),
                                            machine.address(),
                                            () -> once.accept(world.bug().onAnswer(request, answer)))));
        });
    }

    private static String text(@Nullable ReplaceResponse answer) {
        return answer == null
                ? "nothing"
                : answer.kind() + " " + Long.toHexString(answer.identity().memberId()) + " " + answer.refusal();
    }
}
