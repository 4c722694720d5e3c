package dev.cairn.bench.work;

import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Setting;
import java.io.IOException;

/**
 * Kubernetes' load on members with the delays of {@link Setting#DEPLOYED}. All pairs use the same warm members; those of
 * the other server idle meanwhile.
 *
 * <p>The name of each median has its floor, the sum of the injected delays that a request at a follower cannot avoid.
 * An update takes one round trip to the leader, and one from there to a follower that syncs. A get takes the first.
 */
record Deployed(Heading heading) implements Workload {
    private static final Figure UPDATE = floored("update", 2 * Setting.TRIP_MILLIS + Setting.SYNC_MILLIS);
    private static final Figure GET = floored("get", Setting.TRIP_MILLIS);
    private static final Figure UPDATE_CPU = Figure.of("CPU for an update", "ms");
    private static final Figure GET_CPU = Figure.of("CPU for a get", "ms");
    private static final Figure CACHED_GET = Figure.of("get from the watch cache, p50", "ms");
    private static final Figure LIST = Figure.of("list of all pods by a stream", "ms");

    private static final int LIGHT_RATE = 120;
    private static final int HEAVY_RATE = 600;
    private static final String LIGHT = LIGHT_RATE + " updates a second";
    private static final String HEAVY = HEAVY_RATE + " updates a second";
    private static final String GETS = "300 gets a second";
    private static final String CURRENT = "Kubernetes 1.38";

    private static final double WARM_UP_SECONDS = 60;
    private static final double PHASE_SECONDS = 12;
    private static final int PHASES = 4;

    private static Figure floored(String request, int millis) {
        return Figure.of(request + " p50, floor " + millis + " ms", "ms");
    }

    static Target[] allTargets() {
        return new Target[] {
            Target.ratio(UPDATE.in(LIGHT), 1),
            Target.ratio(UPDATE.in(HEAVY), 0.45),
            Target.ratio(GET_CPU.in(GETS), 0.45)
        };
    }

    @Override
    public Setting setting() {
        return Setting.DEPLOYED;
    }

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + PHASES * PHASE_SECONDS / plan.share();
    }

    @Override
    public double fillSeconds(Plan plan) {
        return KubernetesCluster.headline(plan).fillSeconds(setting().members()) + WARM_UP_SECONDS / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster size = KubernetesCluster.headline(run.plan());
        int share = run.plan().share();
        Members members = run.kept(setting(), started -> {
            size.fill(run, started);
            size.measure(run, started, WARM_UP_SECONDS / share, "--gets=1000", "--progress", "--streams");
        });
        double seconds = PHASE_SECONDS / share;
        Sample sample = new Sample();
        // This goes first, because what remains of the warm-up's last compaction is like its own work.
        Phase current = size.at(300).measureRunning(run, members, seconds, "--gets=100", "--progress", "--streams");
        addUpdates(sample, CURRENT, current)
                .add(GET.in(CURRENT), current.clients().get("get_p50"))
                .add(CACHED_GET.in(CURRENT), current.clients().get("cached_get_p50"))
                .add(LIST.in(CURRENT), current.clients().get("list_p50"))
                .add(Phase.CPU.in(CURRENT), current.millicores())
                .add(Figures.ANONYMOUS.in(CURRENT), current.anonymousMebibytes());

        Phase heavy = size.at(HEAVY_RATE).measureRunning(run, members, seconds, "--list-pause=0");
        addUpdates(sample, HEAVY, heavy).add(UPDATE_CPU.in(HEAVY), heavy.cpuMillisPer("updates"));

        Phase light = size.at(LIGHT_RATE).measureRunning(run, members, seconds, "--list-pause=0");
        addUpdates(sample, LIGHT, light).add(UPDATE_CPU.in(LIGHT), light.cpuMillisPer("updates"));

        Phase gets = size.measureRunning(run, members, seconds, "--gets=300", "--gets-only");
        return sample.add(GET.in(GETS), gets.clients().get("get_p50")).add(GET_CPU.in(GETS), gets.cpuMillisPer("gets"));
    }

    private static Sample addUpdates(Sample sample, String name, Phase phase) {
        return sample.add(UPDATE.in(name), phase.clients().get("p50"))
                .add(Figures.P99.in(name), phase.clients().get("p99"));
    }
}
