package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.serving.OffloadedTask;
import dev.cairn.threads.FairExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;

/**
 * An event loop offloads work for several calls, and cancels some of them. Each of the others continues once, and no
 * call continues after its cancellation.
 */
final class OffloadScenario {
    private static final int CALLS = 4;

    private final Schedule schedule;

    /** The calls that have continued, or were cancelled before that. Confined to the event loop. */
    private final List<Integer> ended = new ArrayList<>();

    OffloadScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() {
        ExecutorService loop = schedule.newLoop("loop");
        ExecutorService pool = schedule.newLoop("decoder");
        FairExecutor decoders = new FairExecutor(pool);
        for (int i = 0; i < CALLS; i++) {
            int call = i;
            int connection = schedule.below(2);
            boolean cancels = schedule.oneIn(2);
            loop.execute(() -> {
                var task = OffloadedTask.start(
                        decoders.of(connection), () -> call, loop, result -> ended.add(result.get()));
                if (cancels) {
                    loop.execute(() -> cancel(call, task));
                }
            });
        }
        schedule.awaitIdle();
        assertThat(ended).as("calls that ended").hasSize(CALLS).doesNotHaveDuplicates();
        pool.shutdown();
        loop.shutdown();
    }

    private void cancel(int call, OffloadedTask<?, ?> task) {
        task.cancel();
        if (!ended.contains(call)) {
            ended.add(call);
        }
    }
}
