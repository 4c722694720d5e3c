package dev.cairn.bench.work;

import dev.cairn.bench.load.Kubeload;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Setting;
import java.io.IOException;
import java.util.List;

/**
 * Many clients connect at once with mutual TLS to a member that has just started, and then as many again. The first
 * storm also pays for the JVM's compilers.
 */
record ConnectionStorm(Heading heading, int clients) implements Workload {
    private static final List<String> STORMS = List.of("after a start", "again");
    private static final Figure SERVED = Figure.of("until all are served", "ms");
    private static final Figure CPU = Figure.of("CPU for a connection", "ms");

    private static final double CONNECTIONS_PER_SECOND = 400;

    static Target[] allTargets() {
        return STORMS.stream().map(storm -> Target.ratio(SERVED.in(storm), 1)).toArray(Target[]::new);
    }

    @Override
    public Setting setting() {
        return Setting.KUBERNETES_ONE_MEMBER;
    }

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + STORMS.size() * plan.count(clients) / CONNECTIONS_PER_SECOND;
    }

    @Override
    public Sample run(Run run) throws IOException {
        int count = run.plan().count(clients);
        Sample sample = new Sample();
        try (Members members = run.start(setting())) {
            for (String storm : STORMS) {
                try (Kubeload load = run.kubeload(members, List.of("--connections=" + count))) {
                    Phase phase = Phase.observe(members, load);
                    sample.add(SERVED.in(storm), phase.clients().get("max"))
                            .add(CPU.in(storm), phase.cpuMillis() / count)
                            .add(Figures.ANONYMOUS.in(storm), phase.anonymousMebibytes());
                }
            }
        }
        return sample;
    }
}
