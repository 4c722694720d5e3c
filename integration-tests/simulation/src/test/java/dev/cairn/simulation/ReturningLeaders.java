package dev.cairn.simulation;

import dev.cairn.testing.history.Request;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * Makes a leader serve a follower from log files that also hold entries which a later term has replaced. Random faults
 * rarely do that, because it takes four steps in order. With the members A, B and C:
 *
 * <ol>
 *   <li>The leader A is cut off, and appends entries that nobody else gets. B is elected.
 *   <li>C is cut off in place of A. B replaces those entries in the log of A, whose files keep both versions.
 *   <li>B hands the leadership back, and A drops the entries from memory.
 *   <li>C returns, and needs the entries at those indexes.
 * </ol>
 *
 * The other faults of the run go on meanwhile, so each step has a time limit.
 */
final class ReturningLeaders {
    private static final long SECOND = 1_000_000_000L;
    private static final long POLL_NANOS = SECOND / 20;
    private static final long STEP_NANOS_MAX = 4 * SECOND;
    private static final int STRANDED_ENTRIES_MAX = 8;

    /** This key never exists, so the deletion adds an entry to the log and nothing to the history. */
    private static final Request FILLER = new Request.Delete("absent");

    private final Simulation simulation;
    private final SimScheduler scheduler;
    private final SimNetwork network;
    private final SplittableRandom random;
    private boolean stopped;

    ReturningLeaders(Simulation simulation, World world) {
        this.simulation = simulation;
        scheduler = world.scheduler();
        network = world.network();
        random = scheduler.random();
    }

    void start() {
        later(SECOND / 2 + random.nextLong(SECOND), () -> {
            SimProcess leader = simulation.anyLeader();
            if (leader == null) {
                start();
            } else {
                depose(leader);
            }
        });
    }

    void stop() {
        stopped = true;
    }

    private void depose(SimProcess first) {
        scheduler.note(first.member() + " is cut off with entries of its own");
        long term = first.status.term();
        BooleanSupplier succeeded = () -> {
            SimProcess leader = simulation.anyLeader();
            return leader != null && leader.status.term() > term;
        };
        isolateUntil(first.member(), succeeded, () -> bringBack(first));
        for (int i = random.nextInt(STRANDED_ENTRIES_MAX); i >= 0; i--) {
            fill(first);
        }
    }

    private void bringBack(SimProcess first) {
        SimProcess second = simulation.anyLeader();
        List<SimMember> followers = simulation.members().stream()
                .filter(member -> member != first.member() && member.process() != second)
                .toList();
        if (second == null || followers.isEmpty()) {
            start();
            return;
        }
        SimMember lagging = followers.get(random.nextInt(followers.size()));
        scheduler.note(lagging + " lags until " + first.member() + " leads again");
        long enough = second.status.committedIndex() + 1 + random.nextInt(2 * STRANDED_ENTRIES_MAX);
        isolateUntil(lagging, () -> handBack(first, enough), this::start);
    }

    /** Makes the log grow to this index, and then lets the first leader lead. Returns whether it does. */
    private boolean handBack(SimProcess first, long index) {
        SimProcess leader = simulation.anyLeader();
        boolean grown = first.apply.appliedIndex() >= index;
        if (leader != null && !grown) {
            fill(leader);
        } else if (leader != null && leader != first) {
            leader.transferLeadership(first.member().id());
        }
        return !first.isAlive() || (grown && leader == first);
    }

    private static void fill(SimProcess leader) {
        leader.services.propose(Conversions.proposal(FILLER, 0), Administrator.ROOT, Conversions.unheard());
    }

    private void isolateUntil(SimMember member, BooleanSupplier condition, Runnable then) {
        isolate(member, scheduler.now() + STEP_NANOS_MAX, condition, then);
    }

    private void isolate(SimMember member, long deadline, BooleanSupplier condition, Runnable then) {
        for (SimMember other : simulation.members()) {
            network.cut(member.id(), other.id(), POLL_NANOS);
            network.cut(other.id(), member.id(), POLL_NANOS);
        }
        later(POLL_NANOS, () -> {
            if (condition.getAsBoolean() || scheduler.now() >= deadline) {
                then.run();
            } else {
                isolate(member, deadline, condition, then);
            }
        });
    }

    private void later(long nanos, Runnable step) {
        scheduler.after(nanos, "returning leader", () -> {
            if (!stopped) {
                step.run();
            }
        });
    }
}
