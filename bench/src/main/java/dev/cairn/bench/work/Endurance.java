package dev.cairn.bench.work;

import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Setting;
import java.io.IOException;

/**
 * Kubernetes' load at half of what etcd sustains, for an hour on the same connections, with the memory and the pauses
 * of each five minutes. As in Kubernetes, events live for an hour, so the store gains a key with every tenth update.
 */
record Endurance(Heading heading) implements Workload {
    /** The peak of the last part to that of the second; the first contains the JVM's compilations. */
    private static final Figure GROWTH = Figure.of("anonymous memory at the end to that of minutes 5–10", "");

    private static final double WARM_UP_SECONDS = 100;
    private static final int PARTS = 12;
    private static final int PART_MINUTES = 5;
    private static final double SECONDS = PARTS * PART_MINUTES * 60.0;

    static Target[] allTargets() {
        return new Target[] {
            Target.ratio(Figures.ANONYMOUS, 2),
            Target.ours(GROWTH, 1.1),
            Target.ours(Phase.LONGEST_PAUSE, 20).inEveryPair(),
            Target.ours(Phase.FULL_COLLECTIONS, 0).inEveryPair()
        };
    }

    @Override
    public Setting setting() {
        return Setting.KUBERNETES;
    }

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS
                + KubernetesCluster.headline(plan).fillSeconds(setting().members())
                + (WARM_UP_SECONDS + SECONDS) / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster cluster =
                KubernetesCluster.headline(run.plan()).at(run.rates().half());
        int share = run.plan().share();
        try (Members members = run.start(setting())) {
            cluster.fill(run, members);
            cluster.measure(run, members, WARM_UP_SECONDS / share);
            Phase hour = cluster.measure(run, members, SECONDS / share);
            Sample sample = new Sample()
                    .add(Phase.CPU, hour.millicores())
                    .add(Figures.P99, hour.clients().get("p99"))
                    .add(Figures.P999, hour.clients().get("p999"))
                    .add(Phase.EVENT_P99, hour.clients().get("event_p99"))
                    .add(Figures.ANONYMOUS, hour.anonymousMebibytes())
                    .add(
                            GROWTH,
                            hour.part(PARTS - 1, PARTS).anonymousMebibytes()
                                    / hour.part(1, PARTS).anonymousMebibytes())
                    .add(Phase.LONGEST_PAUSE, hour.longestPauseMillis())
                    .add(Phase.FULL_COLLECTIONS, hour.fullCollections());
            for (int i = 0; i < PARTS; i++) {
                sample.add(Figures.ANONYMOUS.in(minutes(i)), hour.part(i, PARTS).anonymousMebibytes());
            }
            for (int i = 0; i < PARTS; i++) {
                sample.add(
                        Phase.LONGEST_PAUSE.in(minutes(i)), hour.part(i, PARTS).longestPauseMillis());
            }
            return sample;
        }
    }

    private static String minutes(int part) {
        return "minutes " + part * PART_MINUTES + "–" + (part + 1) * PART_MINUTES;
    }
}
