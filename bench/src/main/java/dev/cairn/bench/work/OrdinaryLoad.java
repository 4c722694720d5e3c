package dev.cairn.bench.work;

import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Setting;
import java.io.IOException;

/**
 * Kubernetes' load at {@link Rates} that both servers sustain, on members that have served it for ten minutes. All
 * pairs use the same members; those of the other server idle meanwhile.
 */
record OrdinaryLoad(Heading heading) implements Workload {
    private static final double WARM_UP_SECONDS = 600;
    private static final double FIFTH_SECONDS = 50;
    private static final double HALF_SECONDS = 30;

    static Target[] allTargets() {
        return new Target[] {
            Target.ratio(Phase.CPU.in(Rates.FIFTH), 0.7),
            Target.ratio(Figures.P50.in(Rates.FIFTH), 0.8),
            Target.ratio(Figures.P99.in(Rates.FIFTH), 0.4),
            Target.ratio(Figures.ANONYMOUS.in(Rates.FIFTH), 1.5),
            Target.ratio(Phase.CPU.in(Rates.HALF), 0.7),
            Target.ratio(Figures.P99.in(Rates.HALF), 0.4).inEveryPair(),
            Target.ratio(Phase.EVENT_P99.in(Rates.HALF), 0.4).inEveryPair(),
            Target.ratio(Phase.LIST.in(Rates.HALF), 0.6),
            Target.ratio(Figures.ANONYMOUS.in(Rates.HALF), 2),
            Target.ours(Phase.LONGEST_PAUSE.in(Rates.HALF), 20).inEveryPair(),
            Target.ours(Phase.FULL_COLLECTIONS.in(Rates.HALF), 0).inEveryPair()
        };
    }

    @Override
    public Setting setting() {
        return Setting.KUBERNETES;
    }

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + (FIFTH_SECONDS + HALF_SECONDS) / plan.share();
    }

    @Override
    public double fillSeconds(Plan plan) {
        return KubernetesCluster.headline(plan).fillSeconds(setting().members()) + WARM_UP_SECONDS / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster size = KubernetesCluster.headline(run.plan());
        KubernetesCluster fifth = size.at(run.rates().fifth());
        KubernetesCluster half = size.at(run.rates().half());
        int share = run.plan().share();
        Members members = run.kept(setting(), started -> {
            size.fill(run, started);
            fifth.measure(run, started, WARM_UP_SECONDS / share);
        });
        Sample sample = new Sample();
        add(sample, Rates.FIFTH, fifth.measure(run, members, FIFTH_SECONDS / share));
        add(sample, Rates.HALF, half.measure(run, members, HALF_SECONDS / share));
        return sample;
    }

    private static void add(Sample sample, String name, Phase phase) {
        phase.addWithListTo(sample, name)
                .add(Figures.P999.in(name), phase.clients().get("p999"));
    }
}
