package dev.cairn.simulation;

import dev.cairn.virtual.PowerCut;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/** The threads of one process: a {@link SimSlot} for each loop, and a stand-in for all pools. They pause together. */
final class SimThreads {
    private static final long TASK_DELAY_NANOS_MAX = 100_000;

    /** The loops of a process, each of which has its own thread in the server. */
    enum Loop {
        RAFT("raft"),
        LOG("log"),
        LOG_READER("reader"),
        APPLY("apply"),
        FLUSH("flush"),
        WATCH("watch"),
        HOUSEKEEPING("house");

        private final String thread;

        Loop(String thread) {
            this.thread = thread;
        }
    }

    private final SimScheduler scheduler;
    private final SimMember machine;
    private final BooleanSupplier alive;
    private final Map<Loop, SimSlot> slots = new EnumMap<>(Loop.class);
    private long pausedUntil;

    /** @param alive whether the process is still running */
    SimThreads(SimScheduler scheduler, SimMember machine, BooleanSupplier alive) {
        this.scheduler = scheduler;
        this.machine = machine;
        this.alive = alive;
        for (Loop loop : Loop.values()) {
            slots.put(loop, new SimSlot(scheduler, machine.clock(), machine + loop.thread, alive, machine::failed));
        }
    }

    SimSlot slot(Loop loop) {
        return Objects.requireNonNull(slots.get(loop));
    }

    /** Keeps one loop from running for a while. */
    void stall(Loop loop, long nanos) {
        slot(loop).busyUntil(scheduler.now() + nanos);
    }

    void pauseUntil(long time) {
        pausedUntil = Math.max(pausedUntil, time);
        slots.values().forEach(slot -> slot.busyUntil(time));
    }

    /** When the process can run again: now, unless it is paused. */
    long awakeAt() {
        return Math.max(scheduler.now(), pausedUntil);
    }

    boolean isAwake() {
        return awakeAt() == scheduler.now();
    }

    /** Runs a task soon, like a separate thread would. */
    void execute(Runnable task) {
        scheduler.at(awakeAt() + scheduler.random().nextLong(TASK_DELAY_NANOS_MAX), "task", () -> {
            if (alive.getAsBoolean() && isAwake()) {
                runTask(task);
            } else if (alive.getAsBoolean()) {
                execute(task);
            }
        });
    }

    private void runTask(Runnable task) {
        try {
            task.run();
        } catch (PowerCut e) {
            machine.failed(e);
        }
    }
}
