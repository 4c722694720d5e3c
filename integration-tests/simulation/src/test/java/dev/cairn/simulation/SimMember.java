package dev.cairn.simulation;

import dev.cairn.config.ServerConfig;
import dev.cairn.member.MemberLimits;
import dev.cairn.member.RecoveredState;
import dev.cairn.member.loop.LoopLimits;
import dev.cairn.member.membership.Member;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.simulation.device.WallClock;
import dev.cairn.simulation.plan.DrawnLimits;
import dev.cairn.simulation.plan.Losses;
import dev.cairn.supervisor.Supervisor;
import dev.cairn.testing.Records;
import dev.cairn.virtual.PowerCutDisk;
import dev.cairn.virtual.VirtualClock;
import java.io.IOException;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A machine that runs a member. Its {@link SimVolume} and its clocks survive restarts; this class starts and ends its
 * processes. In a run with {@link Losses}, a {@link SimSupervision} starts the member and may give it another ID, and a
 * process that ends by itself is started again.
 */
final class SimMember {
    private static final long REVOCATION_BYTES = 50;
    private static final String NEW_LIST = "another --initial-cluster";
    private static final long REMOVED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long RESTART_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(700);

    private final World world;
    private final SimScheduler scheduler;
    private final PlantedBug bug;
    private final Member first;
    private final VirtualClock clock;
    private final WallClock wallClock;
    private final MemberLimits limits;
    private final SimBootstrap bootstrap;
    private final SimVolume volume;
    private final SimPeerPort port;

    /** The flags of the current process, and those that the next one will read. */
    private ServerConfig config;

    private ServerConfig nextConfig;
    private @Nullable SimProcess process;
    private @Nullable SimSupervision supervision;

    /** Whether the supervisor knows of damage that only a repair ends. */
    private boolean expectsRepair;

    private boolean hasPaused;
    private boolean removed;
    private int lives;
    private int quotaRefusals;

    /** @param first the member that the machine is set up for */
    SimMember(
            World world,
            long clusterId,
            Member first,
            ServerConfig config,
            VirtualClock clock,
            SplittableRandom diskRandom,
            LongSupplier syncNanos) {
        this.world = world;
        scheduler = world.scheduler();
        bug = world.bug();
        this.first = first;
        this.config = config;
        nextConfig = config;
        this.clock = clock;
        wallClock = new WallClock(scheduler::now);
        DrawnLimits drawn = new DrawnLimits(diskRandom.split(), world.options().smallPercent());
        MemberLimits usual = consistent(drawn.draw(MemberLimits.of(config)));
        limits = world.options().readsBack() ? withShortLog(usual) : usual;
        bootstrap = new SimBootstrap(world, this, clusterId, first);
        volume = new SimVolume(world, this, drawn, diskRandom, syncNanos);
        port = new SimPeerPort(world, this);
        world.network().introduce(first.id(), port);
        world.names().register(this);
    }

    /** As in a server, a round of revocations fits into the queue of proposals. Otherwise leases would end late. */
    private static MemberLimits consistent(MemberLimits drawn) {
        LoopLimits loops = drawn.loops();
        long fitting = Math.min(
                Math.min(loops.proposalsMax(), loops.applyLagMax()), loops.proposalBytesMax() / REVOCATION_BYTES);
        int round = (int) Math.min(drawn.leases().revocationsPerRound(), fitting);
        return Records.with(drawn, "leases", Records.with(drawn.leases(), "revocationsPerRound", round));
    }

    /** Entries leave the memory as soon as they are applied. */
    private static MemberLimits withShortLog(MemberLimits usual) {
        LoopLimits loops = Records.with(usual.loops(), "newestBytesMax", 1L);
        return Records.with(usual, "loops", Records.with(loops, "compactEveryEntries", 1L));
    }

    /** The ID of its current member. */
    long id() {
        return bootstrap.identity().memberId();
    }

    /** The ID of its first member, which names the machine in the network. */
    long address() {
        return first.id();
    }

    String url() {
        return first.peerUrls().get(0);
    }

    ServerConfig config() {
        return config;
    }

    /** Changes the flags for later processes. */
    void reconfigure(ServerConfig next) {
        nextConfig = next;
    }

    /** Whether the current process has started with other peers than the next one would. */
    boolean hasOutdatedFlags() {
        return !config.initialPeerUrlsOfOthers().equals(nextConfig.initialPeerUrlsOfOthers());
    }

    MemberLimits limits() {
        return limits;
    }

    boolean isReplica() {
        return config.replica();
    }

    VirtualClock clock() {
        return clock;
    }

    WallClock wallClock() {
        return wallClock;
    }

    SimBootstrap bootstrap() {
        return bootstrap;
    }

    SimVolume volume() {
        return volume;
    }

    SimPeerPort port() {
        return port;
    }

    SimStorage storage() {
        return volume.storage();
    }

    PowerCutDisk disk() {
        return volume.storage().disk();
    }

    void countQuotaRefusal() {
        quotaRefusals++;
    }

    int quotaRefusals() {
        return quotaRefusals;
    }

    boolean isRemoved() {
        return removed;
    }

    @Nullable
    SimProcess process() {
        return process;
    }

    /** Whether the machine runs a member or a repair. */
    boolean isUp() {
        return process != null || supervision != null;
    }

    @Nullable
    SimSupervision supervision() {
        return supervision;
    }

    /** Whether clients can use the member. Without losses they may do so early, which is the harder test. */
    boolean serves() {
        return process != null && (world.losses() == null || process.published().isDone());
    }

    /** Whether the member serves as a voter, or as a learner if it is a replica. */
    boolean isWhole() {
        Member self = process == null ? null : process.cluster.view().member(id());
        return self != null && serves() && !expectsRepair && self.learner() == isReplica();
    }

    /** Starts the machine. */
    void start() {
        try {
            if (lives > 0) {
                disk().restart();
            }
            config = nextConfig;
            wallClock.boot();
            boolean spared = world.losses() != null && world.calm().getAsBoolean();
            if (lives > 0 && !spared && scheduler.random().nextInt(6) == 0) {
                // Another power failure occurs while the member recovers.
                disk().cutAfter(scheduler.random().nextInt(20));
            }
            lives++;
            if (world.losses() == null) {
                run(bootstrap.open());
            } else {
                supervision = new SimSupervision(this, world);
            }
        } catch (IOException | StartException | RuntimeException e) {
            failed(e);
        }
    }

    /** Starts the member for its supervisor. */
    SimProcess startMember() throws IOException, StartException {
        try {
            return run(bootstrap.openSupervised());
        } catch (StartException e) {
            if (bug.onFailure(e) instanceof RuntimeException changed) {
                throw changed;
            }
            throw e;
        }
    }

    /** The supervisor closes the member. As in a crash, what was not synced may be lost. */
    void closeMember() {
        stopMember();
        disk().restart();
    }

    void repaired() {
        expectsRepair = false;
    }

    void pausedForRepair() {
        hasPaused = true;
    }

    boolean hasPausedForRepair() {
        return hasPaused;
    }

    private SimProcess run(RecoveredState state) throws IOException {
        world.network().join(id(), port);
        SimProcess started = new SimProcess(world, this, state);
        process = started;
        volume.started();
        if (bug.disksLie()) {
            disk().lie();
        }
        scheduler.note("start " + this + " applied " + started.apply.appliedIndex());
        return started;
    }

    /** A start or a loop has thrown. */
    void failed(Throwable failure) {
        SimProcess failing = process;
        if (disk().isCut() || bug.tolerates(failure) || failing == null || world.losses() == null) {
            exit(failure);
            return;
        }
        StopReason reason = StopReason.of(failure);
        boolean isRefused = reason instanceof StopReason.RefusedDirectory || reason instanceof StopReason.LostLog;
        if (world.checked() && isRefused && volume.hasServed()) {
            throw new AssertionError("identity: " + this + " is refused, but has lost nothing");
        }
        scheduler.note(this + " fails: " + failure);
        if (isLate() && Supervisor.mayRepair(config, failure)) {
            end(disk().freeAt() - scheduler.now());
            return;
        }
        process = null;
        expectsRepair = reason instanceof StopReason.Checksum;
        failing.failure.complete(bug.onFailure(failure));
    }

    private boolean isLate() {
        return Objects.requireNonNull(world.losses()).late() && !world.calm().getAsBoolean();
    }

    /** The running member has learnt that the cluster has removed it. */
    void noticeRemoval(SimProcess noticing) {
        if (world.losses() == null) {
            scheduler.note(this + " was removed");
            removed = true;
            // The process ends itself after a delay, since the change has to be acknowledged first.
            scheduler.after(REMOVED_NANOS, "removed", () -> {
                if (noticing.isAlive()) {
                    process = null;
                }
            });
        } else if (isLate()) {
            noticing.execute(() -> end(disk().freeAt() - scheduler.now()));
        } else {
            noticing.removal.complete(null);
        }
    }

    /** The process ends by itself. */
    void exit(Throwable failure) {
        if (volume.isRestored()
                && failure instanceof StartException
                && StopReason.of(failure).runbook() != Runbook.DIFFERENT_DATA) {
            scheduler.note(this + " is restored, and ends; the operator empties it: " + failure);
            volume.replace(true);
            return;
        }
        boolean expected = world.mishaps()
                && (failure instanceof StartException
                        || failure instanceof IllegalStateException
                        || StopReason.of(failure).runbook() != Runbook.MEMBER_DOWN);
        // An empty member ends in order to read a new list.
        expected |= failure instanceof StartException
                && String.valueOf(failure.getMessage()).contains(NEW_LIST);
        if (!disk().isCut() && !bug.tolerates(failure) && !expected) {
            throw new AssertionError(this + " failed", failure);
        }
        scheduler.note(this + " ends: " + failure);
        end(expected ? RESTART_NANOS_MAX : 0);
    }

    /** With losses, the machine is started again, after this time at the earliest. */
    private void end(long pauseNanos) {
        process = null;
        supervision = null;
        expectsRepair = false;
        if (world.losses() != null) {
            int life = lives;
            scheduler.after(pauseNanos + scheduler.random().nextLong(RESTART_NANOS_MAX), "restart", () -> {
                if (lives == life && !removed) {
                    start();
                }
            });
        }
    }

    /** Stops the machine abruptly. */
    void crash() {
        supervision = null;
        expectsRepair = false;
        stopMember();
    }

    private void stopMember() {
        if (process != null) {
            scheduler.note("stop " + this);
            process = null;
            world.network().refuse(id());
        }
    }

    void crashFor(long nanos) {
        crash();
        end(nanos);
    }

    /** Stops the machine, because its member was removed or is not listed. No fault starts it again. */
    void retire() {
        removed = true;
        crash();
    }

    /** Starts a machine that was retired. */
    void reinstate() {
        removed = false;
        start();
    }

    /** Pauses the process, as SIGSTOP does; its clock continues. */
    void pause(long nanos) {
        if (process != null) {
            process.threads.pauseUntil(scheduler.now() + nanos);
        }
    }

    @Override
    public String toString() {
        return config.autoJoin()
                ? first.name()
                : "m" + Long.toHexString(address()).substring(0, 4);
    }
}
