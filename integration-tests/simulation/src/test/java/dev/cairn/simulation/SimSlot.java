package dev.cairn.simulation;

import dev.cairn.loops.Duty;
import dev.cairn.virtual.VirtualClock;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Replaces a thread: runs duties some time after it was woken, and when one of their deadlines has been reached. The
 * order in which several slots run is random, as with threads.
 */
final class SimSlot {
    private static final long WAKE_MAX = 60_000;
    private static final long SLEEPY_MAX = 3_000_000;

    private final SimScheduler scheduler;
    private final VirtualClock clock;
    private final String name;
    private final BooleanSupplier alive;
    private final Consumer<Throwable> onFailure;
    private List<Duty> duties = List.of();
    private boolean woken;
    private boolean started;
    private long busyUntil;
    private long lateNanosMax;
    private long deadlineAt = Long.MAX_VALUE;

    /**
     * @param name of the member and its loop
     * @param alive whether the process is still running
     */
    SimSlot(
            SimScheduler scheduler,
            VirtualClock clock,
            String name,
            BooleanSupplier alive,
            Consumer<Throwable> onFailure) {
        this.scheduler = scheduler;
        this.clock = clock;
        this.name = name;
        this.alive = alive;
        this.onFailure = onFailure;
    }

    void start(List<Duty> newDuties) {
        duties = newDuties;
        started = true;
        wake();
    }

    /** Misses each deadline by up to this time. */
    void oversleep(long nanosMax) {
        lateNanosMax = nanosMax;
    }

    /** Does not run before this time: the loop waits for an operation, or the process is paused. */
    void busyUntil(long time) {
        busyUntil = Math.max(busyUntil, time);
    }

    void wake() {
        if (woken || !started) {
            return;
        }
        woken = true;
        long delay = scheduler.random().nextLong(WAKE_MAX);
        if (scheduler.random().nextInt(200) == 0) {
            delay += scheduler.random().nextLong(SLEEPY_MAX);
        }
        scheduler.at(Math.max(busyUntil, scheduler.now()) + delay, name, this::run);
    }

    private void run() {
        woken = false;
        if (!alive.getAsBoolean()) {
            return;
        }
        if (busyUntil > scheduler.now()) {
            wake();
            return;
        }
        try {
            int work = 0;
            for (Duty duty : duties) {
                work += duty.doWork(clock.nanos());
            }
            if (work > 0) {
                wake();
            }
        } catch (Throwable e) {
            onFailure.accept(e);
            return;
        }
        awaitDeadline();
    }

    private void awaitDeadline() {
        long at = Long.MAX_VALUE;
        for (Duty duty : duties) {
            long deadline = duty.nextDeadlineNanos();
            if (deadline != Long.MAX_VALUE) {
                at = Math.min(at, Math.max(scheduler.now() + 1, clock.when(deadline)));
            }
        }
        if (at == Long.MAX_VALUE || !alive.getAsBoolean()) {
            return;
        }
        if (at >= deadlineAt && deadlineAt > scheduler.now()) {
            return;
        }
        long due = at + (lateNanosMax == 0 ? 0 : scheduler.random().nextLong(lateNanosMax));
        deadlineAt = due;
        scheduler.at(due, name, () -> {
            if (deadlineAt == due) {
                deadlineAt = Long.MAX_VALUE;
                if (!woken) {
                    woken = true;
                    run();
                }
            }
        });
    }
}
