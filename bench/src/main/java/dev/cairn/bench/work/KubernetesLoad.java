package dev.cairn.bench.work;

import dev.cairn.bench.load.Kubeload;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Server;
import dev.cairn.bench.process.Setting;
import dev.cairn.bench.process.Waiting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Kubernetes' load under stress, in phases that follow each other without a pause: saturation, clients that list all
 * pods without pages, progress requests, and a rolling restart. The targets hold for exactly these phases.
 */
record KubernetesLoad(Heading heading) implements Workload {
    private static final String SATURATED = "at saturation";
    private static final String LISTERS = "with 4 listers";

    private static final Figure WHOLE_LISTS = new Figure("lists without pages", "", true).in(LISTERS);
    private static final Figure PROGRESS_P50 = Figures.P50.in("progress request");
    private static final Figure PROGRESS_P99 = Figures.P99.in("progress request");

    private static final String ROLLING = "rolling restart";
    private static final Figure SLOW = Figure.of("requests over 100 ms", "").in(ROLLING);
    private static final Figure REPEATED = Figure.of("repeated requests", "").in(ROLLING);
    private static final Figure LONGEST = Figure.of("longest request", "ms").in(ROLLING);
    private static final Figure TOOK = Figure.of("duration", "s").in(ROLLING);

    /** The warm-up runs at saturation, where the JVM compiles in a minute what takes ten at an ordinary rate. */
    private static final double WARM_UP_SECONDS = 50;

    private static final double PHASE_SECONDS = 20;
    private static final double PROGRESS_SECONDS = 10;

    /** Before each restart and after the last, so that the clients connect to the restarted member again. */
    private static final double BETWEEN_RESTARTS_SECONDS = 2;

    private static final double ROLLING_SECONDS_MAX = 900;

    /** Estimates: of a rolling restart, and of the starts and ends of members and clients. */
    private static final double ROLLING_SECONDS = 20;

    private static final double AROUND_SECONDS = 12;

    static Target[] allTargets() {
        return new Target[] {
            Target.ratio(Figures.THROUGHPUT.in(SATURATED), 2.5),
            Target.ratio(Phase.EVENT_P99.in(SATURATED), 1),
            Target.ratio(Figures.ANONYMOUS.in(SATURATED), 2),
            Target.ratio(Figures.P99.in(LISTERS), 0.25),
            Target.ratio(Figures.ANONYMOUS.in(LISTERS), 0.3),
            Target.ratio(PROGRESS_P99, 0.5),
            Target.ratio(SLOW, 1)
        };
    }

    @Override
    public Setting setting() {
        return Setting.KUBERNETES;
    }

    @Override
    public double seconds(Plan plan) {
        double phases = WARM_UP_SECONDS + 2 * PHASE_SECONDS + PROGRESS_SECONDS;
        return AROUND_SECONDS
                + KubernetesCluster.headline(plan).fillSeconds(setting().members())
                + phases / plan.share()
                + ROLLING_SECONDS;
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster saturating = KubernetesCluster.headline(run.plan());
        KubernetesCluster half = saturating.at(run.rates().half());
        int share = run.plan().share();
        Sample sample = new Sample();
        try (Members members = run.start(setting())) {
            saturating.fill(run, members);
            saturating.measure(run, members, WARM_UP_SECONDS / share);

            saturating.measure(run, members, PHASE_SECONDS / share).addWithListTo(sample, SATURATED);

            Phase listers = half.measure(run, members, PHASE_SECONDS / share, "--listers=4");
            listers.addTo(sample, LISTERS).add(WHOLE_LISTS, listers.clients().get("whole_lists"));

            Kubeload.Result progress = half.measure(run, members, PROGRESS_SECONDS / share, "--progress")
                    .clients();
            sample.add(PROGRESS_P50, progress.get("progress_p50")).add(PROGRESS_P99, progress.get("progress_p99"));

            restartAll(run, members, saturating.at(run.rates().fifth()), sample);
        }
        return sample;
    }

    /** Restarts the leader last, so that the leadership moves once. */
    private static void restartAll(Run run, Members members, KubernetesCluster cluster, Sample sample)
            throws IOException {
        Server leader = members.leader();
        List<Server> order = new ArrayList<>(members.all());
        order.remove(leader);
        order.add(leader);
        try (Kubeload load = cluster.load(run, members, ROLLING_SECONDS_MAX, "--restarts", "--until-eof")) {
            load.awaitRunning();
            long began = System.nanoTime();
            for (Server server : order) {
                Waiting.pauseSeconds(BETWEEN_RESTARTS_SECONDS);
                server.stop();
                server.start();
            }
            Waiting.pauseSeconds(BETWEEN_RESTARTS_SECONDS);
            double took = (System.nanoTime() - began) / 1e9;
            load.endInput();
            Kubeload.Result result = load.result();
            sample.add(SLOW, result.get("slow"))
                    .add(REPEATED, result.get("repeated"))
                    .add(LONGEST, result.get("max"))
                    .add(TOOK, took);
        }
    }
}
