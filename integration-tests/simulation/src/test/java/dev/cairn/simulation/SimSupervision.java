package dev.cairn.simulation;

import dev.cairn.loops.Duty;
import dev.cairn.member.stop.StartException;
import dev.cairn.supervisor.Repair;
import dev.cairn.supervisor.Supervisor;
import dev.cairn.supervisor.protocol.BootstrapPlan;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.ReplaceRequest;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The main thread of a process: runs the server's {@link Supervisor}, and carries its requests. */
final class SimSupervision implements Duty, Supervisor.Host, Repair.Transport {
    private static final long TIMEOUT_NANOS = 8_000_000_000L;
    private static final long PRESENCE_TIMEOUT_NANOS = 3_000_000_000L;

    private final SimMember machine;
    private final World world;
    private final Supervisor supervisor;
    private final SimSlot slot;

    /** Whether the peer port is open although no member runs. */
    private boolean listening;

    private long stallNanos;

    SimSupervision(SimMember machine, World world) {
        this.machine = machine;
        this.world = world;
        supervisor = new Supervisor(machine.config(), machine.storage().repairFiles(machine, world), this);
        slot = new SimSlot(
                world.scheduler(),
                machine.clock(),
                machine + "main",
                () -> machine.supervision() == this,
                machine::exit);
        slot.start(List.of(this));
    }

    @Override
    public int doWork(long nowNanos) throws IOException, StartException, InterruptedException {
        supervisor.doWork(nowNanos);
        slot.busyUntil(machine.disk().freeAt());
        if (supervisor.isOver()) {
            machine.exit(
                    Objects.requireNonNullElse(supervisor.failure(), new StartException("removed or turned away")));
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
                () -> world.clusters().serves(process.cluster.identity().clusterId()),
                machine::closeMember);
    }

    @Override
    public Supervisor.Pause pause(boolean listens) {
        world.scheduler().note(machine + " waits for its " + supervisor.activity());
        machine.pausedForRepair();
        listening = listens;
        return new Supervisor.Pause(this, () -> listening = false);
    }

    @Override
    public CompletableFuture<Optional<Refusal>> consultBackups(BootstrapPlan plan) {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    @Override
    public RepairMetrics metrics() {
        return world.metrics().repair;
    }

    @Override
    public String token() {
        return machine.port().token();
    }

    @Override
    public void leadsTo(String url, String process, Consumer<Boolean> reply) {
        reply.accept(machine.port().reaches(url, process));
    }

    @Override
    public void ask(String url, ReplaceRequest request, Consumer<@Nullable ReplaceResponse> reply) {
        SimMember peer = world.names().resolve(machine, url);
        BiConsumer<SimMember, Consumer<@Nullable ReplaceResponse>> serve = (server, respond) -> {
            SimProcess process = server.process();
            if (process == null) {
                respond.accept(null);
            } else {
                process.execute(
                        () -> process.repairs.replacements().serve(request, member -> true, true, respond::accept));
            }
        };
        call(peer, TIMEOUT_NANOS, serve, answer -> {
            ReplaceResponse heard = answer == null ? null : world.bug().onAnswer(request, answer);
            world.scheduler().note(machine + " hears from " + peer + " on " + request.mode() + ": " + text(heard));
            reply.accept(heard);
        });
    }

    @Override
    public void presenceAt(String url, Consumer<@Nullable Presence> reply) {
        call(world.names().resolve(machine, url), PRESENCE_TIMEOUT_NANOS, SimSupervision::presenceOf, answer -> {
            slot.busyUntil(world.scheduler().now() + stallNanos);
            stallNanos = 0;
            reply.accept(world.bug().onPresence(machine.config(), url, answer));
        });
    }

    private static void presenceOf(SimMember peer, Consumer<@Nullable Presence> respond) {
        SimProcess process = peer.process();
        SimSupervision main = peer.supervision();
        if (process != null) {
            process.execute(() -> respond.accept(process.repairs.replacements().presence()));
        } else {
            respond.accept(main != null && main.listening ? main.supervisor.presence() : null);
        }
    }

    /**
     * Carries a request and its answer. A request may be served after its sender has given up, or has ended.
     *
     * @param peer null if the URL leads nowhere
     * @param serve responds with null if the peer refuses the connection
     */
    private <T> void call(
            @Nullable SimMember peer,
            long timeoutNanos,
            BiConsumer<SimMember, Consumer<@Nullable T>> serve,
            Consumer<@Nullable T> reply) {
        AtomicBoolean answered = new AtomicBoolean();
        Consumer<@Nullable T> once = answer -> {
            if (!answered.getAndSet(true) && machine.supervision() == this) {
                reply.accept(answer);
            }
        };
        world.scheduler().after(timeoutNanos, "timeout", () -> once.accept(null));
        if (peer == null) {
            return;
        }
        Consumer<@Nullable T> respond = answer -> {
            if (answer == null) {
                once.accept(null);
            } else {
                world.network().call(peer.address(), machine.address(), () -> once.accept(answer));
            }
        };
        world.network().call(machine.address(), peer.address(), () -> serve.accept(peer, respond));
    }

    /** The main thread stops for this long when it next hears of a peer. The peer port still answers. */
    void stallAfterNextAnswer(long nanos) {
        stallNanos = nanos;
    }

    /** Whether the member bootstraps no cluster because a member of an earlier list may have done so. */
    boolean awaitsFormerPeer() {
        return listening && waitingFor().contains("earlier --initial-cluster");
    }

    boolean awaitsEmptyPeer() {
        return listening && waitingFor().contains("has not answered that it is empty");
    }

    boolean suspectsOldCopy() {
        return listening && waitingFor().contains("has only run alone");
    }

    boolean hasOldCopy() {
        return listening && waitingFor().contains("is a copy from before");
    }

    /** Why no member runs, as the supervisor reports it. */
    String waitingFor() {
        return supervisor.waitingFor();
    }

    private static String text(@Nullable ReplaceResponse answer) {
        return answer == null
                ? "nothing"
                : answer.kind() + " " + Long.toHexString(answer.identity().memberId()) + " " + answer.refusal();
    }
}
