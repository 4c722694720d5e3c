package dev.cairn.bench.work;

import dev.cairn.bench.load.Kubeload;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Server;
import dev.cairn.bench.process.Setting;
import java.io.IOException;

/**
 * What one member needs for a Kubernetes cluster of some size. The load runs for five minutes, which is the interval of
 * Kubernetes' compactions, and so has none. All pods are listed once a minute.
 */
record Sizing(Heading heading, Setting setting, KubernetesCluster size) implements Workload {
    private static final Figure CORES = Figure.of("CPU of the busiest member", "millicores");
    private static final Figure FILLED = Figure.of("database after filling", "MB");
    private static final Figure WITH_HISTORY = Figure.of("database five minutes later", "MB");
    private static final Figure DIRECTORY = Figure.of("data directory", "MB");
    private static final Figure WRITTEN = Figure.of("written by a member", "MB/s");

    private static final double SECONDS = 300;
    private static final double LIST_PAUSE_SECONDS = 60;

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + size.under(plan).fillSeconds(setting.members()) + SECONDS / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster cluster = size.under(run.plan());
        double seconds = SECONDS / run.plan().share();
        String listPause =
                Kubeload.seconds("--list-pause", LIST_PAUSE_SECONDS / run.plan().share());
        try (Members members = run.start(setting)) {
            cluster.fill(run, members, KubernetesCluster.FILL_IN_BATCHES);
            members.awaitAgreement();
            double written = members.bytesWritten();
            Server server = members.first();
            double filled = server.storeFileBytes();
            Phase phase = cluster.measure(run, members, seconds, listPause, "--compact=false");
            written = members.bytesWritten() - written;
            return new Sample()
                    // The first half contains the JVM's compilations.
                    .add(CORES, phase.part(1, 2).cores() * 1000)
                    .add(Figures.ANONYMOUS, phase.anonymousMebibytes())
                    .add(Figures.RESIDENT, members.residentMebibytes() / setting.members())
                    .add(FILLED, filled / 1e6)
                    .add(WITH_HISTORY, server.storeFileBytes() / 1e6)
                    .add(DIRECTORY, server.dataDirectoryBytes() / 1e6)
                    .add(WRITTEN, written / 1e6 / seconds / setting.members())
                    .add(Figures.P99, phase.clients().get("p99"))
                    .add(Phase.LIST, phase.clients().get("list_p50"))
                    .add(Phase.LONGEST_PAUSE, phase.longestPauseMillis());
        }
    }
}
