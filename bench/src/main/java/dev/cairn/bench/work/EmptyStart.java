package dev.cairn.bench.work;

import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Waiting;
import java.io.IOException;

/** Measures the start of an empty server, and its memory while it is idle. */
record EmptyStart(Heading heading) implements Workload {
    private static final Figure IDLE = Figure.of("RSS idle", "MiB");
    private static final Figure ANONYMOUS_IDLE = Figure.of("anonymous memory idle", "MiB");

    private static final double IDLE_SECONDS = 5;

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + IDLE_SECONDS;
    }

    @Override
    public Sample run(Run run) throws IOException {
        try (Members members = run.start(setting())) {
            Waiting.pauseSeconds(IDLE_SECONDS);
            return new Sample()
                    .add(Figures.START, members.startMillis())
                    .add(IDLE, members.residentMebibytes())
                    .add(ANONYMOUS_IDLE, members.anonymousMebibytes());
        }
    }
}
