package dev.cairn.bench.work;

import dev.cairn.bench.load.CountedAnswers;
import dev.cairn.bench.load.OpenLoop;
import dev.cairn.bench.load.Pods;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.process.Members;
import io.grpc.ManagedChannel;
import java.io.IOException;

/** A snapshot of a store of pods, while pods are put at a steady rate. All pairs use the same data. */
record LargeSnapshot(Heading heading, int megabytes) implements Scenario {
    static final Figure TOOK = Figure.of("snapshot took", "s");
    static final Figure MOVED = Figure.of("put p99 to that before", "");

    private static final Figure BEFORE = Figure.of("put p99 before", "ms");
    private static final Figure MEANWHILE = Figure.of("put p99 meanwhile", "ms");
    private static final int PER_SECOND = 200;

    private long pods(Plan plan) {
        return plan.count(megabytes) * 1_000_000L / Pods.BYTES;
    }

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + plan.clientWarmUp() + plan.open() + plan.count(megabytes) / 300.0;
    }

    @Override
    public double fillSeconds(Plan plan) {
        return pods(plan) / Pods.FILLED_PER_SECOND;
    }

    @Override
    public Sample run(Run run) throws IOException {
        long pods = pods(run.plan());
        Members members = run.kept(setting(), filled -> {
            Pods.create(filled, 0, pods);
            Preload.untilSnapshot(filled);
        });
        members.first().start();
        ManagedChannel channel = members.open(0);
        try (OpenLoop load = new OpenLoop(members, 1, Pods.put(pods))) {
            double before = run.steadily(load, PER_SECOND).p99WithoutFailure();
            OpenLoop.Running running = load.start(PER_SECOND);
            long began = System.nanoTime();
            CountedAnswers.snapshot(channel);
            double took = (System.nanoTime() - began) / 1e9;
            double meanwhile = running.end().p99WithoutFailure();
            return new Sample()
                    .add(TOOK, took)
                    .add(BEFORE, before)
                    .add(MEANWHILE, meanwhile)
                    .add(MOVED, meanwhile / before);
        } finally {
            channel.shutdownNow();
            members.first().stop();
        }
    }
}
