package dev.cairn.bench.work;

import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Setting;
import java.io.IOException;

/**
 * All three members restart on a filled store, and get Kubernetes' load as soon as they serve: once at each of the
 * {@link Rates}.
 */
record ColdStart(Heading heading) implements Workload {
    private static final String FIFTH = Rates.FIFTH + ", first 20 s";
    private static final String HALF = Rates.HALF + ", first 20 s";
    private static final double SECONDS = 20;

    /** An estimate for three starts and stops. */
    private static final double AROUND_SECONDS = 15;

    static Target[] allTargets() {
        return new Target[] {
            Target.ratio(Figures.P99.in(FIFTH), 2),
            Target.ratio(Figures.P50.in(HALF), 1),
            Target.ratio(Figures.P99.in(HALF), 1)
        };
    }

    @Override
    public Setting setting() {
        return Setting.KUBERNETES;
    }

    @Override
    public double seconds(Plan plan) {
        return AROUND_SECONDS
                + KubernetesCluster.headline(plan).fillSeconds(setting().members())
                + 2 * SECONDS / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster size = KubernetesCluster.headline(run.plan());
        Rates rates = run.rates();
        try (Members members = run.start(setting())) {
            size.fill(run, members);
            Sample sample = afterRestart(run, members, size.at(rates.fifth())).addTo(new Sample(), FIFTH);
            return afterRestart(run, members, size.at(rates.half())).addTo(sample, HALF);
        }
    }

    private static Phase afterRestart(Run run, Members members, KubernetesCluster cluster) throws IOException {
        members.restartTogether();
        return cluster.measure(run, members, SECONDS / run.plan().share());
    }
}
