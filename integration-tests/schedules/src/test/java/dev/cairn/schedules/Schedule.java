package dev.cairn.schedules;

import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.threads.ThreadOwner;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** One run of a scenario: its random choices and its threads. Confined to the scenario's first thread. */
final class Schedule {
    /** Work of a thread. An exception is a finding. */
    interface Work {
        void run() throws Exception;
    }

    final ThreadOwner threads = new ThreadOwner();

    /** Empty at the start. */
    final Path directory;

    private final SplittableRandom random;
    private final SeededScheduler scheduler;
    private final List<Thread> started = new ArrayList<>();

    Schedule(long seed, SeededScheduler scheduler, Path directory) {
        this.random = new SplittableRandom(seed);
        this.scheduler = scheduler;
        this.directory = directory;
    }

    int below(int bound) {
        return random.nextInt(bound);
    }

    boolean oneIn(int cases) {
        return below(cases) == 0;
    }

    void start(String name, Work work) {
        Thread thread = threads.newThread(name, () -> {
            try {
                work.run();
            } catch (Exception | AssertionError e) {
                Explorer.report(name, e);
            }
        });
        started.add(thread);
        thread.start();
    }

    /** Waits for the threads of {@link #start}. */
    void join() throws InterruptedException {
        for (Thread thread : started) {
            thread.join();
        }
    }

    /** Stands for an event loop. The scenario shuts it down. */
    ExecutorService newLoop(String name) {
        return Executors.newSingleThreadExecutor(task -> {
            Thread thread = threads.newThread(name, task);
            thread.setUncaughtExceptionHandler((failed, failure) -> Explorer.report(name, failure));
            return thread;
        });
    }

    /** Returns when no other thread can run. */
    void awaitIdle() {
        scheduler.awaitIdle();
    }

    /** The duty on another clock and without deadlines, so that only wake-ups make its thread run. */
    static Duty untimed(Duty duty, NanoClock clock) {
        return new Duty() {
            @Override
            public int doWork(long nowNanos) throws Exception {
                return duty.doWork(clock.nanos());
            }

            @Override
            public void onStop() throws Exception {
                duty.onStop();
            }

            @Override
            public void onHandOver() {
                duty.onHandOver();
            }
        };
    }
}
