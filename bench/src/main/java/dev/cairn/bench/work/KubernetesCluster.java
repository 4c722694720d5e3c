package dev.cairn.bench.work;

import dev.cairn.bench.load.Kubeload;
import dev.cairn.bench.process.Members;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The size of a Kubernetes cluster, as far as its store notices it. Immutable.
 *
 * @param rate updates a second; 0 for as many as the callers achieve
 */
record KubernetesCluster(int nodes, int pods, int rate) {
    /** Fills faster than single puts. More would enlarge the log entries, of which etcd keeps 5,000 in memory. */
    static final String FILL_IN_BATCHES = "--fill-batch=10";

    /** The mean of both servers on two cores, for one member; used to estimate the duration. */
    private static final double PODS_FILLED_PER_SECOND = 4_500;

    /** The cluster of the headline figures at saturation, scaled to the plan. */
    static KubernetesCluster headline(Plan plan) {
        return new KubernetesCluster(5_000, 10_000, 0).under(plan);
    }

    /** The share of the objects and of the rate that the plan asks for. */
    KubernetesCluster under(Plan plan) {
        return new KubernetesCluster(plan.count(nodes), plan.count(pods), rate == 0 ? 0 : plan.count(rate));
    }

    KubernetesCluster at(int otherRate) {
        return new KubernetesCluster(nodes, pods, otherRate);
    }

    double fillSeconds(int members) {
        return members * pods / PODS_FILLED_PER_SECOND;
    }

    /** Creates the objects. */
    void fill(Run run, Members members, String... further) throws IOException {
        List<String> arguments = arguments(further);
        arguments.add("--fill");
        try (Kubeload fill = run.kubeload(members, arguments)) {
            fill.awaitSuccess();
        }
    }

    /** Starts the load of this cluster; the caller must close it. */
    Kubeload load(Run run, Members members, double seconds, String... further) throws IOException {
        List<String> arguments = arguments(further);
        arguments.add("--rate=" + rate);
        arguments.add(Kubeload.seconds("--duration", seconds));
        return run.kubeload(members, arguments);
    }

    /** Runs the load of this cluster to its end. */
    Phase measure(Run run, Members members, double seconds, String... further) throws IOException {
        try (Kubeload load = load(run, members, seconds, further)) {
            return Phase.observe(members, load);
        }
    }

    /** As {@link #measure}, without the clients' preparation, in which they list all keys. */
    Phase measureRunning(Run run, Members members, double seconds, String... further) throws IOException {
        try (Kubeload load = load(run, members, seconds, further)) {
            load.awaitRunning();
            return Phase.observe(members, load);
        }
    }

    private List<String> arguments(String... further) {
        List<String> arguments = new ArrayList<>(List.of("--nodes=" + nodes, "--pods=" + pods));
        arguments.addAll(List.of(further));
        return arguments;
    }
}
