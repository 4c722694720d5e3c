package dev.cairn.bench.work;

import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Setting;
import dev.cairn.bench.process.Waiting;
import java.io.IOException;
import java.util.List;

/**
 * The parts of Kubernetes' load, each alone, on warm members. Both clusters stay up and take turns in windows of a few
 * seconds, so that the two windows of a pair find the machine in the same state, and a disturbance spoils only a few of
 * many pairs. All windows of one part follow each other, so none pays for the work that another part has left.
 */
record ShortWindows(Heading heading) implements Workload {
    /** The rate is the same on every machine, because updates share their syncs and messages as it rises. */
    private static final int UPDATES_PER_SECOND = 120;

    private static final Figure UPDATE_CPU = Figure.of("CPU for an update", "ms");
    private static final Figure LIST_CPU = Figure.of("CPU for a list", "ms");
    private static final Figure IDLE_CPU = Figure.of("CPU of a member", "millicores");

    /**
     * The warm-up runs at saturation and with lists, so that the JVM compiles the code of both. Its compilers take
     * about two minutes for that.
     */
    private static final double WARM_UP_SECONDS = 120;

    /** A member that waits between its updates takes other branches, for which the JVM compiles again. */
    private static final double STEADY_WARM_UP_SECONDS = 20;

    private static final int WINDOWS_PER_PART = 5;
    private static final double WINDOW_SECONDS = 2;

    /** Members probe each other at this interval, so a shorter window would hit or miss the probes. */
    private static final double IDLE_SECONDS = 4;

    /** An estimate for the start and end of the clients. */
    private static final double AROUND_SECONDS = 0.4;

    private enum Part {
        LISTS("lists alone"),
        SATURATION("at saturation"),
        STEADY(UPDATES_PER_SECOND + " updates a second"),
        STEADY_WITHOUT_PREVIOUS("the same without previous values"),
        IDLE("idle");

        final String label;

        Part(String label) {
            this.label = label;
        }
    }

    static Target[] allTargets() {
        return new Target[] {
            Target.ratio(LIST_CPU.in(Part.LISTS.label), 0.8),
            Target.ratio(Figures.THROUGHPUT.in(Part.SATURATION.label), 2.5),
            Target.ratio(UPDATE_CPU.in(Part.STEADY.label), 0.8),
            Target.ratio(Figures.P50.in(Part.STEADY.label), 0.9),
            Target.ratio(IDLE_CPU.in(Part.IDLE.label), 0.7)
        };
    }

    @Override
    public Setting setting() {
        return Setting.KUBERNETES;
    }

    @Override
    public int windows() {
        return WINDOWS_PER_PART * Part.values().length;
    }

    @Override
    public double seconds(Plan plan) {
        double loads = windows() * WINDOW_SECONDS + WINDOWS_PER_PART * (IDLE_SECONDS - WINDOW_SECONDS);
        return windows() * AROUND_SECONDS + loads / plan.share();
    }

    @Override
    public double fillSeconds(Plan plan) {
        return KubernetesCluster.headline(plan).fillSeconds(setting().members())
                + (WARM_UP_SECONDS + STEADY_WARM_UP_SECONDS) / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        KubernetesCluster saturating = KubernetesCluster.headline(run.plan());
        KubernetesCluster steady = saturating.at(UPDATES_PER_SECOND);
        Members members = run.kept(setting(), started -> {
            saturating.fill(run, started);
            saturating.measure(run, started, WARM_UP_SECONDS / run.plan().share());
            steady.measure(run, started, STEADY_WARM_UP_SECONDS / run.plan().share());
        });
        double seconds = WINDOW_SECONDS / run.plan().share();
        Part part = run.current(List.of(Part.values()));
        return switch (part) {
            case LISTS -> {
                Phase lists = steady.measureRunning(run, members, seconds / 2, "--lists-only");
                yield new Sample()
                        .add(LIST_CPU.in(part.label), lists.cpuMillisPer("lists"))
                        .add(Phase.LIST.in(part.label), lists.clients().get("list_p50"));
            }
            case SATURATION -> {
                Phase updates = saturating.measureRunning(run, members, seconds, "--list-pause=0");
                yield updates(part, updates)
                        .add(
                                Figures.THROUGHPUT.in(part.label),
                                updates.clients().get("rate"));
            }
            case STEADY -> updates(part, steady.measureRunning(run, members, seconds, "--list-pause=0"));
            case STEADY_WITHOUT_PREVIOUS ->
                updates(part, steady.measureRunning(run, members, seconds, "--list-pause=0", "--prev-kv=false"));
            case IDLE -> {
                double before = members.cpuSeconds();
                double idleSeconds = IDLE_SECONDS / run.plan().share();
                Waiting.pauseSeconds(idleSeconds);
                double used = members.cpuSeconds() - before;
                yield new Sample()
                        .add(
                                IDLE_CPU.in(part.label),
                                used * 1000 / idleSeconds / setting().members());
            }
        };
    }

    private static Sample updates(Part part, Phase phase) {
        return new Sample()
                .add(UPDATE_CPU.in(part.label), phase.cpuMillisPer("updates"))
                .add(Figures.P50.in(part.label), phase.clients().get("p50"))
                .add(Figures.P99.in(part.label), phase.clients().get("p99"))
                .add(Figures.ANONYMOUS.in(part.label), phase.anonymousMebibytes());
    }
}
