package dev.cairn.bench.work;

import dev.cairn.bench.load.Kubeload;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Server;
import dev.cairn.bench.process.Setting;
import java.io.IOException;

/**
 * Searches the highest rate at which one member answers 99 % of the updates of a very large cluster within 100 ms.
 * There are 13 updates of leases to each update of a pod, and the usual watches. There are no lists and no compactions:
 * one list of that many pods takes longer than the search. All pairs use the same store.
 */
record HighestRate(Heading heading, KubernetesCluster size) implements Workload {
    static final Figure RATE = new Figure("highest rate with p99 below 100 ms", "1/s", true);
    private static final Figure FIRST_READ = Figure.of("exec to first linearizable read", "ms");

    private static final int STEPS = 5;
    private static final double STEP_SECONDS = 5;

    /** The search takes its bounds from the warm-up, so there is always one. */
    private static final double WARM_UP_SECONDS_MIN = 1;

    /** An estimate for the restart, the list of all keys and the waits for events. */
    private static final double AROUND_SECONDS = 20;

    @Override
    public Setting setting() {
        return Setting.KUBERNETES_ONE_MEMBER;
    }

    @Override
    public double seconds(Plan plan) {
        return warmUpSeconds(plan) + (AROUND_SECONDS + STEPS * STEP_SECONDS) / plan.share();
    }

    @Override
    public double fillSeconds(Plan plan) {
        return Plan.AROUND_SECONDS + size.under(plan).fillSeconds(1);
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster cluster = size.under(run.plan());
        Members members = run.kept(setting(), filled -> {
            cluster.fill(run, filled, KubernetesCluster.FILL_IN_BATCHES);
            Preload.untilSnapshot(filled);
            filled.first().stop();
        });
        Server server = members.first();
        try {
            double start = server.start();
            Phase search = cluster.measure(
                    run,
                    members,
                    STEP_SECONDS / run.plan().share(),
                    "--mix=13:1:0",
                    "--list-pause=0",
                    "--search-steps=" + STEPS,
                    Kubeload.seconds("--warm-up", warmUpSeconds(run.plan())));
            return new Sample()
                    .add(RATE, search.clients().get("highest"))
                    .add(
                            Figures.THROUGHPUT.in("at saturation"),
                            search.clients().get("saturated"))
                    .add(Figures.ANONYMOUS, search.anonymousMebibytes())
                    .add(Phase.LONGEST_PAUSE, search.longestPauseMillis())
                    .add(Phase.FULL_COLLECTIONS, search.fullCollections())
                    .add(FIRST_READ, start);
        } finally {
            server.stop();
        }
    }

    private static double warmUpSeconds(Plan plan) {
        return Math.max(WARM_UP_SECONDS_MIN, plan.warmUpSeconds());
    }
}
