package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.loops.FairReads;
import java.util.ArrayList;
import java.util.List;

/** Connections submit more sliced reads than may be in progress. Each runs once, and no more than two at a time. */
final class FairReadsScenario {
    private static final int RUNNING_MAX = 2;

    private final Schedule schedule;
    private final List<String> ran = new ArrayList<>();
    private int running;

    /** Writing it lets other threads run. */
    private volatile int slices;

    FairReadsScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() {
        FairReads reads = new FairReads(schedule.threads, () -> slices);
        List<String> submitted = new ArrayList<>();
        for (String connection : List.of("a", "b", "c").subList(0, 1 + schedule.below(3))) {
            int count = 1 + schedule.below(6);
            schedule.start(connection, () -> {
                for (int i = 0; i < count; i++) {
                    String read = connection + i;
                    submitted.add(read);
                    reads.of(connection).execute(() -> {
                        slice();
                        reads.endSlice();
                        slice();
                        ran.add(read);
                    });
                }
            });
        }
        schedule.awaitIdle();
        assertThat(ran).as("reads that ran").containsExactlyInAnyOrderElementsOf(submitted);
        reads.shutdown();
    }

    private void slice() {
        if (++running > RUNNING_MAX) {
            Explorer.report("a read", new AssertionError(running + " reads run at once"));
        }
        slices++;
        running--;
    }
}
