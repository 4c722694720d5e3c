package dev.cairn.bench.work;

import dev.cairn.bench.load.Keys;
import dev.cairn.bench.load.Requests;
import dev.cairn.bench.process.Setting;
import dev.cairn.bench.work.ClientWorkload.Steady;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** All workloads and their targets. */
public final class Workloads {
    private static final List<String> PUT =
            List.of("put", "--key-size=8", "--key-space-size=" + Keys.SPACE, "--val-size=" + Keys.VALUE_BYTES);

    private static final Target[] WATCHES = {
        Target.ratio(Watching.EVENTS, 1.5), Target.ratio(Watching.CPU, 0.4), Target.ratio(Watching.EVENT_P99, 0.6)
    };

    /** In the order of the table. */
    private static final List<Workload> HEADLINE = List.of(
            new Deployed(Heading.of("Kubernetes, as deployed", Group.KUBERNETES, Deployed.allTargets())),
            new ShortWindows(Heading.of("Kubernetes, in short windows", Group.KUBERNETES, ShortWindows.allTargets())),
            new OrdinaryLoad(Heading.of("Kubernetes, after ten minutes", Group.KUBERNETES, OrdinaryLoad.allTargets())),
            new ColdStart(Heading.of("Kubernetes, cold start", Group.KUBERNETES, ColdStart.allTargets())),
            new KubernetesLoad(Heading.of("Kubernetes", Group.KUBERNETES, KubernetesLoad.allTargets())),
            new RestartedMember(
                    Heading.of("a restarted follower's first 15 s", Group.RESTART, Target.ratio(Figures.P99, 1.5))),
            new LimitedRestart(
                    Heading.of("rolling restart with 250 millicores", Group.RESTART, LimitedRestart.allTargets())),
            new HighestRate(
                    Heading.of("Kubernetes, a million objects", Group.KUBERNETES, Target.ratio(HighestRate.RATE, 2.5)),
                    new KubernetesCluster(130_000, 870_000, 0)),
            new ClientWorkload(
                    Heading.of(
                            "put, 1000 clients",
                            Group.HOT,
                            Target.ratio(Figures.THROUGHPUT, 2),
                            Target.ratio(Figures.CPU, 0.25),
                            Target.ratio(Figures.P99, 0.7)),
                    0,
                    PUT,
                    new Steady(2_000, Requests.put())),
            new ClientWorkload(
                    Heading.of(
                            "get, linearizable, 1000 clients",
                            Group.HOT,
                            Target.ratio(Figures.THROUGHPUT, 1.8),
                            Target.ratio(Figures.CPU, 0.3).stretchedTo(0.15),
                            Target.ratio(Figures.P99, 0.7)),
                    Keys.SPACE,
                    List.of("range", Keys.name(4711)),
                    new Steady(4_000, Requests.get())),
            new WatchedDeletion(
                    Heading.of(
                            "delete of 4,000 keys, 500 watchers",
                            Group.WATCH,
                            Target.ratio(WatchedDeletion.CPU, 1),
                            Target.ours(WatchedDeletion.GROWTH, 2.5)),
                    4_000,
                    500),
            new BytesWritten(Heading.of("bytes written, 100,000 keys", Group.DISK, BytesWritten.targets(1.2)), 100_000),
            new EmptyStart(Heading.of("start, empty", Group.RESTART, Target.ours(Figures.START, 500))),
            new FailOver(
                    Heading.of("three members: the leader is killed", Group.CLUSTER, Target.ratio(FailOver.MEDIAN, 1)),
                    FailOver.Loss.PROCESS,
                    3),
            new FailOver(
                    Heading.of("three members: the leader's machine is lost", Group.CLUSTER),
                    FailOver.Loss.MACHINE,
                    3));

    private static final List<Workload> GROUPED = List.of(
            transfer("100 MB", new KubernetesCluster(22_000, 6_700, 0), false),
            transfer("900 MB", new KubernetesCluster(200_000, 60_000, 0), false),
            transfer("900 MB, encrypted", new KubernetesCluster(200_000, 60_000, 0), true),
            transfer("900 MB, 120 updates a second", new KubernetesCluster(200_000, 60_000, 120), false),
            new ConnectionStorm(
                    Heading.of("2,000 clients connect", Group.RECOVERY, ConnectionStorm.allTargets()), 2_000),
            new Watching(Heading.of("watch, 1,000 watchers", Group.WATCH, WATCHES), 1_000, 0, 20, 100),
            new Watching(Heading.of("watch, 10,000 watchers", Group.WATCH, WATCHES), 10_000, 0, 2, 20),
            new Watching(
                    Heading.of("watch, one among 1,000 that do not read", Group.WATCH, WATCHES), 1, 1_000, 500, 20_000),
            new ClientWorkload(
                    Heading.of(
                            "lease keep-alive, 1000 clients",
                            Group.LEASES,
                            Target.ratio(Figures.THROUGHPUT, 1.5),
                            Target.ratio(Figures.CPU, 0.35)),
                    0,
                    List.of("lease-keepalive"),
                    null),
            new Leases(
                    Heading.of(
                            "900,000 leases of 20 s",
                            Group.LEASES,
                            Target.ratio(Leases.GRANTS, 1.5),
                            Target.ratio(Figures.CPU, 0.35),
                            Target.ours(Leases.LAG, 1)),
                    900_000,
                    20));

    /** Workloads that take so long that they run only when selected by name. */
    private static final List<Workload> NAMED = List.of(
            new Endurance(Heading.of("Kubernetes, an hour", Group.KUBERNETES, Endurance.allTargets())),
            transfer("8 GB", new KubernetesCluster(1_780_000, 533_000, 0), false),
            // 30 pods for each node, as at Kubernetes' limit of 150,000. A node renews its lease every ten seconds.
            sizing("laptop", Setting.KUBERNETES_ONE_MEMBER, new KubernetesCluster(3, 100, 5)),
            sizing("500 nodes", Setting.KUBERNETES, new KubernetesCluster(500, 15_000, 100)),
            sizing("5,000 nodes", Setting.KUBERNETES, new KubernetesCluster(5_000, 150_000, 1_000)));

    private Workloads() {}

    /** The workloads that run by default and are published. Three pairs of them take about two hours. */
    public static List<Workload> headline() {
        return HEADLINE;
    }

    /** The workloads that run when their group is selected. */
    public static List<Workload> grouped() {
        return Stream.concat(HEADLINE.stream(), GROUPED.stream()).toList();
    }

    /** Includes the workloads that run only when selected by name. */
    public static List<Workload> all() {
        return Stream.concat(grouped().stream(), NAMED.stream()).toList();
    }

    public static Optional<Workload> named(String name) {
        return all().stream().filter(workload -> workload.name().equals(name)).findFirst();
    }

    private static StoreTransfer transfer(String name, KubernetesCluster size, boolean encrypted) {
        return new StoreTransfer(
                Heading.of("store of " + name, Group.RECOVERY, StoreTransfer.allTargets()), size, encrypted);
    }

    private static Sizing sizing(String name, Setting setting, KubernetesCluster size) {
        return new Sizing(Heading.of("sizing: " + name, Group.KUBERNETES), setting, size);
    }
}
