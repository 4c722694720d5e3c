package dev.cairn.schedules;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.pastalab.fray.core.ThreadContext;
import org.pastalab.fray.core.randomness.ControlledRandom;
import org.pastalab.fray.core.randomness.Randomness;
import org.pastalab.fray.core.scheduler.PCTScheduler;
import org.pastalab.fray.core.scheduler.POSScheduler;
import org.pastalab.fray.core.scheduler.Scheduler;

/**
 * The scheduler of one schedule, determined by its seed. It uses one of Fray's two best strategies, POS or PCT. Both
 * may starve a thread that another one polls for, so long schedules go on at random. Fray calls it on one thread at a
 * time.
 */
final class SeededScheduler extends Scheduler {
    private static final int UNFAIR_STEPS_MAX = 50_000;

    /** A schedule with more steps never ends. Fray's own limit would drop it without a report. */
    private static final int STEPS_MAX = 1_000_000;

    final long seed;

    private final SplittableRandom random;
    private final Scheduler strategy;
    private int steps;
    private Thread waitingForIdle;
    private Thread kept;

    /** Writing it lets the scheduler choose. */
    private volatile boolean switchPoint;

    SeededScheduler(long seed) {
        super(randomness(seed));
        this.seed = seed;
        random = new SplittableRandom(~seed);
        Randomness choices = randomness(random.nextLong());
        // PCT spreads its changes of priority over the expected number of steps, which differs by scenario.
        strategy = random.nextBoolean()
                ? new POSScheduler(choices)
                : new PCTScheduler(choices, 2 + random.nextInt(6), 128 << random.nextInt(7));
    }

    static Randomness randomness(long seed) {
        return new ControlledRandom(new ArrayList<>(), new ArrayList<>(), new Random(seed));
    }

    /** From now on the calling thread runs whenever it can. */
    void keepRunning() {
        kept = kept == null ? Thread.currentThread() : kept;
    }

    void awaitIdle() {
        waitingForIdle = Thread.currentThread();
        switchPoint = true;
        waitingForIdle = null;
    }

    @Override
    public ThreadContext scheduleNextOperation(List<ThreadContext> enabled, Collection<ThreadContext> all) {
        for (ThreadContext context : enabled) {
            if (context.getThread() == kept) {
                return context;
            }
        }
        if (++steps == STEPS_MAX) {
            Explorer.report("the scheduler", new AssertionError("no end after " + STEPS_MAX + " steps"));
        }
        List<ThreadContext> candidates = enabled;
        if (waitingForIdle != null && enabled.size() > 1) {
            candidates = new ArrayList<>(enabled);
            candidates.removeIf(context -> context.getThread() == waitingForIdle);
        }
        return steps < UNFAIR_STEPS_MAX
                ? strategy.scheduleNextOperation(candidates, all)
                : candidates.get(random.nextInt(candidates.size()));
    }

    @Override
    public Scheduler nextIteration(Randomness unused) {
        return new SeededScheduler(seed + 1);
    }
}
