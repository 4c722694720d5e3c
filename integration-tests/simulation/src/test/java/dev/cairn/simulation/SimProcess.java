package dev.cairn.simulation;

import dev.cairn.cluster.peer.LeaseForwarding;
import dev.cairn.config.ServerConfig;
import dev.cairn.lease.Lessor;
import dev.cairn.loops.Duty;
import dev.cairn.member.MemberCore;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.apply.ApplyLoop;
import dev.cairn.member.guard.DivergenceGuard;
import dev.cairn.member.loop.Proposals;
import dev.cairn.member.loop.RaftControl;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.loop.ReadIndexQueue;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.meter.MemberMeter;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.RaftStatus;
import dev.cairn.simulation.SimThreads.Loop;
import dev.cairn.simulation.plan.Losses;
import dev.cairn.storage.install.IncomingSnapshots;
import dev.cairn.supervisor.Supervisor;
import dev.cairn.supervisor.replacement.RepairService;
import dev.cairn.transport.http.Router;
import dev.cairn.watch.WatchHub;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A running member: the server's own core on {@link SimThreads}, in a {@link SimEnvironment}. Its fields are the parts
 * of the core that clients and checks use.
 */
final class SimProcess {
    /** Most polls of the flushing loop find nothing to do, and they would be a third of all events. */
    private static final long FLUSH_LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    /** A step of the scan for leased keys takes no time here, so entries would never be applied between two steps. */
    private static final long SCAN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    final MvccStore store;
    final Cluster cluster;
    final StatusBoard status;
    final Proposals proposals;
    final RaftControl control;
    final ReadIndexQueue reads;
    final Lessor lessor;
    final SimPeerCalls calls;
    final Router peerRoutes = Router.plain();
    final WatchHub watches;
    final RaftInbox inbox;
    final ApplyLoop apply;
    final IncomingSnapshots incoming;
    final MemberCore core;
    final RepairService repairs;
    final SimThreads threads;
    final SimServices services;
    final MemberChecks checks;
    final OpenRequests requests;
    final boolean used;

    /** Whether it has started on {@link SimVolume#isRestored restored} files. */
    final boolean restored;

    /** The members that have sent it a history report from restored files. */
    final Set<Long> restoredPeers = new HashSet<>();

    final CompletableFuture<Void> removal = new CompletableFuture<>();
    final CompletableFuture<Throwable> failure = new CompletableFuture<>();

    private final World world;
    private final SimMember machine;
    private final @Nullable SimHandshakes handshakes;
    private @Nullable SimKeepAlive keepAlive;
    private long writingSince;
    private long lastRoundAt;
    private long lastOutOfTouchAt;

    SimProcess(World world, SimMember machine, RecoveredState boot) throws IOException {
        this.world = world;
        this.machine = machine;
        SplittableRandom chance = world.scheduler().random().split();
        ServerConfig config = machine.config();
        threads = new SimThreads(world.scheduler(), machine, this::isAlive);
        store = boot.store();
        restored = machine.volume().isRestored();
        used = Supervisor.isUsed(store);
        incoming = machine.storage().incoming(boot);
        calls = new SimPeerCalls(world, this);
        var environment = new SimEnvironment(world, machine, this, chance);
        core = new MemberCore(
                config,
                boot,
                TokenProviders.none(),
                new MemberMeter(world.metrics(), machine.id(), config),
                environment);
        repairs = new RepairService(config, core, boot.walDirectory(), world.metrics().repair, environment);
        cluster = core.replication().cluster();
        status = core.replication().status();
        proposals = core.replication().proposals();
        control = core.replication().control();
        reads = core.replication().reads();
        lessor = core.leases().lessor();
        new LeaseForwarding(
                        lessor,
                        reads,
                        core.leases().renewals(),
                        core.leases().held()::heldByFollower,
                        this::execute,
                        store.responseMemory())
                .addTo(peerRoutes);
        watches = core.stateMachine().watches();
        inbox = core.replication().inbox();
        apply = core.stateMachine().apply();
        requests = new OpenRequests(machine, world.scheduler(), world.options());
        checks = new MemberChecks(world, machine, core, boot);
        services = new SimServices(world, this);
        handshakes = world.losses() == null ? null : new SimHandshakes(world, this, boot, chance);
        startLoops();
        core.publish();
    }

    private void startLoops() {
        List<Duty> neverBlocked = new ArrayList<>(List.of(core.raftLoop()));
        neverBlocked.addAll(core.leaseTimers());
        neverBlocked.add(this::observe);
        threads.slot(Loop.RAFT).start(neverBlocked);
        threads.slot(Loop.LOG).start(List.of(this::log));
        threads.slot(Loop.LOG_READER).start(List.of(core.replication().logReader()));
        threads.slot(Loop.APPLY).oversleep(SCAN_PAUSE_NANOS);
        threads.slot(Loop.APPLY).start(List.of(apply));
        threads.slot(Loop.FLUSH).oversleep(FLUSH_LATE_NANOS);
        threads.slot(Loop.FLUSH).start(core.flushing());
        threads.slot(Loop.WATCH).start(List.of(core.watching()));
        List<Duty> duties = new ArrayList<>(core.duties());
        duties.addAll(repairs.duties());
        duties.add(core.stallHandOver(this::logBusyNanos, () -> 0));
        duties.addAll(world.bug().dutiesOf(this));
        if (handshakes != null) {
            duties.add(handshakes.start());
        }
        threads.slot(Loop.HOUSEKEEPING).start(duties);
    }

    private int log(long now) throws Exception {
        int work = core.replication().log().doWork(now);
        writingSince = now;
        threads.slot(Loop.LOG).busyUntil(machine.disk().freeAt());
        return work;
    }

    private long logBusyNanos(long now) {
        return machine.disk().freeAt() > world.scheduler().now() ? now - writingSince : 0;
    }

    /** Runs after each round of the Raft loop. */
    private int observe(long now) {
        // Before its first state, a member has no address of the leader. A real one takes no clients until then.
        if (status.lastLeader() == 0 || cluster.view().members().isEmpty() || isOverdue()) {
            lastOutOfTouchAt = world.scheduler().now();
        }
        lastRoundAt = world.scheduler().now();
        checks.afterRound();
        requests.afterRound();
        return 0;
    }

    private boolean isOverdue() {
        return world.scheduler().now() - lastRoundAt > Options.ELECTION_NANOS / 4;
    }

    /** Whether it has run, known who has led last, and got its calls through, ever since the given time. */
    boolean isInTouch(long term, long since) {
        return isAlive()
                && status.term() == term
                && !isOverdue()
                && Math.max(lastOutOfTouchAt, calls.lastLateAt()) < since;
    }

    /** The open stream of renewals. */
    SimKeepAlive keepAlive() {
        if (keepAlive == null || keepAlive.hasLeft()) {
            keepAlive = new SimKeepAlive(this);
        }
        return keepAlive;
    }

    SimMember member() {
        return machine;
    }

    /** Only a run with {@link Losses} has them. */
    SimHandshakes handshakes() {
        return Objects.requireNonNull(handshakes);
    }

    DivergenceGuard divergence() {
        return core.replication().divergence();
    }

    boolean isAlive() {
        return machine.process() == this;
    }

    boolean isAwake() {
        return threads.isAwake();
    }

    /** Runs a task soon, like a separate thread would. */
    void execute(Runnable task) {
        threads.execute(task);
    }

    CompletableFuture<Void> published() {
        return core.published();
    }

    RaftStatus raftStatus() {
        return core.raft().status();
    }

    void transferLeadership(long to) {
        control.transferLeadership(to, Conversions.unheard());
    }

    /** Returns false if that meets damage. The model takes the worst case, a page that crashes the member. */
    boolean readsWholeStore() {
        if (machine.storage().hasUnreadDamage()) {
            execute(() -> machine.failed(new DamagedStoreException("found while the whole store was read")));
        }
        return !machine.storage().hasUnreadDamage();
    }

    /** As the call of an operator, which may fail for lack of space. */
    void defragment() {
        execute(() -> {
            try {
                store.defragment();
            } catch (BackendException e) {
                world.scheduler().note(machine + " cannot defragment");
            }
        });
    }
}
