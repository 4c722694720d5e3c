package dev.cairn.bench.work;

import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Setting;
import java.io.IOException;

/**
 * The cost of one update and of one list of Kubernetes' load. Each runs alone, because a list takes as much CPU as
 * hundreds of updates. All pairs use the same warm members; those of the other server idle meanwhile.
 */
record UpdatesAndLists(Heading heading) implements Workload {
    /** The rate is the same on every machine, because updates share their syncs and messages as it rises. */
    private static final int UPDATES_PER_SECOND = 120;

    private static final String UPDATES = UPDATES_PER_SECOND + " updates a second";
    private static final String LISTS = "lists alone";
    private static final Figure UPDATE_CPU =
            Figure.of("CPU for an update", "ms").in(UPDATES);
    private static final Figure LIST_CPU = Figure.of("CPU for a list", "ms").in(LISTS);

    /** The warm-up runs at saturation and with lists, so that the JVM compiles the code of both. */
    private static final double WARM_UP_SECONDS = 90;

    private static final double UPDATES_SECONDS = 15;
    private static final double LISTS_SECONDS = 8;

    static Target[] allTargets() {
        return new Target[] {Target.ratio(UPDATE_CPU, 0.7), Target.ratio(LIST_CPU, 0.8)};
    }

    @Override
    public Setting setting() {
        return Setting.KUBERNETES;
    }

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + (UPDATES_SECONDS + LISTS_SECONDS) / plan.share();
    }

    @Override
    public double fillSeconds(Plan plan) {
        return KubernetesCluster.headline(plan).fillSeconds(setting().members()) + WARM_UP_SECONDS / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster saturating = KubernetesCluster.headline(run.plan());
        KubernetesCluster steady = saturating.at(UPDATES_PER_SECOND);
        int share = run.plan().share();
        Members members = run.kept(setting(), started -> {
            saturating.fill(run, started);
            saturating.measure(run, started, WARM_UP_SECONDS / share);
        });
        // The lists go first, because what remains of the warm-up's last compaction is a smaller share of their CPU.
        Phase lists = steady.measureRunning(run, members, LISTS_SECONDS / share, "--lists-only");
        Phase updates = steady.measureRunning(run, members, UPDATES_SECONDS / share, "--list-pause=0");
        return new Sample()
                .add(UPDATE_CPU, updates.cpuMillisPer("updates"))
                .add(Figures.P50.in(UPDATES), updates.clients().get("p50"))
                .add(Figures.P99.in(UPDATES), updates.clients().get("p99"))
                .add(LIST_CPU, lists.cpuMillisPer("lists"))
                .add(Phase.LIST.in(LISTS), lists.clients().get("list_p50"));
    }
}
