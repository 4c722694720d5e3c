package dev.cairn.bench.work;

import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Setting;
import java.io.IOException;

/** All three members restart on a filled store, and get Kubernetes' load as soon as they serve. */
record ColdStart(Heading heading, KubernetesCluster size) implements Workload {
    private static final String PHASE = "first 15 s after a restart";
    static final Figure P99 = Figures.P99.in(PHASE);

    private static final double SECONDS = 15;

    /** An estimate for two starts and a stop. */
    private static final double AROUND_SECONDS = 12;

    @Override
    public Setting setting() {
        return Setting.KUBERNETES;
    }

    @Override
    public double seconds(Plan plan) {
        return AROUND_SECONDS + size.under(plan).fillSeconds(setting().members()) + SECONDS / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster cluster = size.under(run.plan());
        try (Members members = run.start(setting())) {
            cluster.fill(run, members);
            members.restartTogether();
            Phase cold = cluster.measure(run, members, SECONDS / run.plan().share());
            return new Sample()
                    .add(Figures.THROUGHPUT.in(PHASE), cold.clients().get("rate"))
                    .add(Phase.CPU.in(PHASE), cold.cpuMillisPerUpdate())
                    .add(Figures.P50.in(PHASE), cold.clients().get("p50"))
                    .add(P99, cold.clients().get("p99"));
        }
    }
}
