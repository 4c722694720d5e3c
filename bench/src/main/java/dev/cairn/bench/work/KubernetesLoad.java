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
 * The load of Kubernetes' API servers on three members, in phases that follow each other without a pause. The targets
 * hold for exactly these phases: a change of their order, rates or durations makes figures incomparable.
 */
record KubernetesLoad(Heading heading, KubernetesCluster size) implements Workload {
    private static final String FIRST = "first 20 s";
    private static final String NEXT = "next 80 s";
    private static final String STEADY = "steady";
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

    private static final double FIRST_SECONDS = 20;
    private static final double NEXT_SECONDS = 80;
    private static final double STEADY_SECONDS = 40;

    /** Of each later phase. */
    private static final double SHORT_SECONDS = 20;

    /** Before each restart and after the last, so that the clients connect to the restarted member again. */
    private static final double BETWEEN_RESTARTS_SECONDS = 2;

    private static final double ROLLING_SECONDS_MAX = 900;

    /** Estimates: of a rolling restart, and of the starts and ends of members and clients. */
    private static final double ROLLING_SECONDS = 30;

    private static final double AROUND_SECONDS = 12;

    static Target[] allTargets() {
        return new Target[] {
            Target.ratio(Figures.P50.in(FIRST), 1),
            Target.ratio(Figures.P99.in(FIRST), 1),
            Target.ratio(Phase.CPU.in(STEADY), 0.7),
            Target.ratio(Figures.P99.in(STEADY), 0.4).inEveryPair(),
            Target.ratio(Phase.EVENT_P99.in(STEADY), 0.4).inEveryPair(),
            Target.ratio(Phase.LIST.in(STEADY), 0.6),
            Target.ratio(Figures.ANONYMOUS.in(STEADY), 2),
            Target.ours(Phase.LONGEST_PAUSE.in(STEADY), 20).inEveryPair(),
            Target.ours(Phase.FULL_COLLECTIONS.in(STEADY), 0).inEveryPair(),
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
        double phases = FIRST_SECONDS + NEXT_SECONDS + STEADY_SECONDS + 3 * SHORT_SECONDS;
        return AROUND_SECONDS
                + size.under(plan).fillSeconds(setting().members())
                + phases / plan.share()
                + ROLLING_SECONDS;
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster cluster = size.under(run.plan());
        int share = run.plan().share();
        double brief = SHORT_SECONDS / share;
        Sample sample = new Sample();
        try (Members members = run.start(setting())) {
            cluster.fill(run, members);
            add(sample, FIRST, cluster.measure(run, members, FIRST_SECONDS / share));
            add(sample, NEXT, cluster.measure(run, members, NEXT_SECONDS / share));

            Phase steady = cluster.measure(run, members, STEADY_SECONDS / share);
            add(sample, STEADY, steady)
                    .add(Figures.P999.in(STEADY), steady.clients().get("p999"))
                    .add(Phase.EVENT_P99.in(STEADY), steady.clients().get("event_p99"))
                    .add(Phase.LIST.in(STEADY), steady.clients().get("list_p50"));

            Phase saturated = cluster.at(0).measure(run, members, brief);
            sample.add(Figures.THROUGHPUT.in(SATURATED), saturated.clients().get("rate"));
            add(sample, SATURATED, saturated)
                    .add(Phase.EVENT_P99.in(SATURATED), saturated.clients().get("event_p99"));

            Phase listers = cluster.at(Math.max(1, cluster.rate() / 2)).measure(run, members, brief, "--listers=4");
            add(sample, LISTERS, listers).add(WHOLE_LISTS, listers.clients().get("whole_lists"));

            Kubeload.Result progress =
                    cluster.measure(run, members, brief, "--progress").clients();
            sample.add(PROGRESS_P50, progress.get("progress_p50")).add(PROGRESS_P99, progress.get("progress_p99"));

            restartAll(run, members, cluster, sample);
        }
        return sample;
    }

    private static Sample add(Sample sample, String name, Phase phase) {
        return sample.add(Phase.CPU.in(name), phase.cpuMillisPerUpdate())
                .add(Figures.ANONYMOUS.in(name), phase.anonymousMebibytes())
                .add(Phase.LONGEST_PAUSE.in(name), phase.longestPauseMillis())
                .add(Phase.FULL_COLLECTIONS.in(name), phase.fullCollections())
                .add(Figures.P50.in(name), phase.clients().get("p50"))
                .add(Figures.P99.in(name), phase.clients().get("p99"));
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
